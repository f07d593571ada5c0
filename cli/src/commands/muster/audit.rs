//! `muster audit`: who changed what, from which host, when, and with which outcome.

use muster_channel::CallError;
use muster_dialect::date;
use muster_fields::own::{AuditEntry, why_refused};
use muster_fields::request::target;
use muster_proto::audit::AUDIT_KINDS;
use muster_proto::durable::AuditRow;
use muster_proto::wire::{ListAudit, reply, request};
use serde_json::json;

use super::command_line::{Arguments, JSON, Subcommand, valued};
use super::filter::{jobs, users};
use super::table::aligned;
use super::{REPORTER, print, told, with_site};
use crate::connect::{Reach, Refusal, block_on, local, now_ms, unexpected, zone};

pub(super) const SUBCOMMANDS: &[Subcommand] =
    &[Subcommand::new("audit", run).about("", "show who changed what, when, and from which host").options(&[
        valued("user", "NAMES", "show only the actions of these users"),
        valued("job", "IDS", "show only the actions on these jobs"),
        valued("kind", "KINDS", "show only entries of these kinds: controllers, automatic, admins, users, work"),
        valued("since", "TIME", "the start of the period, such as 2026-12-24T18:00 or now-2hours"),
        valued("until", "TIME", "the end of the period"),
        valued("limit", "N|all", "show only the newest N entries (default: 100, or all with --since)"),
        JSON,
    ])];

/// Entries that are shown without `--limit` and `--since`.
const LIMIT: usize = 100;
/// Entries in a report of the doctor. A day with more of them is one long incident, whose end tells most.
const TIMELINE_ENTRIES_MAX: usize = 1_000;

#[derive(Debug, PartialEq)]
struct Query {
    filter: ListAudit,
    limit: usize,
}

fn run(arguments: &Arguments<'_>) -> u8 {
    let json = arguments.json();
    let query = match read(arguments, now_ms()) {
        Ok(query) => query,
        Err(why) => return told(&why),
    };
    with_site(|_, reach| match block_on(fetch(reach, query)) {
        Ok((rows, is_cut)) => {
            if is_cut {
                REPORTER.info(&format!("these are the newest {} entries: --limit all shows the others", rows.len()));
            }
            print(&if json {
                rows.iter().map(|row| format!("{}\n", json!(AuditEntry::from(row)))).collect()
            } else {
                as_table(&rows)
            })
        }
        Err(error) => {
            let refusal = Refusal::of(&error, "");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}

fn read(arguments: &Arguments<'_>, now_ms: u64) -> Result<Query, String> {
    let mut filter = ListAudit { users: users(arguments)?, ..ListAudit::default() };
    filter.jobs = jobs(arguments)?.iter().map(|id| target(id).job_id).collect();
    filter.kinds = arguments.value("kind").map(kinds).transpose()?.unwrap_or_default();
    if let Some(text) = arguments.value("since") {
        filter.start_ms = time_ms("--since", text, now_ms)?;
    }
    if let Some(text) = arguments.value("until") {
        filter.end_ms = time_ms("--until", text, now_ms)?.saturating_add(999);
    }
    let limit = arguments.value("limit").map(count).transpose()?;
    Ok(Query { limit: limit.unwrap_or(if filter.start_ms == 0 { LIMIT } else { usize::MAX }), filter })
}

/// A time as `sacct -S` takes it.
pub(super) fn time_ms(option: &str, text: &str, now_ms: u64) -> Result<u64, String> {
    let seconds = date::parse_past(text, (now_ms / 1_000).cast_signed(), &zone());
    let seconds = seconds.map_err(|_| format!("{option}: not a time: {text}. Try 2026-12-24T18:00 or now-2hours"))?;
    Ok(u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000))
}

fn kinds(text: &str) -> Result<Vec<String>, String> {
    let kinds: Vec<String> = text.split(',').map(str::to_owned).collect();
    match kinds.iter().find(|kind| !AUDIT_KINDS.contains(&kind.as_str())) {
        Some(unknown) => Err(format!("--kind: {unknown:?} is none of {}", AUDIT_KINDS.join(", "))),
        None => Ok(kinds),
    }
}

fn count(text: &str) -> Result<usize, String> {
    let number = if text == "all" { Some(usize::MAX) } else { text.parse().ok().filter(|number| *number > 0) };
    number.ok_or_else(|| format!("--limit: {text} is neither a positive number nor \"all\""))
}

/// What has happened to the controllers since this time, the oldest entry first.
pub(super) async fn of_controllers(reach: &Reach, start_ms: u64) -> Result<Vec<AuditRow>, CallError> {
    let filter = ListAudit { start_ms, kinds: vec!["controllers".to_owned()], ..ListAudit::default() };
    Ok(fetch(reach, Query { filter, limit: TIMELINE_ENTRIES_MAX }).await?.0)
}

/// The entries, the oldest first, and whether older ones may match too.
async fn fetch(reach: &Reach, Query { mut filter, limit }: Query) -> Result<(Vec<AuditRow>, bool), CallError> {
    let mut rows = Vec::new();
    loop {
        filter.max_rows = u32::try_from(limit - rows.len()).unwrap_or(u32::MAX);
        let reply::Body::Audit(list) = reach.client.call(request::Body::ListAudit(filter.clone())).await? else {
            return Err(unexpected());
        };
        // A controller of the previous release ignores the kinds.
        rows.extend(list.entries.into_iter().filter(|row| row.is_among(&filter.kinds)));
        filter.before = list.continue_before;
        if filter.before == 0 || rows.len() >= limit {
            rows.reverse();
            return Ok((rows, filter.before != 0));
        }
    }
}

fn as_table(rows: &[AuditRow]) -> String {
    let heading = ["TIME", "USER", "HOST", "ACTION", "JOBS", "OUTCOME", "DETAIL"].map(str::to_owned).to_vec();
    aligned(&std::iter::once(heading).chain(rows.iter().map(cells)).collect::<Vec<_>>())
}

fn cells(row: &AuditRow) -> Vec<String> {
    let host = row.origin.as_ref().map(|origin| origin.host.replace(char::is_whitespace, "?")).unwrap_or_default();
    let detail = why_refused(row).map_or_else(|| row.detail.clone(), |why| format!("{} ({why})", row.detail));
    let cells = [&local(row.time_ms), &row.actor(), &host, &row.action, &row.job_list(), row.outcome(), detail.trim()];
    cells.map(|cell: &str| if cell.is_empty() { "-".to_owned() } else { cell.to_owned() }).to_vec()
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Channel, Origin};

    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    fn read(words: &[&str], now_ms: u64) -> Result<Query, String> {
        super::read(&Arguments::read(&[&["audit"], words].concat())?, now_ms)
    }

    #[test]
    fn words_say_which_entries_are_shown() {
        let query = read(&["--since", "now-1hour", "--until=now", "--job=3,4_5", "--user", "0"], NOW_MS).unwrap();
        let (start_ms, end_ms) = (NOW_MS - 3_600_000, NOW_MS + 999);
        let filter = ListAudit { start_ms, end_ms, jobs: vec![3, 4], users: vec![0], ..ListAudit::default() };
        assert_eq!(query, Query { filter, limit: usize::MAX });
        assert_eq!(read(&[], NOW_MS).unwrap().limit, LIMIT);
        for bad in [
            &["--since"][..],
            &["--until", "x"],
            &["--limit=0"],
            &["7"],
            &["--job", "a"],
            &["--kind="],
            &["--kind=work,x"],
        ] {
            assert!(read(bad, NOW_MS).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn the_name_of_a_host_cannot_forge_a_line_or_a_column() {
        let origin = Origin { uid: 7, host: "a\nb c".to_owned(), channel: Channel::Client.into(), ..Origin::default() };
        let row = AuditRow { origin: Some(origin), action: "cancel".to_owned(), error: 2002, ..AuditRow::default() };
        assert_eq!(cells(&row)[1..], ["7", "a?b?c", "cancel", "-", "refused", "(Access/permission denied)"]);
    }
}
