//! The advice for a job's next run. Only a controller knows the nodes and limits that it has to fit.

use muster_fields::own::{JobRecords, advise};
use muster_fields::records::Job;
use muster_proto::durable::JobSpec;
use muster_proto::wire::{Advice, JobInfo, ListHistory};

use crate::context::ReplicaContext;

/// A larger array gets no advice, because all its records would be in memory at once.
const ADVISED_RECORDS_MAX: usize = 20_000;

/// The advice, and the sluid of the job whose record carries it: the one that `muster why` explains.
pub(super) fn advice(
    member: &ReplicaContext,
    request: &ListHistory,
    rows: impl ExactSizeIterator<Item = JobInfo>,
) -> Option<(u64, Vec<Advice>)> {
    let [target] = &request.targets[..] else { return None };
    if !request.with_advice || rows.len() > ADVISED_RECORDS_MAX {
        return None;
    }
    let records = JobRecords::of(target, Job::all(rows.collect(), member.now_ms(), ""))?;
    let try_request = |spec: JobSpec| member.local.read(|cluster| cluster.try_request(spec));
    let carrier = records.first_bad_end().unwrap_or(records.first());
    Some((carrier.row.sluid, advise(records.members(), &try_request)))
}
