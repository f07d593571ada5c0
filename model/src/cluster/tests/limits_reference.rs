//! Limits against a naive reference, which keeps no sums: for each start it counts all runs again.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AddQos, LimitKind as Kind, NameChanges, QosSettings};
use proptest::prelude::*;
use proptest::sample::{select, subsequence};

use super::accounting::{change, texts, users};
use super::limits::{ENFORCED, job, limit, set_limit, set_qos, site_with, with_qos};
use crate::accounting::NO_LIMIT;
use crate::cluster::testing::*;

type Name = &'static str;

/// Each with the unit of its random values. The first [`OF_ASSOCIATIONS`] exist for associations too.
const LIMITS: &[(Kind, Name, u64)] = &[
    (Kind::GrpJobs, "", 1),
    (Kind::GrpWall, "", 8),
    (Kind::GrpTres, "cpu", 2),
    (Kind::GrpTres, "node", 1),
    (Kind::GrpTresMins, "cpu", 20),
    (Kind::GrpTresRunMins, "cpu", 20),
    (Kind::MaxJobs, "", 1),
    (Kind::MaxWallPerJob, "", 5),
    (Kind::MaxTresPerJob, "cpu", 1),
    (Kind::MaxTresPerNode, "cpu", 1),
    (Kind::MaxTresMinsPerJob, "cpu", 10),
    (Kind::MaxJobsPerAccount, "", 1),
    (Kind::MaxTresPerUser, "cpu", 2),
    (Kind::MaxTresPerAccount, "node", 1),
    (Kind::MaxTresRunMinsPerUser, "cpu", 20),
    (Kind::MinTresPerJob, "cpu", 1),
];
const OF_ASSOCIATIONS: usize = 11;
/// The QOS of the partition is the last one.
const QOS: &[Name] = &["normal", "fast", "part"];
/// The time limit of all jobs.
const MINUTES: u64 = 10;

#[derive(Clone, Debug)]
struct Run {
    user: Name,
    account: Name,
    qos: Name,
    node: u32,
    cpus: u64,
}

#[derive(Clone, Debug)]
enum Step {
    /// Who, which of [`LIMITS`], and so many units.
    Limit(Name, usize, Option<u64>),
    /// Flags, `UsageFactor` and `LimitFactor` of the QOS `fast`.
    Fast(Vec<Name>, u64, u64),
    Start(Run),
    /// A minute passes, and the oldest job ends.
    End,
}

#[derive(Default)]
struct Reference {
    limits: BTreeMap<(Name, usize), u64>,
    flags: Vec<Name>,
    factors: Option<(u64, u64)>,
    /// With the minutes that they have run, their sluid and their cores.
    running: Vec<(Run, u64, u64, u8)>,
    /// With their minutes, and what they were charged.
    ended: Vec<(Run, u64, u64)>,
}

impl Reference {
    /// `UsageFactor` and `LimitFactor`.
    fn factors(&self, run: &Run) -> (u64, u64) {
        self.factors.filter(|_| run.qos == "fast").unwrap_or((1, 1))
    }

    fn has(&self, run: &Run, flag: Name) -> bool {
        run.qos == "fast" && self.flags.contains(&flag)
    }

    fn allows(&self, new: &Run, at: usize) -> bool {
        let (kind, set) = (LIMITS[at].0, |who: Name| Some((who, *self.limits.get(&(who, at))?)));
        let order = if self.has(new, "OverPartQOS") { [new.qos, "part"] } else { ["part", new.qos] };
        if let Some((qos, most)) = order.into_iter().find_map(set) {
            let is_alike = |it: &Run| match kind {
                Kind::MaxJobs | Kind::MaxTresPerUser | Kind::MaxTresRunMinsPerUser => it.user == new.user,
                Kind::MaxJobsPerAccount | Kind::MaxTresPerAccount => it.account == new.account,
                _ => true,
            };
            let amount = self.amount(new, at, |it| (qos == "part" || it.qos == qos) && is_alike(it));
            return if kind == Kind::MinTresPerJob { amount >= most } else { amount <= most };
        }
        let is_group = format!("{kind:?}").starts_with("Grp");
        let factor = if matches!(kind, Kind::GrpTres | Kind::MaxTresPerJob) { self.factors(new).1 } else { 1 };
        let levels = [new.user, new.account, "physics"].into_iter().filter_map(set);
        levels.take(if is_group { 3 } else { 1 }).all(|(who, most)| {
            let counts = |it: &Run| match who {
                "physics" if is_group => true,
                "lattice" if is_group => it.account == who,
                _ => (it.user, it.account) == (new.user, new.account),
            };
            self.amount(new, at, counts) <= most * factor
        })
    }

    /// What the limit measures, with the new job.
    fn amount(&self, new: &Run, at: usize, counts: impl Fn(&Run) -> bool) -> u64 {
        let running = || self.running.iter().filter(|it| counts(&it.0));
        let ended = || self.ended.iter().filter(|it| counts(&it.0));
        let all = || running().map(|it| &it.0).chain([new]);
        let minutes = MINUTES * if self.has(new, "UsageFactorSafe") { self.factors(new).0 } else { 1 };
        let left: u64 = running().map(|(it, ran, ..)| it.cpus * (MINUTES - ran) * self.factors(it).0).sum();
        match LIMITS[at] {
            (_, "node", _) => all().map(|it| it.node).collect::<BTreeSet<_>>().len() as u64,
            (Kind::GrpTres | Kind::MaxTresPerUser, ..) => all().map(|it| it.cpus).sum(),
            (Kind::GrpWall, ..) => ended().map(|it| it.1).sum::<u64>() + minutes,
            (Kind::GrpTresMins, ..) => {
                let whole: u64 = running().map(|(it, ..)| it.cpus * MINUTES * self.factors(it).0).sum();
                ended().map(|it| it.2).sum::<u64>() + whole + new.cpus * minutes
            }
            (Kind::GrpTresRunMins | Kind::MaxTresRunMinsPerUser, ..) => left + new.cpus * minutes,
            (Kind::MaxWallPerJob, ..) => minutes,
            (Kind::MaxTresMinsPerJob, ..) => new.cpus * minutes,
            (_, "cpu", _) => new.cpus,
            _ => all().count() as u64,
        }
    }

    fn start(&mut self, scene: &mut Scene, run: Run) {
        let taken = self.running.iter().filter(|it| it.0.node == run.node).fold(0, |all, it| all | it.3);
        let first: u8 = (1 << run.cpus) - 1;
        let Some(cores) = [first, first << 2].into_iter().find(|cores| cores & taken == 0) else { return };
        let mut spec = with_qos(job(run.user, 1), run.qos);
        spec.policy.account = run.account.into();
        let sluid = scene.submit(spec);
        let placed = scene.place(sluid, &[(run.node, cores)]);
        assert_eq!(placed.is_ok(), (0..LIMITS.len()).all(|at| self.allows(&run, at)), "{run:?}: {placed:?}");
        if placed.is_ok() {
            scene.held(sluid, run.node);
            self.running.push((run, 0, sluid, cores));
        }
    }

    fn take(&mut self, scene: &mut Scene, step: Step) {
        match step {
            Step::Limit(who, at, units) => {
                let ((kind, tres, unit), is_qos) = (LIMITS[at], QOS.contains(&who));
                let value = units.map_or(NO_LIMIT, |units| units * unit);
                if self.limits.get(&(who, at)).unwrap_or(&NO_LIMIT) == &value || !is_qos && at >= OF_ASSOCIATIONS {
                    return;
                }
                self.limits.insert((who, at), value);
                self.limits.retain(|_, value| *value != NO_LIMIT);
                match is_qos {
                    true => set_qos(scene, who, QosSettings { limits: limit(kind, tres, value), ..Default::default() }),
                    false => set_limit(scene, who, kind, tres, value),
                }
            }
            Step::Fast(names, usage, limit) => {
                let flags = Some(NameChanges { replace: true, add: texts(&names.join(" ")), remove: Vec::new() });
                let (usage_factor, limit_factor) = (Some(usage * 1_000_000), Some(limit * 1_000_000));
                set_qos(scene, "fast", QosSettings { flags, usage_factor, limit_factor, ..Default::default() });
                (self.flags, self.factors) = (names, Some((usage, limit)));
            }
            Step::Start(run) => self.start(scene, run),
            Step::End if self.running.is_empty() => {}
            Step::End => {
                scene.later(60_000);
                self.running.iter_mut().for_each(|it| it.1 += 1);
                let (run, ran, sluid, _) = self.running.remove(0);
                scene.exit(sluid, run.node, BATCH, 0);
                scene.released(sluid, run.node);
                self.ended.push((run.clone(), ran, ran * run.cpus * self.factors(&run).0));
            }
        }
    }
}

/// Only a few kinds of limits in one case, so that levels compete for them and one limit does not hide all others.
fn step(kinds: Vec<usize>) -> impl Strategy<Value = Step> {
    let (users, accounts): (&[Name], &[Name]) = (&["alice", "bob"], &["lattice", "physics"]);
    let limit = (select([QOS, users, accounts].concat()), select(kinds), prop::option::weighted(0.8, 0..5_u64));
    let run = (select(users), select(accounts), select(&QOS[..2]), 0..4_u32, 1..3_u64);
    let fast = (subsequence(vec!["OverPartQOS", "UsageFactorSafe"], 0..=2), 0..3_u64, 1..3_u64);
    prop_oneof![
        2 => limit.prop_map(|(who, at, units)| Step::Limit(who, at, units)),
        1 => fast.prop_map(|(flags, usage, limit)| Step::Fast(flags, usage, limit)),
        6 => run.prop_map(|(user, account, qos, node, cpus)| Step::Start(Run { user, account, qos, node, cpus })),
        2 => Just(Step::End),
    ]
}

proptest! {
    #[test]
    fn a_job_starts_exactly_if_the_reference_allows_it(
        steps in prop::collection::vec(0..LIMITS.len(), 1..3).prop_flat_map(|it| prop::collection::vec(step(it), 1..60))
    ) {
        let mut scene = site_with(&format!("{ENFORCED}{}", CONF.replace("Default=YES", "Default=YES QOS=part")));
        let part = Change::AddQos(AddQos { names: texts("part"), ..AddQos::default() });
        change(&mut scene, 0, [part, users("alice bob", "physics")]).unwrap();
        scene.checks = false;
        let mut reference = Reference::default();
        steps.into_iter().for_each(|step| reference.take(&mut scene, step));
        prop_assert_eq!(scene.cluster.check(), vec![]);
    }
}
