//! The Standard Workload Format of the Parallel Workloads Archive: 18 numbers in each line, and -1 for what is not known.

use super::{TraceError, TraceJob, lines};
use crate::warnings::Warnings;

/// Some archives have columns of their own behind these.
const FIELDS: usize = 18;
/// Fields that would change the waits, by their number. The archives mean different things by them.
const NOT_SIMULATED: [(usize, &str); 3] =
    [(10, "the requested memory"), (16, "the partition"), (17, "the preceding job")];

pub(super) fn read(text: &str, warnings: &mut Warnings) -> Result<(Vec<TraceJob>, usize), TraceError> {
    let (mut jobs, mut left_out) = (Vec::new(), 0);
    for (at, line) in lines(text).filter(|(_, line)| !line.trim_start().starts_with(';')) {
        let number = |word: &str| word.parse().map_err(|_| TraceError::Line(at, format!("{word:?} is no number")));
        let fields: Vec<f64> = line.split_whitespace().take(FIELDS).map(number).collect::<Result<_, _>>()?;
        for (field, name) in NOT_SIMULATED {
            if let Some(value) = fields.get(field - 1).filter(|value| **value > 0.0) {
                warnings.add(at, name, &value.to_string(), "is not simulated");
            }
        }
        match job(&fields) {
            Some(job) => jobs.push(job),
            None => left_out += 1,
        }
    }
    Ok((jobs, left_out))
}

fn job(fields: &[f64]) -> Option<TraceJob> {
    // Fields are counted from 1 in the definition of the format.
    let known = |number: usize| fields.get(number - 1).copied().filter(|value| *value > 0.0).map(|value| value as u64);
    let narrow = |value: u64| u32::try_from(value).ok();
    Some(TraceJob {
        submit_s: fields.get(1).copied().filter(|value| *value >= 0.0)? as u64,
        run_s: known(4).and_then(narrow)?,
        cpus: known(8).or(known(5)).and_then(narrow)?,
        limit_s: known(9).and_then(narrow),
        user: known(12).map(|user| format!("user{user}")).unwrap_or_default(),
        account: known(13).map(|group| format!("group{group}")).unwrap_or_default(),
        ..TraceJob::default()
    })
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;

    use crate::Trace;

    #[test]
    fn a_word_among_the_numbers_is_named() {
        let error = Trace::read("; short | long\n1 0 -1 60 x 8\n", &TimeZone::UTC).unwrap_err();
        assert_eq!(error.to_string(), "line 2: \"x\" is no number");
    }

    #[test]
    fn a_field_that_is_not_simulated_is_named() {
        let trace = Trace::read("1 0 -1 60 8 -1 -1 8 600 2048\n", &TimeZone::UTC).unwrap();
        assert_eq!(trace.warnings, ["line 1: the requested memory \"2048\" is not simulated"]);
    }

    #[test]
    fn jobs_are_read_and_those_that_never_ran_are_counted() {
        let text = "; Computer: test\n 1 100 5 60 4 -1 -1 8 600 -1 1 7 3 -1 -1 -1 -1 -1\n2 160 -1 -1 4 -1 -1 4 -1 -1 0\n\
            3 130 -1 30 1 -1 -1 -1 -1 -1 1\n";
        let trace = Trace::read(text, &TimeZone::UTC).unwrap();
        assert_eq!((trace.jobs.len(), trace.left_out, trace.lacks_limits()), (2, 1, true));
        let (first, second) = (&trace.jobs[0], &trace.jobs[1]);
        assert_eq!((first.submit_s, first.run_s, first.cpus, first.limit_s), (0, 60, 8, Some(600)));
        assert_eq!((first.user.as_str(), first.account.as_str()), ("user7", "group3"));
        assert_eq!((second.submit_s, second.run_s, second.cpus, second.limit_s), (30, 30, 1, None));
    }
}
