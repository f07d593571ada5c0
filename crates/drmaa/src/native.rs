//! From a native specification to options of sbatch. Sites wrote theirs for slurm-drmaa, whose README lists two
//! differences from sbatch: it has `--share`, and a time with two parts means hours and minutes.

use crate::error::{Code, Outcome};

/// sbatch refuses a job with two of these.
const MEMORY_OPTIONS: [&str; 3] = ["--mem", "--mem-per-cpu", "--mem-per-gpu"];
/// The short options of sbatch that have no value. Several can share a word, as in `-Ht 5`.
const FLAGS: &str = "HOQsvW";
/// Options whose value is free text, which can look like an option.
const TEXT_OPTIONS: [&str; 5] = ["-J", "--job-name", "--comment", "--extra", "--wckey"];

pub(crate) fn options(specification: &str) -> Outcome<Vec<String>> {
    let mut options = Vec::new();
    let mut words = words(specification)?.into_iter();
    while let Some(word) = words.next() {
        for option in unbundled(word) {
            let mut value = || words.next().unwrap_or_default();
            match option.as_str() {
                // sbatch would not print the id of the job.
                "-Q" | "--quiet" | "--quie" | "--qui" | "--qu" => {}
                "--share" => options.push("--oversubscribe".to_owned()),
                "-t" | "--time" => options.push(time_option(&value())),
                "-e" | "--error" => options.push(format!("--error={}", value())),
                name if MEMORY_OPTIONS.contains(&name) => options.push(format!("{name}={}", value())),
                name if TEXT_OPTIONS.contains(&name) => options.extend([name.to_owned(), value()]),
                _ => match option.strip_prefix("--time=").or(option.strip_prefix("-t")) {
                    Some(time) if is_hours_and_minutes(time) => options.push(time_option(time)),
                    _ => options.push(option),
                },
            }
        }
    }
    Ok(options)
}

/// Splits `-Ht5` into `-H` and `-t5`.
fn unbundled(word: String) -> Vec<String> {
    let Some(letters) = word.strip_prefix('-') else { return vec![word] };
    let rest = letters.trim_start_matches(|letter| FLAGS.contains(letter));
    let flags = &letters[..letters.len() - rest.len()];
    if flags.is_empty() {
        return vec![word];
    }
    let mut options: Vec<String> = flags.chars().map(|flag| format!("-{flag}")).collect();
    if !rest.is_empty() {
        options.push(format!("-{rest}"));
    }
    options
}

/// `option` is a result of [`options`].
pub(crate) fn is_error_file(option: &str) -> bool {
    option.starts_with("--error=") || option.starts_with("-e")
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

    #[test]
    fn flags_can_share_a_word_and_none_hides_the_id() {
        assert_eq!(options("-HQt 2:30 --quiet -Q -Os").unwrap(), ["-H", "--time=2:30:00", "-O", "-s"]);
    }

    #[test]
    fn text_that_looks_like_an_option_stays_text() {
        let line = "-J --share --comment --time=2:30";
        assert_eq!(options(line).unwrap().join(" "), line);
    }
}
