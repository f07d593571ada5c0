//! `--cpu-freq=p1[-p2[:p3]]`: a frequency, a governor, or a range with a governor. Source: srun(1).

use std::fmt;

use thiserror::Error;

const GOVERNORS: [&str; 6] = ["Conservative", "OnDemand", "Performance", "PowerSave", "SchedUtil", "UserSpace"];

/// What a step requests for its processors. At least one part is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CpuFrequency {
    /// The lower end of a range.
    pub min: Option<Frequency>,
    /// The upper end of a range. Without `min`: the fixed frequency.
    pub max: Option<Frequency>,
    /// As Slurm spells it. The kernel's name is the same in lower case.
    pub governor: Option<&'static str>,
}

/// One frequency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Frequency {
    /// The lowest that the processor has.
    Low,
    /// The one in the middle.
    Medium,
    /// The second highest.
    HighM1,
    /// The highest.
    High,
    /// The highest that is not above this, kHz.
    Khz(u32),
}

/// With Slurm's texts.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum CpuFrequencyError {
    /// Neither a frequency nor a governor.
    #[error("unrecognized --cpu-freq argument \"{0}\"")]
    Word(String),
    /// The ends of a range are in the wrong order.
    #[error("min cpu-frec ({0}) must be < max cpu-freq ({1})")]
    Order(Frequency, Frequency),
    /// A governor follows a single frequency.
    #[error("gov on cpu-frec ({0}) illegal without max")]
    NoRange(String),
}

impl CpuFrequency {
    /// Reads the value of the option, in any case.
    ///
    /// # Errors
    /// The first part that is invalid.
    pub fn parse(text: &str) -> Result<Self, CpuFrequencyError> {
        if let Ok(governor) = governor(text) {
            return Ok(Self { min: None, max: None, governor: Some(governor) });
        }
        let (range, word) = text.split_once(':').map_or((text, None), |(range, word)| (range, Some(word)));
        let Some((min, max)) = range.split_once('-') else {
            let fixed = Self { min: None, max: Some(Frequency::parse(range)?), governor: None };
            return word.map_or(Ok(fixed), |word| Err(CpuFrequencyError::NoRange(word.to_owned())));
        };
        let (min, max) = (Frequency::parse(min)?, Frequency::parse(max)?);
        let is_number = |frequency| matches!(frequency, Frequency::Khz(_));
        if is_number(min) == is_number(max) && min > max {
            return Err(CpuFrequencyError::Order(min, max));
        }
        Ok(Self { min: Some(min), max: Some(max), governor: word.map(governor).transpose()? })
    }

    /// The line of `scontrol show job`.
    #[must_use]
    pub fn describe(&self) -> String {
        let min = self.min.map(|min| format!("CPU_min_freq={min} "));
        let max = self.max.map(|max| format!("CPU_max_freq={max} "));
        [min, max, self.governor.map(|name| format!("Governor={name}"))].into_iter().flatten().collect()
    }
}

/// As in `SLURM_CPU_FREQ_REQ`.
impl fmt::Display for CpuFrequency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let range: Vec<String> = [self.min, self.max].iter().flatten().map(Frequency::to_string).collect();
        f.write_str(format!("{}:{}", range.join("-"), self.governor.unwrap_or_default()).trim_matches(':'))
    }
}

impl Frequency {
    fn parse(word: &str) -> Result<Self, CpuFrequencyError> {
        let named = [Self::Low, Self::Medium, Self::HighM1, Self::High];
        let named = named.into_iter().find(|it| it.to_string().eq_ignore_ascii_case(word));
        let number = || word.parse().ok().filter(|khz| *khz > 0).map(Self::Khz);
        named.or_else(number).ok_or_else(|| CpuFrequencyError::Word(word.to_owned()))
    }

    /// One of the frequencies of a processor, which are in kHz and ascending. `None` if there are none.
    #[must_use]
    pub fn choose(self, available: &[u32]) -> Option<u32> {
        let last = available.len().checked_sub(1)?;
        Some(
            available[match self {
                Self::Low => 0,
                Self::Medium => last / 2,
                Self::HighM1 => last.saturating_sub(1),
                Self::High => last,
                Self::Khz(khz) => available.partition_point(|it| *it <= khz).saturating_sub(1),
            }],
        )
    }
}

impl fmt::Display for Frequency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Low => f.write_str("Low"),
            Self::Medium => f.write_str("Medium"),
            Self::HighM1 => f.write_str("Highm1"),
            Self::High => f.write_str("High"),
            Self::Khz(khz) => khz.fmt(f),
        }
    }
}

fn governor(word: &str) -> Result<&'static str, CpuFrequencyError> {
    let known = GOVERNORS.into_iter().find(|name| name.eq_ignore_ascii_case(word));
    known.ok_or_else(|| CpuFrequencyError::Word(word.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_is_read_and_printed_as_by_slurm() {
        for (text, expected) in [
            ("HIGH", "High"),
            ("performance", "Performance"),
            ("low-high:ondemand", "Low-High:OnDemand"),
            ("2400000-2400000", "2400000-2400000"),
            ("2400000-high", "2400000-High"),
            ("", "unrecognized --cpu-freq argument \"\""),
            ("low-high:fast", "unrecognized --cpu-freq argument \"fast\""),
            ("2000-1000", "min cpu-frec (2000) must be < max cpu-freq (1000)"),
            ("high:ondemand", "gov on cpu-frec (ondemand) illegal without max"),
        ] {
            assert_eq!(CpuFrequency::parse(text).map_or_else(|e| e.to_string(), |it| it.to_string()), expected);
        }
    }

    #[test]
    fn a_frequency_is_one_that_the_processor_has() {
        use Frequency::{High, HighM1, Khz, Low, Medium};
        let chosen = [Low, Medium, HighM1, High, Khz(1), Khz(29), Khz(99)].map(|it| it.choose(&[10, 20, 30, 40, 50]));
        assert_eq!(chosen, [10, 30, 40, 50, 10, 20, 50].map(Some));
        assert_eq!(High.choose(&[]), None);
    }
}
