//! From a native specification to options of sbatch. Sites wrote theirs for slurm-drmaa, whose README lists two
//! differences from sbatch: it has `--share`, and a time with two parts means hours and minutes.

use crate::error::{Code, Outcome};

/// sbatch refuses a job with two of these.
const MEMORY_OPTIONS: [&str; 3] = ["--mem", "--mem-per-cpu", "--mem-per-gpu"];

pub(crate) fn options(specification: &str) -> Outcome<Vec<String>> {
    let mut options = Vec::new();
    let mut words = words(specification)?.into_iter();
    while let Some(word) = words.next() {
        let option = match word.as_str() {
            "--share" => "--oversubscribe".to_owned(),
            "-t" | "--time" => time_option(&words.next().unwrap_or_default()),
            name if MEMORY_OPTIONS.contains(&name) => format!("{name}={}", words.next().unwrap_or_default()),
            _ => match word.strip_prefix("--time=").or(word.strip_prefix("-t")) {
                Some(time) if is_hours_and_minutes(time) => time_option(time),
                _ => word,
            },
        };
        options.push(option);
    }
    Ok(options)
}

/// `option` is a result of [`options`].
pub(crate) fn is_memory(option: &str) -> bool {
    option.split_once('=').is_some_and(|(name, _)| MEMORY_OPTIONS.contains(&name))
}

fn time_option(time: &str) -> String {
    let seconds = if is_hours_and_minutes(time) { ":00" } else { "" };
    format!("--time={time}{seconds}")
}

fn is_hours_and_minutes(time: &str) -> bool {
    time.split_once(':').is_some_and(|(hours, minutes)| hours.parse::<u32>().is_ok() && minutes.parse::<u32>().is_ok())
}

/// Splits at blanks outside of quotes.
fn words(line: &str) -> Outcome<Vec<String>> {
    let (mut all, mut word, mut quote) = (Vec::new(), None::<String>, None);
    for c in line.chars() {
        match quote {
            Some(open) if c == open => quote = None,
            None if c.is_whitespace() => all.extend(word.take()),
            None if c == '"' || c == '\'' => (quote, word) = (Some(c), word.or(Some(String::new()))),
            _ => word.get_or_insert_default().push(c),
        }
    }
    match quote {
        Some(open) => Err(Code::InvalidAttributeFormat.because(format!("the native specification has an open {open}"))),
        None => Ok(all.into_iter().chain(word).collect()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_time_limit_with_two_parts_means_hours_and_minutes() {
        for line in ["-t 2:30", "-t2:30", "--time 2:30", "--time=2:30"] {
            assert_eq!(options(line).unwrap(), ["--time=2:30:00"], "{line}");
        }
        for word in ["--time=30", "--time=1:02:30", "--time=1-2:30", "--time=UNLIMITED", "--begin=2:30", "-t5"] {
            assert_eq!(options(word).unwrap(), [word]);
        }
    }
}
