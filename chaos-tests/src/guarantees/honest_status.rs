//! The status is green only if a submit would succeed. A site's filter may still refuse it.

use crate::oracle::{Seen, Status, Told};

/// A status that took longer has waited for a fault to end, ms.
const PROMPT_MS_MAX: u64 = 500;

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let is_green = |status: &Status| status.is_green && status.told_ms - status.asked_ms <= PROMPT_MS_MAX;
    let failed = seen.submits.iter().filter(|(_, submit)| !matches!(submit.told, Told::Accepted { .. }));
    let failed = failed.filter(|(name, _)| !seen.refused_by_filter.contains(name));
    let unnoticed = failed.filter(|(_, submit)| {
        let before = seen.statuses.iter().rposition(|status| status.told_ms <= submit.asked_ms);
        let after = seen.statuses.iter().position(|status| status.asked_ms >= submit.told_ms);
        before.zip(after).is_some_and(|(before, after)| seen.statuses[before..=after].iter().all(is_green))
    });
    unnoticed.map(|(name, submit)| format!("{name} failed while the status was green: {submit:?}")).collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::accepted;
    use super::*;

    #[test]
    fn a_submit_that_fails_between_green_statuses_is_found() {
        let mut seen = accepted("a", 1, 10);
        seen.statuses = [0, 2].map(|ms| Status { asked_ms: ms, told_ms: ms + 1, is_green: true }).into();
        assert_eq!(check(&seen).len(), 0);
        seen.submits.get_mut("a").expect("it is there").told = Told::Refused;
        assert_eq!(check(&seen).len(), 1);
        seen.statuses[1].is_green = false;
        assert_eq!(check(&seen).len(), 0);
    }
}
