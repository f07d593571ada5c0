//! Free licenses, now and later.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::policy::reservation::{Reservation, Reservations};
use crate::policy::reserved::unused;
use crate::resources::licenses::{FreeLicenses, Licenses};
use crate::sched::pool::{Running, expected};
use crate::sched::reserved::Span;
use crate::sched::timeline::Time;

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct LicensePool {
    pub(super) now: Time,
    /// Free now.
    pub(super) free: FreeLicenses,
    /// Running jobs with licenses, by sluid.
    running: BTreeMap<u64, Arc<Running>>,
    /// (from, until, licenses) of planned starts.
    pub(super) planned: Vec<(Time, Time, Licenses)>,
    pub(super) reservations: Arc<Reservations>,
}

impl LicensePool {
    pub(super) fn start(&mut self, job: &Arc<Running>) {
        self.free.take(&job.licenses);
        self.put_running(job.sluid, Some(job));
    }

    /// Replaces what is known about a job. `None`: it does not run.
    pub(super) fn put_running(&mut self, sluid: u64, job: Option<&Arc<Running>>) {
        match job.filter(|job| !job.licenses.is_empty()) {
            Some(job) => drop(self.running.insert(sluid, job.clone())),
            None => drop(self.running.remove(&sluid)),
        }
    }

    pub(super) fn plan(&mut self, from: Time, until: Time, licenses: &Licenses) {
        if !licenses.is_empty() {
            self.planned.push((from, until, licenses.clone()));
        }
    }

    /// The first time from `from` on at which the licenses are free for `length` seconds; `None`: never.
    /// `own`: id of the job's reservation, of which it may use the licenses.
    pub(super) fn earliest(&self, asked: &Licenses, own: u32, from: Time, length: u32) -> Option<Time> {
        if asked.is_empty() {
            return Some(from);
        }
        let mut left = Left::of(&self.free, asked)?;
        let reserved = self.reserved(own);
        // What a reservation keeps for its jobs does not wait for the planned starts of others.
        let planned = if own == 0 { &self.planned[..] } else { &[] };
        let spans = planned.iter().chain(&reserved).filter(|(_, until, _)| *until > from);
        let spans =
            spans.flat_map(|(begin, until, licenses)| [((*begin).max(from), -1, licenses), (*until, 1, licenses)]);
        let ends = self.running.values().map(|job| (expected(job.end(), self.now), 1, &job.licenses));
        let mut changes: Vec<(Time, i128, &Licenses)> = ends.chain(spans).collect();
        changes.sort_by_key(|(at, ..)| *at);
        let (mut changes, mut at, mut begin) = (changes.into_iter().peekable(), from, None);
        loop {
            while let Some((_, sign, licenses)) = changes.next_if(|(time, ..)| *time <= at) {
                left.change(sign, licenses);
            }
            begin = left.is_enough().then(|| begin.unwrap_or(at));
            let Some((next, ..)) = changes.peek() else { return begin };
            if begin.is_some_and(|begin: Time| begin.saturating_add(length) <= *next) {
                return begin;
            }
            at = *next;
        }
    }

    /// What is missing for a job that starts now. Of planned starts, only those count that have begun.
    pub(super) fn missing(&self, asked: &Licenses, own: u32, length: u32) -> Licenses {
        let reserved = self.reserved(own);
        let reserved =
            reserved.iter().filter(|(from, until, _)| *from < self.now.saturating_add(length) && *until > self.now);
        let kept = self.planned.iter().filter(|(from, ..)| own == 0 && *from <= self.now).chain(reserved);
        let missing = |(name, count): (&String, &u64)| {
            let needed = kept
                .clone()
                .filter_map(|(.., licenses)| licenses.get(name))
                .fold(*count, |sum, it| sum.saturating_add(*it));
            let missing = needed.saturating_sub(self.free.0.get(name).copied().unwrap_or(0));
            (*count != 0 && missing != 0).then(|| (name.clone(), missing))
        };
        asked.iter().filter_map(missing).collect()
    }

    /// The jobs with licenses, by sluid.
    pub(super) fn holders(&self) -> impl Iterator<Item = &Running> {
        self.running.values().map(|job| &**job)
    }

    /// From, until, and licenses that reservations keep for their jobs and that these do not have yet.
    fn reserved(&self, own: u32) -> Vec<(Time, Time, Licenses)> {
        let others = self.reservations.iter().filter(|it| !it.licenses.is_empty() && it.row.id != own);
        let kept = |it: &Arc<Reservation>| {
            let span = Span::outer(it, u64::from(self.now) * 1_000);
            let mut used = Licenses::new();
            for job in self.running.values().filter(|job| job.reservation == it.row.id) {
                job.licenses.iter().for_each(|(name, count)| *used.entry(name.clone()).or_default() += count);
            }
            (span.from, span.until, unused(it, &used))
        };
        others.map(kept).collect()
    }
}

/// What a job leaves of each license that it asks for. Negative: so many are missing.
struct Left<'a>(BTreeMap<&'a str, i128>);

impl<'a> Left<'a> {
    /// `None`: there is no such license.
    fn of(free: &FreeLicenses, asked: &'a Licenses) -> Option<Self> {
        let mut left = BTreeMap::new();
        for (name, count) in asked {
            let free = *free.0.get(name)?;
            if *count != 0 {
                left.insert(name.as_str(), i128::from(free) - i128::from(*count));
            }
        }
        Some(Self(left))
    }

    fn change(&mut self, sign: i128, licenses: &Licenses) {
        for (name, count) in licenses {
            if let Some(left) = self.0.get_mut(name.as_str()) {
                *left += sign * i128::from(*count);
            }
        }
    }

    fn is_enough(&self) -> bool {
        self.0.values().all(|left| *left >= 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sched::testing::licenses;

    #[test]
    fn licenses_come_back_and_planned_starts_take_them() {
        let mut pool = LicensePool { now: 100, free: FreeLicenses(licenses("a:1")), ..LicensePool::default() };
        let job = Running { sluid: 1, end_ms: 200_000, licenses: licenses("a:2"), ..Running::default() };
        pool.put_running(1, Some(&Arc::new(job)));
        let earliest = |pool: &LicensePool, text, length| pool.earliest(&licenses(text), 0, 100, length);
        assert_eq!((earliest(&pool, "a:1", 500), earliest(&pool, "a:3", 500)), (Some(100), Some(200)));
        assert_eq!(earliest(&pool, "a:4", 1), None);
        pool.plan(200, 300, &licenses("a:2"));
        assert_eq!((earliest(&pool, "a:1", 100), earliest(&pool, "a:2", 1)), (Some(100), Some(300)));
        // 1 is free until 200, then 3, of which the planned start takes 2. So 1 is always free.
        assert_eq!((earliest(&pool, "a:1", 500), earliest(&pool, "a:2", 500)), (Some(100), Some(300)));
    }
}
