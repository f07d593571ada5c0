//! The open dependencies of a job, as `scontrol` shows them.

use muster_dialect::dependency::{DependencyList, Kind, Target, Tasks, Term};
use muster_model::cluster::Job;
use muster_proto::durable::DependencyTerm;
use muster_proto::durable::dependency_term::Kind as Stored;

use crate::context::ReplicaContext;

/// "afterok:12(unfulfilled)"; empty: nothing.
pub(super) fn text(job: &Job) -> String {
    let Some(dependency) = &job.spec().dependency else { return String::new() };
    DependencyList { terms: dependency.terms.iter().map(term).collect(), any: dependency.any }.print_with_state()
}

/// The same without those that are met by now. `None`: the record tells all.
pub(super) fn open_text(member: &ReplicaContext, job: &Job) -> Option<String> {
    let dependency = job.spec().dependency.as_ref().filter(|_| job.is_startable())?;
    if matches!(&dependency.terms[..], [only] if !only.failed) {
        return None;
    }
    let terms = member.local.read(|cluster| cluster.open_terms(job));
    (!terms.is_empty())
        .then(|| DependencyList { terms: terms.iter().map(term).collect(), any: dependency.any }.print_with_state())
}

fn term(stored: &DependencyTerm) -> Term {
    let whole = if stored.array { Tasks::All } else { Tasks::Job };
    let tasks = stored.array_task.map_or(whole, Tasks::One);
    Term {
        kind: kind(stored.kind()),
        target: (stored.kind() != Stored::Singleton).then_some(Target { job: stored.job_id, tasks }),
        delay_minutes: stored.delay_minutes,
        failed: stored.failed,
    }
}

fn kind(stored: Stored) -> Kind {
    match stored {
        Stored::After => Kind::After,
        Stored::AfterAny => Kind::AfterAny,
        Stored::AfterOk => Kind::AfterOk,
        Stored::AfterNotOk => Kind::AfterNotOk,
        Stored::AfterCorr => Kind::AfterCorr,
        Stored::Singleton => Kind::Singleton,
        Stored::AfterBurstBuffer => Kind::AfterBurstBuffer,
    }
}
