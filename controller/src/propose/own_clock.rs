//! Whether this host's clock is wrong, by those of the other controllers.

use super::stamp::TOLERANCE_MS;

/// Fails if a majority of all `members` has clocks that differ from this host's in the same direction. `ahead_ms` has
/// the differences of those that answered.
pub(crate) fn check_own_clock(mut ahead_ms: Vec<i64>, members: usize) -> Result<(), String> {
    ahead_ms.sort_unstable();
    let tolerance_ms = TOLERANCE_MS.cast_signed();
    let behind = ahead_ms.iter().rev().nth(members / 2).filter(|ms| **ms > tolerance_ms).map(|ms| (ms, "behind"));
    let ahead = ahead_ms.get(members / 2).filter(|ms| **ms < -tolerance_ms).map(|ms| (ms, "ahead of"));
    match behind.or(ahead) {
        Some((ms, side)) => Err(format!("its clock is {} s {side} those of the others", ms.unsigned_abs() / 1_000)),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_wrong_only_if_a_majority_says_so() {
        let why = |ahead_ms: &[i64], members| check_own_clock(ahead_ms.to_vec(), members).err().unwrap_or_default();
        assert_eq!(why(&[-8_000, -9_000], 3), "its clock is 8 s ahead of those of the others");
        assert_eq!(why(&[60_000, 0, 61_000, 62_000], 5), "its clock is 60 s behind those of the others");
        for (ahead_ms, members) in
            [(&[][..], 1), (&[9_000], 2), (&[9_000], 3), (&[9_000, 10], 3), (&[9_000, -9_000], 3)]
        {
            assert_eq!(why(ahead_ms, members), "");
        }
    }
}
