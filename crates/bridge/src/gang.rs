//! The pods of a Kubernetes Job get one external job, so they start together.

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::Job;

use crate::pod::Pod;

/// Groups pods by their Job. Any other pod is alone. The oldest group is first.
pub fn gangs<'a>(pods: impl Iterator<Item = &'a Pod>) -> Vec<Vec<&'a Pod>> {
    let mut by_owner: BTreeMap<_, Vec<&Pod>> = BTreeMap::new();
    pods.for_each(|pod| by_owner.entry(key(pod)).or_default().push(pod));
    let mut gangs = Vec::from_iter(by_owner.into_values());
    gangs.sort_by_key(|gang| gang[0].metadata.creation_timestamp.clone());
    gangs
}

/// How many pods the controller of `job` has yet to create. `member` is one of its pods.
pub fn missing<'a>(job: &Job, member: &Pod, all: impl Iterator<Item = &'a Pod>) -> usize {
    let present = all.filter(|pod| key(pod) == key(member) && pod.is_active() && !pod.is_gated()).count();
    usize::try_from(wanted(job)).unwrap_or(0).saturating_sub(present)
}

/// Pods of one gang have the same.
pub fn key(pod: &Pod) -> (&str, &str) {
    (&pod.namespace, pod.owning_job().map_or(&pod.uid, |owner| &owner.uid))
}

fn wanted(job: &Job) -> i32 {
    let (spec, status) = (job.spec.clone().unwrap_or_default(), job.status.clone().unwrap_or_default());
    let (parallelism, succeeded) = (spec.parallelism.unwrap_or(1), status.succeeded.unwrap_or(0));
    let given_up: i32 = status.failed_indexes.unwrap_or_default().split(',').filter_map(length).sum();
    match spec.completions {
        Some(completions) => parallelism.min(completions - succeeded - given_up),
        // A work queue gets no new pods after its first success.
        None if succeeded > 0 => 0,
        None => parallelism,
    }
}

/// The number of indexes in `3` or `5-7`.
fn length(range: &str) -> Option<i32> {
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    Some(last.parse::<i32>().ok()? - first.parse::<i32>().ok()? + 1)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_gang_waits_only_for_pods_that_will_come() {
        let size = |completions: Option<u32>, status| {
            let spec = json!({ "parallelism": 4, "completions": completions });
            wanted(&from_value(json!({ "spec": spec, "status": status })).unwrap())
        };
        assert_eq!([size(None, json!({})), size(Some(9), json!({})), size(Some(2), json!({}))], [4, 4, 2]);
        assert_eq!(size(Some(9), json!({ "succeeded": 4, "failedIndexes": "1,3-5" })), 1);
        assert_eq!(size(None, json!({ "succeeded": 1 })), 0);
    }
}
