//! Divides tasks or devices among nodes. The cost does not depend on their number.

/// Gives each node `at_once` of `count` in turn, up to its limit. Every node gets at least one.
pub(crate) fn deal_out(count: u32, limits: &[u32], at_once: u32) -> Vec<u32> {
    let after = |rounds: u32, limit: u32| limit.min(rounds.saturating_mul(at_once).max(1));
    let dealt = |rounds: u32| limits.iter().map(|limit| u64::from(after(rounds, *limit))).sum::<u64>();
    // The number of complete rounds.
    let (mut rounds, mut above) = (0, count.saturating_add(1));
    while above - rounds > 1 {
        let middle = rounds + (above - rounds) / 2;
        if dealt(middle) <= u64::from(count) { rounds = middle } else { above = middle }
    }
    let mut left = u64::from(count).saturating_sub(dealt(rounds)) as u32;
    let last_round = |limit: &u32| {
        let more = left.min(after(rounds + 1, *limit) - after(rounds, *limit));
        left -= more;
        after(rounds, *limit) + more
    };
    limits.iter().map(last_round).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_are_dealt_out_as_if_one_by_one() {
        for limits in (0..64).map(|mix| [1 + mix % 4, 1 + mix / 4 % 4, 1 + mix / 16]) {
            for ntasks in 3..=limits.iter().sum() {
                let (mut counts, mut at) = ([0u32; 3], 0);
                while counts.iter().sum::<u32>() < ntasks {
                    counts[at] += u32::from(counts[at] < limits[at]);
                    at = (at + 1) % 3;
                }
                assert_eq!(deal_out(ntasks, &limits, 1), counts, "{ntasks} on {limits:?}");
            }
        }
        assert_eq!(deal_out(1_048_576, &[u32::MAX; 3], 1), [349_526, 349_525, 349_525]);
    }

    #[test]
    fn nodes_are_filled_up_one_after_the_other_but_none_is_left_empty() {
        assert_eq!(deal_out(6, &[4, 4], u32::MAX), [4, 2]);
        assert_eq!(deal_out(3, &[4, 4, 4], u32::MAX), [1, 1, 1]);
        assert_eq!(deal_out(7, &[1, 4, 4], u32::MAX), [1, 4, 2]);
    }

    #[test]
    fn planes_are_dealt_out_whole() {
        assert_eq!(deal_out(5, &[8, 8, 8], 4), [3, 1, 1]);
        assert_eq!(deal_out(8, &[8, 8], 3), [5, 3]);
    }
}
