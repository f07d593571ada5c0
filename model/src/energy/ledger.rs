//! The running totals of a node, its jobs and their steps.

use std::collections::BTreeMap;

use muster_proto::durable::{AttemptEnergy, Energy, EnergyAccount, EnergyLedger, EnergyReading, MeterState};

use super::meter::{Interval, Sample, advance};
use super::shares::{Shares, part_and_whole};
use crate::agent::{AttemptKey, StepKey};

/// Jobs in one reading of a node's energy. Further ones are charged later, at the latest when they end.
const JOBS_IN_READING_MAX: usize = 500;
const MICROJOULES_IN_JOULE: u64 = 1_000_000;

/// It has the last value of each counter beside the totals. So a daemon that continues from any stored copy counts
/// each joule once.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ledger(pub EnergyLedger);

impl Ledger {
    /// Whether any meter has given a sample.
    pub fn has_meters(&self) -> bool {
        !self.0.meters.is_empty()
    }

    /// Whether it has meters, or accounts from a time when it had some.
    pub fn is_in_use(&self) -> bool {
        self.has_meters() || !self.0.accounts.is_empty()
    }

    /// Names the boot and the kinds of meters. After a change, each meter counts from its next sample.
    pub fn set_origin(&mut self, origin: String) {
        if self.0.origin != origin {
            self.0.origin = origin;
            self.0.meters.clear();
            self.mark_estimates();
        }
    }

    /// Counts the energy since the previous samples, for those who had their shares in that time.
    pub fn add(&mut self, samples: &[Sample], now_ms: u64) {
        let last_ms = self.0.meters.values().map(|it| it.read_ms).max().filter(|_| !samples.is_empty());
        self.0.measured_ms += now_ms.saturating_sub(last_ms.unwrap_or(now_ms));
        self.0.meters.values_mut().for_each(|it| it.is_missing = true);
        for sample in samples {
            let first = MeterState { read_ms: now_ms, ..MeterState::default() };
            let state = self.0.meters.entry(sample.meter.clone()).or_insert(first);
            state.is_missing = false;
            let interval = advance(state, sample.value, now_ms);
            self.0.microjoules = self.0.microjoules.saturating_add(interval.microjoules);
            self.divide(&interval, sample.gpus.as_deref(), now_ms);
        }
        if self.is_meter_missing() {
            self.mark_estimates();
        }
    }

    fn divide(&mut self, interval: &Interval, gpus: Option<&[u32]>, now_ms: u64) {
        let weights = |account: &EnergyAccount| account.share.as_ref().map(|share| part_and_whole(share, gpus));
        let of_jobs = self.0.accounts.iter().filter(|it| it.step.is_none()).filter_map(weights);
        let taken: u64 = of_jobs.map(|(part, _)| part).sum();
        for account in &mut self.0.accounts {
            let Some((part, whole)) = weights(account).filter(|(part, _)| *part != 0) else { continue };
            // Jobs that share cores or a GPU have more together than there is.
            let whole = whole.max(taken);
            let in_its_time =
                portion(interval.microjoules, now_ms.saturating_sub(account.since_ms), interval.length_ms);
            account.microjoules = account.microjoules.saturating_add(portion(in_its_time, part, whole));
            account.is_estimate |= interval.is_estimate || part < whole;
            account.is_metered = true;
        }
    }

    fn is_meter_missing(&self) -> bool {
        self.0.meters.values().any(|it| it.is_missing)
    }

    /// Notes that the meters have missed some time of all who have a share now.
    pub fn mark_estimates(&mut self) {
        self.0.accounts.iter_mut().for_each(|it| it.is_estimate |= it.share.is_some());
    }

    /// Whether the energy is divided by these shares already. If not, samples are due before [`Self::set_shares`].
    pub fn has_shares(&self, shares: &Shares) -> bool {
        if !self.has_meters() {
            return true;
        }
        let known = self.0.accounts.iter().filter_map(|it| Some((key(it), it.share.as_ref()?)));
        known.eq(shares.iter().filter_map(|(key, share)| Some((*key, share.as_ref()?))))
    }

    /// Divides by `shares` from now on, and forgets the accounts that they do not name.
    pub fn set_shares(&mut self, shares: Shares, now_ms: u64) {
        let mut known: BTreeMap<_, _> = self.0.accounts.drain(..).map(|it| (key(&it), it)).collect();
        let is_estimate = self.is_meter_missing();
        for (key @ (AttemptKey { sluid, attempt }, step), share) in shares {
            let new =
                share.is_some().then(|| EnergyAccount { sluid, attempt, step, is_estimate, ..Default::default() });
            let Some(account) = known.remove(&key).or(new) else { continue };
            let since_ms = if account.share == share { account.since_ms } else { now_ms };
            self.0.accounts.push(EnergyAccount { share, since_ms, ..account });
        }
    }

    /// Forgets the accounts that `shares` do not name.
    pub fn forget_others(&mut self, shares: &Shares) {
        self.0.accounts.retain(|it| shares.contains_key(&key(it)));
    }

    /// What a step has used up to the last samples.
    pub fn of_step(&self, step: StepKey) -> Option<Energy> {
        self.0.accounts.iter().find(|it| key(it) == (step.attempt, Some(step.step))).map(last_energy)
    }

    /// The totals of the node, with those of all attempts, or of one that has ended. `None`: nothing is measured.
    pub fn reading(&self, only: Option<AttemptKey>) -> Option<EnergyReading> {
        let EnergyLedger { id, microjoules, measured_ms, meters, accounts, .. } = &self.0;
        let jobs = accounts.iter().filter(|it| it.step.is_none());
        let settled_uj = jobs.clone().map(|it| it.microjoules).fold(*microjoules, u64::saturating_sub);
        let listed = jobs.filter(|it| only.is_none_or(|only| key(it).0 == only)).take(JOBS_IN_READING_MAX);
        let energy = if only.is_some() { last_energy } else { energy_so_far };
        let listed = listed.map(|it| AttemptEnergy { sluid: it.sluid, attempt: it.attempt, energy: Some(energy(it)) });
        let milliwatts = meters.values().filter(|it| !it.is_missing).map(|it| it.milliwatts);
        self.is_in_use().then(|| EnergyReading {
            ledger: *id,
            joules: microjoules / MICROJOULES_IN_JOULE,
            settled_joules: settled_uj / MICROJOULES_IN_JOULE,
            watts: watts(milliwatts.fold(0, u64::saturating_add)),
            average_watts: watts(microjoules.checked_div(*measured_ms).unwrap_or(0)),
            attempts: listed.collect(),
        })
    }
}

fn key(account: &EnergyAccount) -> (AttemptKey, Option<u32>) {
    (AttemptKey { sluid: account.sluid, attempt: account.attempt }, account.step)
}

fn energy_so_far(account: &EnergyAccount) -> Energy {
    Energy { joules: account.microjoules / MICROJOULES_IN_JOULE, is_estimate: account.is_estimate }
}

/// Counters that have stood still under a job have measured nothing. Only the end shows that, and the cluster never takes
/// the mark of an estimate back.
fn last_energy(account: &EnergyAccount) -> Energy {
    let has_stood_still = account.is_metered && account.microjoules == 0;
    Energy { is_estimate: account.is_estimate || has_stood_still, ..energy_so_far(account) }
}

fn watts(milliwatts: u64) -> u32 {
    u32::try_from(milliwatts.saturating_add(500) / 1_000).unwrap_or(u32::MAX)
}

/// Rounded down, and at most all of `amount`.
fn portion(amount: u64, part: u64, whole: u64) -> u64 {
    if part >= whole { amount } else { (u128::from(amount) * u128::from(part) / u128::from(whole)) as u64 }
}
