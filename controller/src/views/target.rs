//! Which records a job target means: `12`, `12+1`, `12_3`, `12_[3-5]`, or a sluid.

use std::sync::Arc;

use muster_model::cluster::{Cluster, Job};
use muster_model::resources::array;
use muster_proto::durable::{JobRow, JobTarget};

use crate::request::Visibility;

/// Whether `target` means this record. A number means a job or a whole array; with tasks it means only their records.
///
/// The target is normalized ([`crate::request::normalize`]): its tasks are in `tasks`.
pub(crate) fn means(target: &JobTarget, row: &JobRow) -> bool {
    if target.sluid != 0 {
        return target.sluid == row.sluid;
    }
    if target.het_offset.is_some() || (row.het_job_id != 0 && row.het_job_id == target.job_id) {
        return row.het_job_id != 0
            && row.het_job_id == target.job_id
            && target.tasks.is_empty()
            && target.het_offset.is_none_or(|offset| offset == row.het_offset);
    }
    if target.tasks.is_empty() {
        return row.job_id == target.job_id || row.array_job_id == target.job_id;
    }
    row.array_job_id == target.job_id && has_task_of(target, row)
}

/// Whether the record is of one of the target's tasks, or has one of them pending.
fn has_task_of(target: &JobTarget, row: &JobRow) -> bool {
    match row.array_task {
        Some(own) => array::names(&target.tasks, own),
        None => target
            .tasks
            .iter()
            .any(|range| !array::intersect(std::slice::from_ref(range), &row.pending_tasks).is_empty()),
    }
}

/// The records of targets that mean only a few, and the targets that mean records of an array. Targets that `visibility` hides are
/// left out.
pub(super) fn split<'a>(
    cluster: &Cluster,
    visibility: &Visibility,
    targets: &'a [JobTarget],
) -> (Vec<Arc<Job>>, Vec<&'a JobTarget>) {
    let (mut single, mut arrays) = (Vec::new(), Vec::new());
    for target in targets {
        let array = cluster.jobs.of_array(target.job_id).next().filter(|_| target.sluid == 0);
        let job = match target.sluid {
            0 if array.is_some() || !target.tasks.is_empty() => None,
            0 => cluster.jobs.by_job_id(target.job_id, None),
            sluid => cluster.jobs.get(sluid),
        };
        let components = job.into_iter().flat_map(|job| cluster.jobs.components(job));
        single.extend(components.filter(|job| means(target, &job.row) && visibility.shows(job)).cloned());
        // All records of an array have the same owner.
        if array.is_some_and(|job| visibility.shows(job)) {
            arrays.push(target);
        }
    }
    (single, arrays)
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::TaskRange;

    use super::*;

    #[test]
    fn a_target_means_a_job_an_array_or_some_of_its_tasks() {
        let whole = JobTarget { job_id: 12, ..JobTarget::default() };
        let tasks =
            JobTarget { job_id: 12, tasks: vec![TaskRange { first: 3, last: 5, step: 1 }], ..JobTarget::default() };
        let record =
            |job_id, array_task| JobRow { sluid: 7, job_id, array_job_id: 12, array_task, ..JobRow::default() };
        let (third, sixth) = (record(15, Some(3)), record(18, Some(6)));
        assert_eq!([means(&whole, &third), means(&whole, &sixth)], [true, true]);
        assert_eq!([means(&tasks, &third), means(&tasks, &sixth)], [true, false]);
        let pending = |first| JobRow { pending_tasks: vec![TaskRange { first, last: 9, step: 1 }], ..record(12, None) };
        assert_eq!([means(&tasks, &pending(5)), means(&tasks, &pending(6))], [true, false]);
        assert!(means(&JobTarget { sluid: 7, ..JobTarget::default() }, &third));
        assert!(!means(&whole, &JobRow { job_id: 13, ..JobRow::default() }));
    }
}
