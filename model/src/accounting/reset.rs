//! `PriorityUsageResetPeriod`: when past usage is forgotten (slurm.conf(5)).

use crate::accounting::month_of;

/// Periods begin at midnight in the leader's time zone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum UsageReset {
    /// Usage only decays.
    #[default]
    Never,
    /// Whenever a configuration with this value comes into force.
    Now,
    /// Every day.
    Daily,
    /// On Sundays.
    Weekly,
    /// Every so many months, counted from January.
    Months(u64),
}

impl UsageReset {
    /// From the checked word of slurm.conf.
    pub(crate) fn parse(word: &str) -> Self {
        match word {
            "NOW" => Self::Now,
            "DAILY" => Self::Daily,
            "WEEKLY" => Self::Weekly,
            "MONTHLY" => Self::Months(1),
            "QUARTERLY" => Self::Months(3),
            "YEARLY" => Self::Months(12),
            _ => Self::Never,
        }
    }

    /// The number of the period of a day since 1970-01-01, which was four days after a Sunday.
    pub(crate) fn period_of(self, day: u64) -> u64 {
        match self {
            Self::Never | Self::Now => 0,
            Self::Daily => day,
            Self::Weekly => (day + 4) / 7,
            Self::Months(months) => month_of(day) / months,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_begin_as_in_the_calendar() {
        // Friday, 1 January 2027.
        const NEW_YEAR: u64 = 20_819;
        let first_days = |word| {
            let period = |day| UsageReset::parse(word).period_of(day);
            (0..400).filter(|day| period(NEW_YEAR + day) != period(NEW_YEAR + day - 1)).take(3).collect::<Vec<_>>()
        };
        assert_eq!(["DAILY", "WEEKLY"].map(first_days), [[0, 1, 2], [2, 9, 16]]);
        assert_eq!(["MONTHLY", "QUARTERLY"].map(first_days), [[0, 31, 59], [0, 90, 181]]);
        assert_eq!(["YEARLY", "NONE"].map(first_days), [vec![0, 365], vec![]]);
    }
}
