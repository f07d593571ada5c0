//! The sums of a period, by account and user.

use std::collections::BTreeMap;

use muster_fields::records::ReservationRecord;
use muster_proto::durable::{RecordRow, UsageSubject, usage_subject::Kind};
use muster_proto::wire::UsageReport;

use super::conditions::{Conditions, is_wanted};
use super::query::ReportQuery;

/// Seconds of each resource.
pub(super) type Amounts = BTreeMap<String, u64>;

/// Adds the amounts of `more`.
pub(super) fn add(sum: &mut Amounts, more: &Amounts) {
    for (name, amount) in more {
        let own = sum.entry(name.clone()).or_default();
        *own = own.saturating_add(*amount);
    }
}

/// See the module.
pub(super) struct Sums {
    pub(super) used: Vec<(UsageSubject, Amounts)>,
    /// As far as they are in the period.
    pub(super) reservations: Vec<ReservationRecord>,
    /// The resources that the site tracks.
    pub(super) tracked: Vec<String>,
    /// Everything that is not about jobs.
    site: BTreeMap<Kind, Amounts>,
    /// From the root down.
    accounts: Vec<String>,
    /// The account above each account.
    above: BTreeMap<String, String>,
}

impl Sums {
    pub(super) fn new(report: UsageReport, reservations: Vec<RecordRow>, query: &ReportQuery) -> Self {
        let mut reservations = ReservationRecord::all(reservations, &report.totals);
        reservations.retain_mut(|it| {
            (it.start_s, it.end_s) = (it.start_s.max(query.start_s), it.end_s.min(query.end_s));
            it.start_s < it.end_s
        });
        // Reserved time that no job used has no key, size or QOS.
        let (question, conditions) = (query.question(), &query.conditions);
        let is_of_jobs = question.by_wckey || question.by_size || question.by_qos;
        let (mut used, mut site) = (Vec::new(), BTreeMap::<Kind, Amounts>::new());
        for total in report.totals {
            let subject = total.subject.unwrap_or_default();
            match subject.kind() {
                Kind::Unused if is_of_jobs => {}
                Kind::Allocated if !is_wanted(&conditions.qos, &subject.qos) => {}
                Kind::Allocated if !is_wanted(&conditions.wckeys, &subject.wckey) => {}
                Kind::Allocated | Kind::Unused => used.push((subject, total.tres_seconds)),
                kind => add(site.entry(kind).or_default(), &total.tres_seconds),
            }
        }
        let accounts = report.accounts.iter().map(|it| it.name.clone()).collect();
        let above = report.accounts.into_iter().map(|it| (it.name, it.parent)).collect();
        Self { used, reservations, tracked: report.tres, site, accounts, above }
    }

    pub(super) fn of_site(&self, kind: Kind) -> Amounts {
        self.site.get(&kind).cloned().unwrap_or_default()
    }

    /// Used by what `name` selects, by its result.
    pub(super) fn by<K: Ord>(&self, name: impl Fn(&UsageSubject) -> Option<K>) -> BTreeMap<K, Amounts> {
        let mut sums = BTreeMap::new();
        for (subject, used) in &self.used {
            if let Some(key) = name(subject) {
                add(sums.entry(key).or_default(), used);
            }
        }
        sums
    }

    /// Used by each account with everything below it.
    pub(super) fn by_account(&self) -> BTreeMap<String, Amounts> {
        let mut sums: BTreeMap<String, Amounts> = BTreeMap::new();
        for (subject, used) in &self.used {
            for account in self.lineage(&subject.account) {
                add(sums.entry(account.to_owned()).or_default(), used);
            }
        }
        sums
    }

    /// Accounts from the root down, each with the number of those above it. Those without a known place come last.
    pub(super) fn accounts(&self) -> Vec<(String, usize)> {
        let known = self.accounts.iter().map(|name| (name.clone(), self.lineage(name).len() - 1));
        let gone = self.by(|subject| Some(subject.account.clone()).filter(|name| !self.above.contains_key(name)));
        known.chain(gone.into_keys().map(|name| (name, 1))).collect()
    }

    /// The account, and those above it. One whose place the controller does not know is below the root.
    pub(super) fn lineage<'a>(&'a self, account: &'a str) -> Vec<&'a str> {
        let mut lineage = vec![account];
        while let Some(last) = lineage.last().filter(|last| **last != "root") {
            let above = self.above.get(*last).map_or("", String::as_str);
            lineage.push(if above.is_empty() { "root" } else { above });
        }
        lineage
    }

    /// Whether the account, or one above it, was asked for.
    pub(super) fn is_within(&self, account: &str, conditions: &Conditions) -> bool {
        let wanted = &conditions.accounts;
        wanted.is_empty() || self.lineage(account).iter().any(|name| wanted.iter().any(|it| it == name))
    }
}
