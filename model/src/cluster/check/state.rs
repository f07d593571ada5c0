//! The invariants across tables. Checked after each command in tests and in the simulation.

use std::collections::BTreeMap;

use muster_dialect::state::JobState;
use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::{Attempt, HoldKind, JobKind, NodePhase, StepRecord, StepState};
use thiserror::Error;

use crate::cluster::lifecycle::blobs::references;
use crate::cluster::tables::blobs::BlobKey;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending, is_over, is_suspended, node_is_over};
use crate::cluster::tables::node::Node;
use crate::cluster::tables::step_edit;
use crate::resources::BitSet;

/// A broken invariant. It is always a bug in Muster, never a user's mistake.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Violation {
    /// P4: a device or license is allocated twice, or more jobs run on a core than `OverSubscribe` allows.
    #[error("oversubscribed: {0}")]
    Oversubscribed(String),
    /// P3: an attempt began before the older one was over, or a part of an attempt is live again after it was over.
    #[error("two attempts: {0}")]
    TwoAttempts(String),
    /// The state of a record contradicts its attempt.
    #[error("state of job {sluid}: {why}")]
    JobState {
        /// Which.
        sluid: u64,
        /// The contradiction.
        why: String,
    },
    /// An index or other derived data does not match the rows.
    #[error("derived: {0}")]
    Derived(String),
    /// An id was used that was never assigned, or was assigned twice.
    #[error("id: {0}")]
    Id(String),
    /// The reference count of a blob is wrong.
    #[error("references of a blob: {0}")]
    References(String),
    /// A fence operation contradicts its node, the storm guard or another call.
    #[error("fence: {0}")]
    Fence(String),
    /// A job may have a process on a node that power saving has switched off.
    #[error("asleep: {0}")]
    Asleep(String),
    /// The digest is not the sum over all rows.
    #[error("digest")]
    Digest,
}

impl Cluster {
    /// All violations; empty: none.
    pub fn check(&self) -> Vec<Violation> {
        let mut found = Vec::new();
        self.check_resources(&mut found);
        self.check_licenses(&mut found);
        self.jobs.iter().for_each(|job| check_job(job, &mut found));
        found.extend(self.derived_differences().into_iter().map(Violation::Derived));
        self.check_ids(&mut found);
        self.check_sleep(&mut found);
        self.check_references(&mut found);
        self.check_fences(&mut found);
        self.check_het_jobs(&mut found);
        found.extend((self.digest_anew() != self.digest()).then_some(Violation::Digest));
        found
    }

    /// Checks that need the state before a command and after it (P3).
    pub fn check_since(&self, before: &Cluster) -> Vec<Violation> {
        let mut found = Vec::new();
        for job in self.jobs.iter() {
            let Some(was) = before.jobs.get(job.sluid()).and_then(|was| was.newest_attempt()) else { continue };
            let Some(is) = job.newest_attempt() else { continue };
            // An attempt without nodes only keeps the number of a run that a restore has lost.
            if is.number > was.number && !is_over(was) && !is.nodes.is_empty() {
                found.push(Violation::TwoAttempts(format!(
                    "{} of job {} beside {}",
                    is.number,
                    job.sluid(),
                    was.number
                )));
            }
            if is.number < was.number {
                found.push(Violation::Id(format!("attempt {} of job {} again", is.number, job.sluid())));
            }
            if is.number == was.number {
                // A job that shrinks changes the order of its nodes.
                let is: BTreeMap<_, _> = is.nodes.iter().map(|part| (part.node, part)).collect();
                let parts = was.nodes.iter().filter_map(|was| Some((was, *is.get(&was.node)?)));
                for (was, is) in parts.filter(|(was, is)| node_is_over(was) && !node_is_over(is)) {
                    found.push(Violation::TwoAttempts(format!(
                        "job {} on {} from {:?}",
                        job.sluid(),
                        is.node,
                        was.phase()
                    )));
                }
            }
        }
        self.check_fences_since(before, &mut found);
        if self.meta.next_sluid < before.meta.next_sluid || self.meta.next_epoch < before.meta.next_epoch {
            found.push(Violation::Id("a floor went down".to_owned()));
        }
        if self.now_ms() < before.now_ms() && self.time_corrections() == before.time_corrections() {
            found.push(Violation::Derived("time went back".to_owned()));
        }
        found
    }

    fn check_resources(&self, found: &mut Vec<Violation>) {
        for node in self.nodes.iter() {
            self.check_cores(node, found);
            // By device: the name under which jobs have it.
            let mut taken: BTreeMap<(&str, u32), &str> = BTreeMap::new();
            for gres in node.allocations.values().flat_map(|share| &share.gres) {
                let (name, is_part) = (gres.name.as_str(), is_part_of_gpu(&gres.name));
                let is_twice = |index| {
                    taken
                        .insert((if is_part { GPU } else { name }, index), name)
                        .is_some_and(|it| !is_part || it != name)
                };
                if BitSet::from_bytes(&gres.indices).iter().any(is_twice) {
                    found.push(Violation::Oversubscribed(format!("{name} of {}", node.name())));
                }
            }
        }
    }

    /// Jobs run on the same core only if all of them agreed to that, and no more of one partition than it allowed.
    fn check_cores(&self, node: &Node, found: &mut Vec<Violation>) {
        let mut running: BTreeMap<u32, Vec<(&Job, &Attempt)>> = BTreeMap::new();
        for (sluid, share) in &node.allocations {
            let Some(job) = self.placed(*sluid).filter(|(_, attempt)| !is_suspended(attempt)) else { continue };
            BitSet::from_bytes(&share.cores).iter().for_each(|core| running.entry(core).or_default().push(job));
        }
        for (core, jobs) in running.into_iter().filter(|(_, jobs)| jobs.len() > 1) {
            let agree = jobs.iter().all(|(_, it)| it.core_mates > 0 && !it.takes_turns);
            let is_overfull = |partition: &str| {
                let own = Vec::from_iter(jobs.iter().filter(|(job, _)| job.row.last_partition == partition));
                own.iter().all(|(_, it)| own.len() > it.core_mates as usize + 1)
            };
            if !agree || jobs.iter().any(|(job, _)| is_overfull(&job.row.last_partition)) {
                let sluids: Vec<u64> = jobs.iter().map(|(job, _)| job.sluid()).collect();
                found.push(Violation::Oversubscribed(format!("core {core} of {} by jobs {sluids:?}", node.name())));
            }
        }
    }

    /// Resources on a sleeping node are released without proof, so no attempt may have begun there (P3).
    fn check_sleep(&self, found: &mut Vec<Violation>) {
        for node in self.nodes.iter().filter(|node| !node.is_awake()) {
            let has_begun = |sluid: &&u64| self.placed(**sluid).is_some_and(|(_, attempt)| attempt.start_ms != 0);
            let begun = node.allocations.keys().filter(has_begun);
            found.extend(begun.map(|sluid| Violation::Asleep(format!("job {sluid} on {}", node.name()))));
        }
    }

    fn check_licenses(&self, found: &mut Vec<Violation>) {
        let Some(settings) = self.settings() else { return };
        // The count of a server's license may be lowered at any time.
        for (name, used) in self.jobs.licenses_used().iter().filter(|(name, _)| !name.contains('@')) {
            // A new configuration may have fewer licenses than are in use. Then no more are allocated.
            let total = settings.licenses.get(name).copied().unwrap_or(0);
            if *used > total && self.meta.config_version == 1 {
                found.push(Violation::Oversubscribed(format!("license {name}: {used} of {total}")));
            }
        }
    }

    fn check_ids(&self, found: &mut Vec<Violation>) {
        if self.jobs.iter().next_back().is_some_and(|job| job.sluid() >= self.meta.next_sluid) {
            found.push(Violation::Id("uid above the floor".to_owned()));
        }
        if let Some(job) = self.jobs.iter().find(|job| !job.has_sound_purged_tasks()) {
            found.push(Violation::Id(format!("the purged tasks of job {}", job.row.job_id)));
        }
        if self.jobs.job_id_count() != self.jobs.len() {
            found.push(Violation::Id("two records bear one job id".to_owned()));
        }
        if self.nodes.iter().any(|node| node.row.epoch >= self.meta.next_epoch && node.row.epoch != 0) {
            found.push(Violation::Id("epoch above the floor".to_owned()));
        }
        if self.nodes.iter().any(|node| node.index() >= self.meta.next_node) {
            found.push(Violation::Id("node index above the floor".to_owned()));
        }
    }

    fn check_references(&self, found: &mut Vec<Violation>) {
        let mut counts: BTreeMap<Option<BlobKey>, u64> = BTreeMap::new();
        let live = self.steps().filter(|(_, step)| !step.has_ended()).map(|(_, step)| step.made());
        let of_steps = live.flat_map(|made| made.spec.iter().flat_map(step_edit::references).map(|it| (made.user, it)));
        let of_jobs = self.jobs.iter().flat_map(|job| references(job.spec()).map(|it| (job.spec().identity.uid, it)));
        for (owner, reference) in of_jobs.chain(of_steps) {
            *counts.entry(BlobKey::new(owner, &reference.hash)).or_default() += 1;
        }
        for (key, row) in self.blobs.iter() {
            if counts.remove(&Some(*key)).unwrap_or(0) != row.references {
                found.push(Violation::References(format!("{key:?}")));
            }
        }
        found.extend(counts.keys().map(|key| Violation::References(format!("missing: {key:?}"))));
    }
}

fn check_job(job: &Job, found: &mut Vec<Violation>) {
    let sluid = job.sluid();
    let mut wrong = |why: &str| found.push(Violation::JobState { sluid, why: why.to_owned() });
    let state = job.state();
    let attempt = job.newest_attempt();
    if job.row.attempts.len() > 1 {
        wrong("more than the newest attempt is kept");
    }
    match (state, job.live_attempt()) {
        (JobState::Running | JobState::Suspended, None) => wrong("runs without an attempt"),
        (JobState::Running | JobState::Suspended, Some(live)) if is_ending(live) => wrong("runs, and is ending"),
        (JobState::Pending, Some(live)) if !is_ending(live) => wrong("pending with an attempt that is not ending"),
        (JobState::Pending, Some(_)) if !job.row.requeue_pending => wrong("pending without a requeue"),
        (finished, Some(live)) if finished.is_finished() && !is_ending(live) => wrong("ended, and its attempt is not"),
        _ => {}
    }
    if state.is_finished() && job.row.end_ms == 0 {
        wrong("ended without a time");
    }
    if job.row.requeue_pending && (state != JobState::Pending || job.live_attempt().is_none()) {
        wrong("a requeue that waits for nothing");
    }
    if job.row.hold() != HoldKind::None && job.row.priority != 0 && state == JobState::Pending {
        wrong("held with a priority");
    }
    if job.is_startable() && job.row.run_values.is_some() {
        wrong("waits with the values of an earlier run");
    }
    if job.is_array() && job.row.pending_tasks.is_empty() {
        wrong("an array without tasks");
    }
    if let Some(attempt) = attempt {
        let waits = is_suspended(attempt) && !is_ending(attempt);
        if waits != (state == JobState::Suspended) || waits != (attempt.suspended_since_ms != 0) {
            wrong("its state and its attempt disagree about a suspension");
        }
        let started = attempt.nodes.iter().any(|part| part.phase() == NodePhase::Running);
        if started && attempt.start_ms == 0 {
            wrong("a node runs before all hold");
        }
        let allocations = attempt.allocation.as_ref().map_or(0, |allocation| allocation.nodes.len());
        if allocations + attempt.returned.len() != attempt.nodes.len() {
            wrong("nodes without shares");
        }
        if is_ending(attempt) && attempt.end_ms == 0 {
            wrong("a cause without an end");
        }
        if is_over(attempt) && job.step_records().iter().any(|step| !has_ended(step)) {
            wrong("a step lives on after its attempt");
        }
        if attempt.start_ms == 0 && job.steps().all().any(|step| step.id() != muster_dialect::step::StepId::BATCH.0) {
            wrong("a step before the attempt runs");
        }
    }
    if job.steps.is_some() && attempt.is_none_or(|attempt| !job.owns_steps_of(attempt.number)) {
        wrong("steps of a run before");
    }
    // A job that was cancelled while it waited may have dropped its script.
    let holds_script = job.kind() != JobKind::Batch || job.spec().script.is_some() || state.is_finished();
    if !holds_script {
        wrong("a batch job without a script");
    }
}

fn has_ended(step: &StepRecord) -> bool {
    step.progress.as_ref().is_some_and(|progress| progress.state() == StepState::Ended)
}
