//! The rows of each report.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use muster_fields::records::ReservationRecord;
use muster_proto::durable::{UsageSubject, usage_subject::Kind};

use super::conditions::{Conditions, is_wanted};
use super::kind::ReportKind;
use super::sums::{Amounts, Sums, add};

/// Jobs of `sizesbyaccount` by their CPUs, unless `grouping=` says otherwise.
const SIZES: [u32; 4] = [50, 250, 500, 1_000];
/// Users of `topusage`.
const TOP: usize = 10;

/// A row, with the usage that its columns show.
#[derive(Clone, Debug, Default)]
pub(super) struct ReportRow {
    pub(super) account: String,
    /// Accounts above it.
    pub(super) depth: usize,
    pub(super) login: String,
    pub(super) qos: String,
    pub(super) reservation: ReservationRecord,
    pub(super) wckey: String,
    /// Of the columns with times, in their order.
    pub(super) used: Vec<Amounts>,
}

/// `first`: the resource by which users are sorted.
pub(super) fn rows(kind: ReportKind, sums: &Sums, conditions: &Conditions, first: &str) -> Vec<ReportRow> {
    match kind {
        ReportKind::AccountsByUser => accounts_by_user(sums, conditions),
        ReportKind::UsersByAccount => users(sums, conditions, first),
        ReportKind::UsersByWckey => users_by_wckey(sums, conditions, first),
        ReportKind::WckeysByUser => wckeys_by_user(sums, conditions),
        ReportKind::Utilization => vec![utilization(sums)],
        ReportKind::TopUsers => {
            let mut users =
                if conditions.is_grouped { grouped(sums, conditions, first) } else { users(sums, conditions, first) };
            users.truncate(conditions.top_count.unwrap_or(TOP).max(1));
            users
        }
        ReportKind::JobSizes | ReportKind::JobSizesByWckey | ReportKind::JobSizesByAccountAndWckey => {
            job_sizes(kind, sums, conditions)
        }
        ReportKind::AccountsByQos => accounts_by_qos(sums, conditions),
        ReportKind::Reservations => reservations(sums, conditions),
    }
}

fn of_user(login: &str) -> ReportRow {
    ReportRow { login: login.to_owned(), ..ReportRow::default() }
}

/// Each account with everything below it, then its users.
fn accounts_by_user(sums: &Sums, conditions: &Conditions) -> Vec<ReportRow> {
    let mut all = if conditions.users.is_empty() { sums.by_account() } else { BTreeMap::new() };
    let mut users: BTreeMap<String, Vec<ReportRow>> = BTreeMap::new();
    for row in self::users(sums, conditions, "") {
        users.entry(row.account.clone()).or_default().push(row);
    }
    let mut rows = Vec::new();
    for (account, depth) in sums.accounts().into_iter().filter(|(account, _)| sums.is_within(account, conditions)) {
        let used = all.remove(&account).map(|used| vec![used]);
        let of_users = users.remove(&account).unwrap_or_default();
        rows.extend(used.map(|used| ReportRow { account, depth, used, ..ReportRow::default() }));
        rows.extend(of_users.into_iter().map(|row| ReportRow { depth: depth + 1, ..row }));
    }
    rows
}

/// A row for each user in each account, the heaviest first.
fn users(sums: &Sums, conditions: &Conditions, first: &str) -> Vec<ReportRow> {
    let users = sums.by(|subject| {
        let is_meant = is_wanted(&conditions.users, &subject.user) && sums.is_within(&subject.account, conditions);
        (is_meant && !subject.user.is_empty()).then(|| (subject.user.clone(), subject.account.clone()))
    });
    let row =
        |((login, account), used): ((String, String), _)| ReportRow { account, used: vec![used], ..of_user(&login) };
    heaviest_first(users.into_iter().map(row).collect(), first)
}

/// One row for all accounts of a user.
fn grouped(sums: &Sums, conditions: &Conditions, first: &str) -> Vec<ReportRow> {
    let mut users: BTreeMap<String, ReportRow> = BTreeMap::new();
    let mut single = self::users(sums, conditions, first);
    single.sort_by(|one, other| other.account.cmp(&one.account));
    for row in single {
        match users.get_mut(&row.login) {
            Some(known) => {
                known.account += &format!(", {}", row.account);
                add(&mut known.used[0], &row.used[0]);
            }
            None => _ = users.insert(row.login.clone(), row),
        }
    }
    heaviest_first(users.into_values().collect(), first)
}

fn heaviest_first(mut rows: Vec<ReportRow>, first: &str) -> Vec<ReportRow> {
    rows.sort_by_key(|row| Reverse(row.used[0].get(first).copied().unwrap_or(0)));
    rows
}

fn users_by_wckey(sums: &Sums, conditions: &Conditions, first: &str) -> Vec<ReportRow> {
    let users = sums.by(|subject| {
        let is_meant = is_wanted(&conditions.users, &subject.user);
        is_meant.then(|| (subject.user.clone(), subject.wckey.clone()))
    });
    let row = |((login, wckey), used): ((String, String), _)| ReportRow { wckey, used: vec![used], ..of_user(&login) };
    heaviest_first(users.into_iter().map(row).collect(), first)
}

/// Each key, then its users.
fn wckeys_by_user(sums: &Sums, conditions: &Conditions) -> Vec<ReportRow> {
    let mut users: BTreeMap<String, Vec<ReportRow>> = BTreeMap::new();
    for row in users_by_wckey(sums, conditions, "") {
        users.entry(row.wckey.clone()).or_default().push(row);
    }
    let keys = sums.by(|subject| Some(subject.wckey.clone()));
    let with_users = |(wckey, used): (String, Amounts)| {
        let of_users = users.remove(&wckey).unwrap_or_default();
        std::iter::once(ReportRow { wckey, used: vec![used], ..ReportRow::default() }).chain(of_users)
    };
    keys.into_iter().flat_map(with_users).collect()
}

/// Allocated, down, planned down, idle, planned, reported, overcommitted.
fn utilization(sums: &Sums) -> ReportRow {
    let [allocated, down, planned_down, planned, total, beyond] =
        [Kind::InUse, Kind::Down, Kind::PlannedDown, Kind::Planned, Kind::Total, Kind::Overcommitted]
            .map(|kind| sums.of_site(kind));
    let mut busy = Amounts::new();
    [&allocated, &down, &planned_down, &planned].into_iter().for_each(|part| add(&mut busy, part));
    let rest = |(name, all): (&String, &u64)| (name.clone(), all.saturating_sub(busy.get(name).copied().unwrap_or(0)));
    let idle: Amounts = total.iter().map(rest).collect();
    // The sum of the parts, also if jobs had more than there was.
    let mut reported = busy.clone();
    add(&mut reported, &idle);
    ReportRow { used: vec![allocated, down, planned_down, idle, planned, reported, beyond], ..ReportRow::default() }
}

/// The sizes at which the columns begin, without the first one.
pub(super) fn sizes(conditions: &Conditions) -> Vec<u32> {
    match &conditions.individual_sizes {
        Some(sizes) => sizes.iter().skip(1).copied().collect(),
        None => conditions.grouping.clone().unwrap_or_else(|| SIZES.to_vec()),
    }
}

/// The usage that a report of job sizes shows.
pub(super) fn of_wanted_jobs<'a>(
    sums: &'a Sums,
    conditions: &'a Conditions,
) -> impl Iterator<Item = &'a (UsageSubject, Amounts)> {
    sums.used
        .iter()
        .filter(move |(it, _)| is_wanted(&conditions.users, &it.user) && sums.is_within(&it.account, conditions))
}

/// A row for each account, workload key, or pair of them.
fn job_sizes(kind: ReportKind, sums: &Sums, conditions: &Conditions) -> Vec<ReportRow> {
    let sizes = sizes(conditions);
    let mut rows: BTreeMap<(&str, &str), Vec<Amounts>> = BTreeMap::new();
    for (subject, used) in of_wanted_jobs(sums, conditions) {
        let column = sizes.iter().filter(|size| subject.cpus >= **size).count();
        let wckey = if kind == ReportKind::JobSizes { "" } else { &subject.wckey };
        let accounts = match kind {
            ReportKind::JobSizesByWckey => vec![""],
            _ => accounts_of_sizes(&sums.lineage(&subject.account), conditions),
        };
        for account in accounts {
            add(
                &mut rows.entry((account, wckey)).or_insert_with(|| vec![Amounts::new(); sizes.len() + 1])[column],
                used,
            );
        }
    }
    let row = |((account, wckey), used): ((&str, &str), _)| {
        let is_pair = kind == ReportKind::JobSizesByAccountAndWckey;
        let account = if is_pair { format!("{account}:{wckey}") } else { account.to_owned() };
        ReportRow { account, wckey: wckey.to_owned(), used, ..ReportRow::default() }
    };
    rows.into_iter().map(row).collect()
}

/// The rows in which the jobs of an account count: by default those that were asked for, or the root.
fn accounts_of_sizes<'a>(lineage: &[&'a str], conditions: &Conditions) -> Vec<&'a str> {
    let is_named = |name: &str| {
        if conditions.accounts.is_empty() { name == "root" } else { is_wanted(&conditions.accounts, name) }
    };
    match (conditions.is_flat, conditions.are_parents) {
        (true, _) => lineage[..1].to_vec(),
        (false, true) => lineage.windows(2).filter(|pair| is_named(pair[1])).map(|pair| pair[0]).collect(),
        (false, false) => lineage.iter().copied().filter(|name| is_named(name)).collect(),
    }
}

/// Each account with everything below it, in a row for each QOS.
fn accounts_by_qos(sums: &Sums, conditions: &Conditions) -> Vec<ReportRow> {
    let mut all: BTreeMap<&str, BTreeMap<&str, Amounts>> = BTreeMap::new();
    for (subject, used) in sums.used.iter().filter(|(subject, _)| is_wanted(&conditions.users, &subject.user)) {
        for account in sums.lineage(&subject.account) {
            add(all.entry(account).or_default().entry(&subject.qos).or_default(), used);
        }
    }
    let mut rows = Vec::new();
    for (account, depth) in sums.accounts().into_iter().filter(|(account, _)| sums.is_within(account, conditions)) {
        for (qos, used) in all.remove(account.as_str()).unwrap_or_default() {
            let (account, qos) = (account.clone(), qos.to_owned());
            rows.push(ReportRow { account, depth, qos, used: vec![used], ..ReportRow::default() });
        }
    }
    rows
}

/// Allocated and idle.
fn reservations(sums: &Sums, conditions: &Conditions) -> Vec<ReportRow> {
    let is_meant = |it: &&ReservationRecord| {
        is_wanted(&conditions.names, &it.time.name)
            && is_wanted(&conditions.ids, &it.time.reservation.to_string())
            && it.is_on(&conditions.nodes)
    };
    let row = |it: &ReservationRecord| {
        let (mut allocated, mut idle) = (Amounts::new(), Amounts::new());
        for (name, count) in it.tres() {
            let total = count.saturating_mul(it.end_s - it.start_s);
            let used = it.used.get(&name).map_or(0, |used| total.min(*used));
            allocated.insert(name.clone(), used);
            idle.insert(name, total - used);
        }
        ReportRow { used: vec![allocated, idle], reservation: it.clone(), ..ReportRow::default() }
    };
    sums.reservations.iter().filter(is_meant).map(row).collect()
}
