//! The part of a round for pods without a job: they get one, or the place of a pod that has failed.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use anyhow::Result;
use k8s_openapi::jiff::Timestamp;
use muster_dialect::hostlist;
use serde_json::json;

use crate::description::{Description, describe};
use crate::gang;
use crate::muster::{ExternalJob, JobRecord, Refused};
use crate::pod::Pod;
use crate::round::{REFUSED, Round, report};

/// A refused pod is tried again after this time: the limits and nodes of the cluster change.
const RETRY_S: u64 = 30;

impl Round<'_> {
    pub async fn on_unclaimed(&self, mut pods: BTreeMap<&String, &Pod>) -> Result<()> {
        // Another bridge may have submitted a job between the two lists.
        let jobs = self.muster.jobs(&self.kubernetes.identity).await?;
        for uid in jobs.iter().flat_map(|(_, record)| &record.pod_uids) {
            pods.remove(uid);
        }
        let (labelled, mut new): (Vec<&Pod>, Vec<&Pod>) = pods.into_values().partition(|pod| pod.has_job_label());
        let withdrawn = jobs.iter().filter(|(_, record)| record.is_withdrawn).map(|(job, _)| job.job_id.to_string());
        let withdrawn: Vec<String> = withdrawn.collect();
        let was_let_go = |pod: &&Pod| !pod.is_bound() && pod.job_label().is_some_and(|id| withdrawn.contains(id));
        let (let_go, orphans): (Vec<&Pod>, Vec<&Pod>) = labelled.into_iter().partition(was_let_go);
        self.delete(&orphans, "its job has left the queue", false).await;
        for pod in &let_go {
            self.kubernetes.label(pod, None).await?;
        }
        // The pods of a gang get their new job together, in the next round.
        new.retain(|pod| {
            !pod.is_bound() && !pod.is_gated() && !let_go.iter().any(|it| gang::key(it) == gang::key(pod))
        });
        for (job, record) in jobs.iter().filter(|(job, record)| job.state == ["RUNNING"] && !record.is_withdrawn) {
            self.fill_places(job, record, &mut new).await?;
        }
        let gangs = gang::gangs(new.into_iter());
        for gang in gangs.iter().filter(|gang| !was_just_refused(gang[0])) {
            if let Err(why) = self.enqueue(gang).await {
                report(gang[0], &why);
            }
        }
        Ok(())
    }

    /// The other ranks of a Job may wait for the one that has failed, on all nodes that it could have. So a replacement
    /// gets its place in their job. Those that get or await a place are taken out of `new`.
    async fn fill_places(&self, job: &ExternalJob, record: &JobRecord, new: &mut Vec<&Pod>) -> Result<()> {
        let mut members = record.pod_uids.iter().filter_map(|uid| self.pods.get(uid));
        let Some(survivor) = members.find(|pod| pod.is_active() && pod.is_bound()) else { return Ok(()) };
        let mut changed = JobRecord { has_replacements: true, ..record.clone() };
        for (uid, name) in changed.pod_uids.iter_mut().zip(job.places()) {
            let old = self.pods.get(uid);
            let Some(at) = new.iter().position(|pod| gang::key(pod) == gang::key(survivor)) else { break };
            let has_left = old.is_none_or(|pod| !pod.is_active() && pod.exit_code() != Some(0));
            if has_left && self.nodes().await?.target(name, new[at], record).is_some() {
                let pod = new.remove(at);
                if old.is_none_or(Pod::is_over) {
                    eprintln!("{pod} takes a place of job {} on {name}", job.job_id);
                    uid.clone_from(&pod.uid);
                }
            }
        }
        if changed.pod_uids == record.pod_uids { Ok(()) } else { self.muster.store(job, &changed).await }
    }

    /// Why the kubelet could never start these pods.
    async fn obstacle(&self, gang: &[&Pod]) -> Result<Option<String>> {
        for pod in gang {
            if let Some(claim) = self.kubernetes.unbound_claim(pod).await? {
                return Ok(Some(format!("the claim {claim} has no volume, and WaitForFirstConsumer is not supported")));
            }
        }
        Ok(self.nodes().await?.lack_everywhere(gang[0]).map(|resource| format!("no node has enough {resource}")))
    }

    async fn enqueue(&self, gang: &[&Pod]) -> Result<()> {
        let owner = self.kubernetes.job_of(gang[0]).await?;
        if owner.as_ref().is_some_and(|job| gang::missing(job, gang[0], self.pods.values()) > 0) {
            return self.explain_wait(gang, "its Job has not created all pods").await;
        }
        let workload = owner.as_ref().map_or(&gang[0].metadata, |job| &job.metadata);
        let namespace = self.kubernetes.namespace_of(gang[0]).await?;
        let why = match describe(gang, workload, &namespace.metadata, self.options) {
            Err(why) => format!("{why:#}"),
            Ok(_) if let Some(why) = self.obstacle(gang).await? => why,
            Ok(description) => match self.submit(gang, description).await {
                Ok(()) => return Ok(()),
                Err(why) => why.downcast::<Refused>()?.0,
            },
        };
        for pod in gang {
            self.kubernetes.explain(pod, REFUSED, &why).await?;
        }
        Ok(())
    }

    async fn submit(&self, gang: &[&Pod], Description { mut job, shares_gpu_nodes }: Description) -> Result<()> {
        let pod_uids = gang.iter().map(|pod| pod.uid.clone()).collect();
        let record =
            JobRecord { bridge: self.kubernetes.identity.clone(), pod_uids, shares_gpu_nodes, ..JobRecord::default() };
        job["admin_comment"] = serde_json::to_string(&record)?.into();
        job["excluded_nodes"] = json!([hostlist::fold_sorted(&self.nodes().await?.excluded(gang, &record))]);
        // A refusal changes the pod's version, so the next try does not get the stored answer.
        let content = (job.to_string(), &gang[0].metadata.resource_version);
        let job_id = self.muster.submit(job, BuildHasherDefault::<DefaultHasher>::new().hash_one(content)).await?;
        eprintln!("submitted job {job_id} for {}, pods: {}", gang[0], gang.len());
        Ok(())
    }
}

fn was_just_refused(pod: &Pod) -> bool {
    let refusal = pod.scheduling_condition().filter(|it| it.reason.as_deref() == Some(REFUSED));
    let time = refusal.and_then(|it| it.last_probe_time.as_ref());
    time.is_some_and(|time| time.0.as_second().abs_diff(Timestamp::now().as_second()) < RETRY_S)
}
