//! While a majority of controllers runs without faults, there is a leader within two seconds, and submits are answered.
//!
//! The simulation uses the default timers and virtual time, so the load of the machine has no influence.

use crate::oracle::{Seen, Told};

/// The guarantee, ms.
const LEADER_MS_MAX: u64 = 2_000;
/// For a submit: the same, plus one try, which may have been sent to a controller that died, and a pause of the client.
const SUBMIT_MS_MAX: u64 = 2_000 + 1_500 + 500;
/// For a new command, while a leader stands and any other controller is silent.
const COMMAND_MS_MAX: u64 = 1_000;

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let (leader_ms, submit_ms) = (LEADER_MS_MAX + seen.allowance_ms, SUBMIT_MS_MAX + seen.allowance_ms);
    let mut found = Vec::new();
    for (from, to) in &seen.calm {
        for (gone, back) in &seen.leaderless {
            if back.min(to).saturating_sub(*gone.max(from)) > leader_ms {
                found.push(format!("nobody led from {gone} to {back}, undisturbed from {from} to {to}"));
            }
        }
        for it in seen.statuses.iter().filter(|it| it.asked_ms > from + leader_ms && it.told_ms <= *to) {
            let was_led = seen.leaderless.iter().all(|(gone, back)| *gone > it.told_ms || *back < it.asked_ms);
            if was_led && it.told_ms - it.asked_ms > COMMAND_MS_MAX + seen.allowance_ms {
                found.push(format!("a new command took from {} to {}, with a leader", it.asked_ms, it.told_ms));
            }
        }
        for (name, submit) in &seen.submits {
            let began = submit.asked_ms.max(*from);
            let late = submit.told_ms > began + submit_ms && began + submit_ms <= *to;
            // A client gives up after about `SUBMIT_MS_MAX`, which may be before the allowance has passed.
            let is_unanswered = submit.told == Told::Unknown && submit.told_ms <= *to;
            if late || (is_unanswered && began.max(from + seen.allowance_ms) + SUBMIT_MS_MAX <= submit.told_ms) {
                let (asked, told) = (submit.asked_ms, submit.told_ms);
                found.push(format!("{name} asked at {asked} was told at {told}, undisturbed from {from} to {to}"));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::tests::accepted;
    use super::*;

    #[test]
    fn a_majority_without_a_leader_and_a_late_answer_are_found() {
        let mut seen = accepted("a", 1, 10);
        seen.calm.push((100, 10_000));
        seen.leaderless.push((0, 2_100));
        assert_eq!(check(&seen), Vec::<String>::new());
        seen.leaderless.push((3_000, 5_001));
        assert_eq!(check(&seen).len(), 1);
        let submit = seen.submits.get_mut("a").expect("it is there");
        (submit.asked_ms, submit.told_ms) = (1_000, 1_000 + SUBMIT_MS_MAX + 1);
        assert_eq!(check(&seen).len(), 2);
        seen.calm[0].1 = 3_500;
        assert_eq!(check(&seen), Vec::<String>::new());
    }
}
