//! Keeps the owners of a pod from creating it again after `scancel` or a time limit.
//!
//! A Job is made to fail. A suspended one would stay unfinished, and a CronJob could then skip all later runs.
//! A JobSet resumes or restarts its Jobs, so it is suspended itself.

use anyhow::Result;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::{Api, Client, ResourceExt};
use serde_json::{Value as Json, json};

use crate::round::report;

/// The groups and kinds that stand for one run and have `spec.suspend`. Each can own the one before it. Any other
/// owner may also stand for later runs, and is left alone. `rbac.yaml` names them too.
const SUSPENDABLE: [(&str, &str); 2] = [("jobset.x-k8s.io", "JobSet"), ("trainer.kubeflow.org", "TrainJob")];

pub struct Workload<'a> {
    pub client: &'a Client,
    pub namespace: &'a str,
    pub job: &'a OwnerReference,
}

impl Workload<'_> {
    pub async fn stop(&self) -> Result<()> {
        match self.suspend_topmost_owner().await {
            Ok(true) => return Ok(()),
            Ok(false) => {}
            Err(error) => report(format!("suspending the owner of Job {}/{}", self.namespace, self.job.name), &error),
        }
        // The deadline counts from the start of the Job, and has to be positive.
        self.patch(self.job, json!({ "activeDeadlineSeconds": 1 })).await
    }

    /// Returns whether the Job has an owner that can be suspended.
    async fn suspend_topmost_owner(&self) -> Result<bool> {
        let mut topmost = self.job.clone();
        for (group, kind) in SUSPENDABLE {
            let object = self.api_of(&topmost).get(&topmost.name).await?;
            // A later object with the same name belongs to another run.
            if object.metadata.uid.as_ref() != Some(&topmost.uid) {
                break;
            }
            let is_next = |owner: &&OwnerReference| owner.kind == kind && kind_of(owner).group == group;
            let Some(owner) = object.owner_references().iter().find(is_next) else { break };
            topmost = owner.clone();
        }
        if topmost == *self.job {
            return Ok(false);
        }
        self.patch(&topmost, json!({ "suspend": true })).await?;
        Ok(true)
    }

    async fn patch(&self, object: &OwnerReference, spec: Json) -> Result<()> {
        let patch = Patch::Merge(json!({ "metadata": { "uid": object.uid }, "spec": spec }));
        self.api_of(object).patch(&object.name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    fn api_of(&self, object: &OwnerReference) -> Api<DynamicObject> {
        Api::namespaced_with(self.client.clone(), self.namespace, &ApiResource::from_gvk(&kind_of(object)))
    }
}

fn kind_of(object: &OwnerReference) -> GroupVersionKind {
    let (group, version) = object.api_version.split_once('/').unwrap_or_default();
    GroupVersionKind::gvk(group, version, &object.kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake_api::FakeApi;

    const JOB: &str = "/apis/batch/v1/namespaces/n/jobs/a";
    const JOB_SET: &str = "/apis/jobset.x-k8s.io/v1/namespaces/n/jobsets/a";
    const TRAIN_JOB: &str = "/apis/trainer.kubeflow.org/v1/namespaces/n/trainjobs/a";

    /// Each object has its kind as its UID.
    fn reference(group: &str, kind: &str) -> Json {
        json!({ "apiVersion": format!("{group}/v1"), "kind": kind, "name": "a", "uid": kind })
    }

    fn object(uid: &str, owners: &[(&str, &str)]) -> Option<Json> {
        let owners = Vec::from_iter(owners.iter().map(|(group, kind)| reference(group, kind)));
        Some(json!({ "metadata": { "uid": uid, "ownerReferences": owners } }))
    }

    /// Answers the reads of the Job and the JobSet, or forbids them with `None`. Returns the only patch.
    async fn patch_after(reads: Vec<Option<Json>>, patched: &str) -> Json {
        let (client, mut api) = FakeApi::start();
        let job = serde_json::from_value(reference("batch", "Job")).unwrap();
        let workload = Workload { client: &client, namespace: "n", job: &job };
        let serve = async move {
            for (read, path) in reads.into_iter().zip([JOB, JOB_SET]) {
                let call = api.expect(&format!("GET {path}")).await;
                match read {
                    Some(object) => call.answer(object),
                    None => call.refuse(403),
                }
            }
            let call = api.expect(&format!("PATCH {patched}")).await;
            let patch = call.body.clone();
            call.answer(&patch);
            patch
        };
        let (stopped, patch) = tokio::join!(workload.stop(), serve);
        stopped.unwrap();
        patch
    }

    #[tokio::test(start_paused = true)]
    async fn a_job_fails_unless_its_own_job_set_can_be_suspended() {
        let failure = json!({ "metadata": { "uid": "Job" }, "spec": { "activeDeadlineSeconds": 1 } });
        for reads in [
            vec![object("Job", &[])],
            vec![object("Job", &[("batch", "CronJob")])],
            vec![object("a later Job", &SUSPENDABLE[..1])],
            vec![object("Job", &SUSPENDABLE[..1]), None],
        ] {
            assert_eq!(patch_after(reads, JOB).await, failure);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_topmost_owner_of_a_run_is_suspended() {
        for (owners, path, uid) in [(&[][..], JOB_SET, "JobSet"), (&SUSPENDABLE[1..], TRAIN_JOB, "TrainJob")] {
            let reads = vec![object("Job", &SUSPENDABLE[..1]), object("JobSet", owners)];
            let suspension = json!({ "metadata": { "uid": uid }, "spec": { "suspend": true } });
            assert_eq!(patch_after(reads, path).await, suspension);
        }
    }
}
