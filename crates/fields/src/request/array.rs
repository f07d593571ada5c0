//! The tasks of `--array`.

use muster_dialect::errno::ESLURM_INVALID_ARRAY;
use muster_dialect::jobid;
use muster_proto::durable::{ArraySpec, TaskRange};

use super::option_error::OptionError;

/// The tasks as ranges of even steps.
pub fn array_spec(text: &str, max_array_size: u32) -> Result<ArraySpec, OptionError> {
    let spec =
        jobid::ArraySpec::parse(text, max_array_size).map_err(|_| OptionError::Submission(ESLURM_INVALID_ARRAY))?;
    Ok(ArraySpec { ranges: ranges(&spec.ids), max_running: spec.limit.unwrap_or(0) })
}

/// Ascending ids as few ranges: each is as long as its step stays the same.
pub fn ranges(ids: &[u32]) -> Vec<TaskRange> {
    let mut out: Vec<TaskRange> = Vec::new();
    for id in ids {
        match out.last_mut() {
            Some(range) if range.first == range.last => {
                range.step = id - range.last;
                range.last = *id;
            }
            Some(range) if range.last.checked_add(range.step) == Some(*id) => range.last = *id,
            _ => out.push(TaskRange { first: *id, last: *id, step: 1 }),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrays_become_ranges() {
        let range = |first, last, step| TaskRange { first, last, step };
        let spec = array_spec("1,3,5-9:2%2", 100).expect("valid");
        assert_eq!((spec.ranges, spec.max_running), (vec![range(1, 9, 2)], 2));
        assert_eq!(array_spec("0-9,20", 100).expect("valid").ranges, [range(0, 9, 1), range(20, 20, 1)]);
        assert_eq!(array_spec("7", 100).expect("valid").ranges, [range(7, 7, 1)]);
        assert_eq!(array_spec("1-5000", 1001), Err(OptionError::Submission(ESLURM_INVALID_ARRAY)));
    }
}
