//! A store is replaced only on evidence, with the leader's permission, within the bounds, and never as the last copy.
//! That each controller votes again in the end is part of every run's liveness.

use crate::oracle::Seen;

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let (repairs, mut found) = (&seen.repairs, Vec::new());
    for (earlier, removal) in repairs.removals.iter().enumerate() {
        let rules = [
            (repairs.damaged.contains(&removal.replica), "without evidence of damage"),
            (removal.were_earlier_complete, "during another repair"),
            (earlier < (removal.controllers - 1) / 2, "beyond a minority of the voters"),
            (removal.had_intact_copy, "although no other controller could read all its rows"),
            (removal.had_room, "without room for both stores"),
        ];
        let broken = rules.into_iter().filter(|(holds, _)| !holds);
        found.extend(broken.map(|(_, how)| format!("replica {} was removed for a repair {how}", removal.replica)));
    }
    let unpermitted = repairs.set_aside.iter().filter(|store| !store.was_removed);
    found.extend(
        unpermitted.map(|store| format!("the store of replica {} was set aside before its removal", store.replica)),
    );
    found.extend(
        repairs.deleted_early.iter().map(|name| format!("{name} deleted its old store before the new one voted")),
    );
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracle::repairs::{Removal, RepairsSeen, SetAside};

    fn removal(replica: u64) -> Removal {
        Removal { replica, controllers: 3, were_earlier_complete: true, had_intact_copy: true, had_room: true }
    }

    fn breaches(removals: Vec<Removal>, was_removed: bool) -> Vec<String> {
        let set_aside = vec![SetAside { replica: 2, was_removed }];
        let repairs = RepairsSeen { damaged: [2, 3].into(), removals, set_aside, ..RepairsSeen::default() };
        check(&Seen { repairs, ..Seen::default() })
    }

    #[test]
    fn each_broken_rule_of_a_repair_is_found() {
        assert_eq!(breaches(vec![removal(2)], true), [""; 0]);
        assert_eq!(breaches(vec![removal(2)], false), ["the store of replica 2 was set aside before its removal"]);
        assert_eq!(breaches(vec![removal(1)], true), ["replica 1 was removed for a repair without evidence of damage"]);
        let second = "replica 3 was removed for a repair beyond a minority of the voters";
        assert_eq!(breaches(vec![removal(2), removal(3)], true), [second]);
    }
}
