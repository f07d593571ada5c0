//! What the old site had, and what of it was down, from `sacctmgr show event`.

use std::collections::BTreeMap;

use muster_dialect::tres::{TresList, TresName};
use muster_proto::durable::{ImportedNodeTime, NodeSpan};

use super::nodes::{LEFT_TO_MUSTER, first_reason};
use crate::commands::sacctmgr::OldRow;

/// Longest span, seconds.
const SPAN_S_MAX: u64 = 30 * 86_400;
/// Times between two changes in one request, each with two spans. Even the longest ones are within its limit of hours.
const PART_TIMES_MAX: usize = 12;
/// sreport does not count nodes in these states as down.
const PLANNED: [&str; 3] = ["MAINT", "POWER", "FUTURE"];

/// Amounts, by whether they are down.
type Amounts = BTreeMap<(bool, TresName), i128>;

/// Oldest first, without overlaps.
pub(super) fn parts(events: &[OldRow], until_s: u64) -> impl Iterator<Item = ImportedNodeTime> + use<> {
    let (mut amounts, mut from_s, mut times) = (Amounts::new(), None, Vec::new());
    for (at_s, change) in changes(events, until_s) {
        for start_s in (from_s.unwrap_or(at_s)..at_s).step_by(SPAN_S_MAX as usize) {
            let end_s = at_s.min(start_s + SPAN_S_MAX);
            times.push([false, true].map(|down| NodeSpan { down, tres: list(&amounts, down), start_s, end_s }));
        }
        change.into_iter().for_each(|(of, amount)| *amounts.entry(of).or_default() += amount);
        from_s = Some(at_s);
    }
    let part =
        |times: &[[NodeSpan; 2]]| ImportedNodeTime { spans: times.concat(), until_s: times[times.len() - 1][0].end_s };
    times.chunks(PART_TIMES_MAX).map(part).collect::<Vec<_>>().into_iter()
}

/// An event without a node is about the whole cluster. A node that was left to Muster is taken from that, and is not down.
fn changes(events: &[OldRow], until_s: u64) -> BTreeMap<u64, Amounts> {
    let mut changes: BTreeMap<u64, Amounts> = BTreeMap::new();
    for row in events {
        let has_moved = row.get("Reason").is_some_and(|reason| first_reason(reason) == LEFT_TO_MUSTER);
        let (is_down, sign) = if has_moved { (false, -1) } else { (!row["NodeName"].is_empty(), 1) };
        let start_s = row["TimeStart"].parse().ok().filter(|start_s| (1..until_s).contains(start_s));
        let Some(start_s) = start_s.filter(|_| has_moved || !PLANNED.iter().any(|it| row["State"].contains(it))) else {
            continue;
        };
        let end_s = row["TimeEnd"].parse().ok().filter(|end_s| *end_s != 0).unwrap_or(until_s).clamp(start_s, until_s);
        for (name, amount) in row["TRES"].split(',').filter_map(|item| TresList::parse(item).ok()).flat_map(|it| it.0) {
            for (at_s, sign) in [(start_s, sign), (end_s, -sign)] {
                let of = (is_down, name.clone());
                *changes.entry(at_s).or_default().entry(of).or_default() += sign * i128::from(amount);
            }
        }
    }
    changes
}

fn list(amounts: &Amounts, down: bool) -> String {
    let own = amounts.iter().filter(|((is_down, _), amount)| *is_down == down && **amount > 0);
    own.map(|((_, name), amount)| format!("{name}={amount}")).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::super::query::Query;
    use super::*;

    #[test]
    fn a_node_that_has_moved_does_not_count() {
        let events = Query::Reasons.rows("|100|Unknown||cpu=8|\nn1|200|Unknown|DRAIN|cpu=2|muster\n");
        let amounts: Vec<String> = parts(&events, 500).flat_map(|part| part.spans).map(|span| span.tres).collect();
        assert_eq!(amounts, ["cpu=8", "", "cpu=6", ""]);
    }

    #[test]
    fn events_that_overlap_become_spans_that_do_not() {
        let events =
            "|100|Unknown||cpu=8,bb/x=1\nn1|200|400|DOWN|cpu=2\nn2|300|Unknown|DRAIN|cpu=2\nn3|200|400|MAINT|cpu=2\n";
        let spans = parts(&Query::Events.rows(events), 500).flat_map(|part| part.spans);
        let shown: Vec<String> = spans.map(|it| format!("{}-{} {}", it.start_s, it.end_s, it.tres)).collect();
        let down = ["100-200 ", "200-300 cpu=2", "300-400 cpu=4", "400-500 cpu=2"];
        assert_eq!(shown.iter().skip(1).step_by(2).collect::<Vec<_>>(), down);
        assert!(shown.iter().step_by(2).all(|total| total.ends_with("cpu=8")));
    }
}
