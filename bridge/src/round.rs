//! One comparison of jobs and pods. It may stop anywhere: the next one does what is missing.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use anyhow::Result;
use k8s_openapi::jiff::Timestamp;
use muster_dialect::hostlist;
use serde_json::json;
use tokio::sync::OnceCell;

use crate::action::{self, Action};
use crate::description::{Description, describe};
use crate::gang;
use crate::kubernetes::Kubernetes;
use crate::muster::{ExternalJob, JobRecord, Muster, Refused};
use crate::nodes::Nodes;
use crate::options::Options;
use crate::pod::Pod;

/// The reason in the condition of a pod that got no job.
const REFUSED: &str = "Refused";
/// Such a pod is tried again after this time: the limits and nodes of the cluster change.
const RETRY_S: u64 = 30;

struct Round<'a> {
    options: &'a Options,
    muster: &'a Muster,
    kubernetes: &'a Kubernetes,
    pods: BTreeMap<String, Pod>,
    /// Read only if a pod waits.
    nodes: OnceCell<Nodes>,
}

pub async fn run(options: &Options, muster: &Muster, kubernetes: &Kubernetes) -> Result<()> {
    // In this order, a pod that a job names is either in the list or gone.
    let jobs = muster.jobs(&kubernetes.identity).await?;
    let round = Round { options, muster, kubernetes, pods: kubernetes.pods().await?, nodes: OnceCell::new() };
    let mut unclaimed: BTreeMap<&String, &Pod> = round.pods.iter().collect();
    for (job, record) in &jobs {
        // A second job for the same pods finds none, and is cancelled.
        let pods: Vec<&Pod> = record.pod_uids.iter().filter_map(|uid| unclaimed.remove(uid)).collect();
        if let Err(why) = round.advance(job, record, &pods).await {
            report(format!("job {}", job.job_id), &why);
        }
    }
    unclaimed.retain(|_, pod| pod.is_active());
    if unclaimed.is_empty() { Ok(()) } else { round.on_unclaimed(unclaimed).await }
}

/// The text of an error of the API server would have its message three times.
pub fn report(subject: impl Display, error: &anyhow::Error) {
    match error.downcast_ref() {
        Some(kube::Error::Api(status)) => eprintln!("error: {subject}: {}", status.message),
        _ => eprintln!("error: {subject}: {error:#}"),
    }
}

impl Round<'_> {
    async fn advance(&self, job: &ExternalJob, record: &JobRecord, pods: &[&Pod]) -> Result<()> {
        match action::next(job, pods, record.pod_uids.len()) {
            Action::None => Ok(()),
            Action::Wait => self.wait(job, record, pods).await,
            Action::Bind => self.bind(job, record, pods).await,
            Action::Cancel => self.cancel(job, "its pods were deleted, or have started without it").await,
            Action::DeletePods => {
                self.delete(pods, &format!("job {} is {}", job.job_id, job.state.join("+"))).await;
                Ok(())
            }
            Action::Release(exit_code) => {
                eprintln!("releasing job {}", job.job_id);
                self.muster.release(job, exit_code).await
            }
        }
    }

    async fn wait(&self, job: &ExternalJob, record: &JobRecord, pods: &[&Pod]) -> Result<()> {
        let (mut present, wanted) = (hostlist::parse(&job.excluded_nodes)?, self.nodes().await?.excluded(pods, record));
        present.sort();
        if present != wanted {
            self.muster.exclude(job, &hostlist::fold_sorted(&wanted)).await?;
        }
        self.explain_wait(pods, &format!("job {} is pending: {}", job.job_id, job.reason)).await?;
        self.label(job, pods).await
    }

    /// A binding cannot be undone, so all of them are tried before the first is made.
    async fn bind(&self, job: &ExternalJob, record: &JobRecord, pods: &[&Pod]) -> Result<()> {
        let nodes = self.nodes().await?;
        let mut places = job.nodes.iter().flat_map(|node| std::iter::repeat_n(&node.name, node.tasks));
        let unbound = pods.iter().map(|pod| (pod, places.next())).filter(|(pod, _)| !pod.is_bound());
        let targets: Option<Vec<_>> =
            unbound.map(|(pod, name)| Some((pod, nodes.target(name?, pod, record)?))).collect();
        let Some(targets) = targets else { return self.cancel(job, "its nodes cannot take its pods").await };
        self.label(job, pods).await?;
        for (pod, node) in &targets {
            match self.kubernetes.bind(pod, node, true).await {
                Err(kube::Error::Api(status)) if matches!(status.code, 400 | 403 | 422) => {
                    return self.cancel(job, &status.message).await;
                }
                result => result?,
            }
        }
        for (pod, node) in targets {
            eprintln!("binding {pod} of job {} to {node}", job.job_id);
            self.kubernetes.bind(pod, node, false).await?;
        }
        Ok(())
    }

    async fn on_unclaimed(&self, mut pods: BTreeMap<&String, &Pod>) -> Result<()> {
        // Another bridge may have submitted a job between the two lists.
        let jobs = self.muster.jobs(&self.kubernetes.identity).await?;
        for uid in jobs.iter().flat_map(|(_, record)| &record.pod_uids) {
            pods.remove(uid);
        }
        let (orphans, new): (Vec<&Pod>, Vec<&Pod>) = pods.into_values().partition(|pod| pod.has_job_label());
        self.delete(&orphans, "its job has left the queue").await;
        let gangs = gang::gangs(new.into_iter().filter(|pod| !pod.is_bound() && !pod.is_gated()));
        for gang in gangs.iter().filter(|gang| !was_just_refused(gang[0])) {
            if let Err(why) = self.enqueue(gang).await {
                report(gang[0], &why);
            }
        }
        Ok(())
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
        let record = JobRecord { bridge: self.kubernetes.identity.clone(), pod_uids, shares_gpu_nodes };
        job["admin_comment"] = serde_json::to_string(&record)?.into();
        job["excluded_nodes"] = json!([hostlist::fold_sorted(&self.nodes().await?.excluded(gang, &record))]);
        // A refusal changes the pod's version, so the next try does not get the stored answer.
        let content = (job.to_string(), &gang[0].metadata.resource_version);
        let job_id = self.muster.submit(job, BuildHasherDefault::<DefaultHasher>::new().hash_one(content)).await?;
        eprintln!("submitted job {job_id} for {}, pods: {}", gang[0], gang.len());
        Ok(())
    }

    async fn cancel(&self, job: &ExternalJob, why: &str) -> Result<()> {
        eprintln!("cancelling job {}: {why}", job.job_id);
        self.muster.cancel(job).await
    }

    /// A pod that cannot be deleted does not keep the others alive.
    async fn delete(&self, pods: &[&Pod], why: &str) {
        for pod in pods.iter().filter(|pod| pod.is_active()) {
            match self.kubernetes.delete(pod).await {
                Ok(()) => eprintln!("deleting {pod}: {why}"),
                Err(error) => report(pod, &error),
            }
        }
    }

    async fn label(&self, job: &ExternalJob, pods: &[&Pod]) -> Result<()> {
        for pod in pods.iter().filter(|pod| !pod.has_job_label()) {
            self.kubernetes.label(pod, job.job_id).await?;
        }
        Ok(())
    }

    async fn explain_wait(&self, pods: &[&Pod], message: &str) -> Result<()> {
        for pod in pods {
            if pod.scheduling_condition().and_then(|it| it.message.as_deref()) != Some(message) {
                self.kubernetes.explain(pod, "Queued", message).await?;
            }
        }
        Ok(())
    }

    async fn nodes(&self) -> Result<&Nodes> {
        let read = async || Ok(Nodes::new(self.muster.nodes().await?, self.kubernetes.nodes().await?));
        self.nodes.get_or_try_init(read).await
    }
}

fn was_just_refused(pod: &Pod) -> bool {
    let refusal = pod.scheduling_condition().filter(|it| it.reason.as_deref() == Some(REFUSED));
    let time = refusal.and_then(|it| it.last_probe_time.as_ref());
    time.is_some_and(|time| time.0.as_second().abs_diff(Timestamp::now().as_second()) < RETRY_S)
}
