//! One comparison of jobs and pods. It may stop anywhere: the next one does what is missing.

use std::collections::BTreeMap;
use std::fmt::Display;

use anyhow::{Result, ensure};
use muster_dialect::hostlist;
use tokio::sync::OnceCell;

use crate::action::{self, Action};
use crate::kubernetes::Kubernetes;
use crate::muster::{ExternalJob, JobRecord, Muster};
use crate::nodes::Nodes;
use crate::options::Options;
use crate::pod::Pod;

/// The reason in the condition of a pod that got no job.
pub const REFUSED: &str = "Refused";

/// That of a pod that has a job, or gets one at once.
const QUEUED: &str = "Queued";

pub struct Round<'a> {
    pub options: &'a Options,
    pub muster: &'a Muster,
    pub kubernetes: &'a Kubernetes,
    pub pods: BTreeMap<String, Pod>,
    /// Read only if a pod waits.
    nodes: OnceCell<Nodes>,
}

pub async fn run(options: &Options, muster: &Muster, kubernetes: &Kubernetes) -> Result<()> {
    // In this order, a pod that a job names is either in the list or gone.
    let jobs = muster.jobs(&kubernetes.identity).await?;
    let named: Vec<&String> = jobs.iter().flat_map(|(_, record)| &record.pod_uids).collect();
    let round = Round { options, muster, kubernetes, pods: kubernetes.pods(&named).await?, nodes: OnceCell::new() };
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
        match action::next(job, record, pods) {
            Action::None => Ok(()),
            Action::Wait => self.wait(job, record, pods).await,
            Action::Bind => self.bind(job, record, pods).await,
            Action::Cancel => {
                self.withdraw(job, record, pods, QUEUED, "its pods were deleted, or have started without it").await
            }
            Action::DeletePods => {
                self.end_pods(job, record, pods).await;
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
        let placed =
            record.pod_uids.iter().zip(job.places()).filter_map(|(uid, name)| Some((self.pods.get(uid)?, name)));
        let mut targets: Vec<(&Pod, &str)> = Vec::new();
        for (pod, name) in placed.filter(|(pod, _)| !pod.is_bound() && pod.is_active()) {
            let Some(node) = nodes.target(name, pod, record) else {
                return self.withdraw(job, record, pods, QUEUED, &format!("{name} cannot take its pods")).await;
            };
            targets.push((pod, node));
            let there = self.pods.values().filter(|it| it.spec.node_name.as_deref() == Some(node) && !it.is_over());
            let all: Vec<&Pod> =
                there.chain(targets.iter().filter(|(_, to)| *to == node).map(|(pod, _)| *pod)).collect();
            if let Some(resource) = nodes.lack(name, &all) {
                return self.withdraw(job, record, pods, REFUSED, &format!("{name} has too little {resource}")).await;
            }
        }
        self.label(job, pods).await?;
        for (pod, node) in &targets {
            match self.kubernetes.bind(pod, node, true).await {
                Err(kube::Error::Api(status)) if matches!(status.code, 400 | 403 | 422) => {
                    return self.withdraw(job, record, pods, REFUSED, &status.message).await;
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

    /// Cancels the job. Its pods that are not bound leave it first, so they stay, and get a new job.
    async fn withdraw(
        &self,
        job: &ExternalJob,
        record: &JobRecord,
        pods: &[&Pod],
        reason: &str,
        why: &str,
    ) -> Result<()> {
        eprintln!("cancelling job {}: {why}", job.job_id);
        let mut record = JobRecord { is_withdrawn: true, ..record.clone() };
        for pod in pods.iter().filter(|pod| !pod.is_bound() && pod.is_active()) {
            // This fails if the pod was bound meanwhile.
            self.kubernetes.explain(pod, reason, &format!("job {} was cancelled: {why}", job.job_id)).await?;
            record.pod_uids.retain(|uid| *uid != pod.uid);
        }
        self.muster.store(job, &record).await?;
        self.muster.cancel(job).await
    }

    /// After a disruption, a Job of Kubernetes creates its pods again. After `scancel` or a time limit it must not.
    async fn end_pods(&self, job: &ExternalJob, record: &JobRecord, pods: &[&Pod]) {
        let is_disrupted = action::is_disrupted(job, record);
        if let Some(pod) = pods.iter().find(|pod| pod.is_active() && !is_disrupted)
            && let Err(error) = self.kubernetes.stop_workload_of(pod).await
        {
            report(format!("stopping the Job of {pod}"), &error);
        }
        self.delete(pods, &format!("job {} is {}", job.job_id, job.state.join("+")), is_disrupted).await;
    }

    /// A pod that cannot be deleted does not keep the others alive.
    pub async fn delete(&self, pods: &[&Pod], why: &str, is_disrupted: bool) {
        for pod in pods.iter().filter(|pod| pod.is_active()) {
            match self.kubernetes.delete(pod, is_disrupted.then_some(why)).await {
                Ok(()) => eprintln!("deleting {pod}: {why}"),
                Err(error) => report(pod, &error),
            }
        }
    }

    async fn label(&self, job: &ExternalJob, pods: &[&Pod]) -> Result<()> {
        for pod in pods.iter().filter(|pod| !pod.has_job_label()) {
            self.kubernetes.label(pod, Some(job.job_id)).await?;
        }
        Ok(())
    }

    pub async fn explain_wait(&self, pods: &[&Pod], message: &str) -> Result<()> {
        for pod in pods {
            if pod.scheduling_condition().and_then(|it| it.message.as_deref()) != Some(message) {
                self.kubernetes.explain(pod, QUEUED, message).await?;
            }
        }
        Ok(())
    }

    /// Fails while a watch is broken, so no pod is submitted or bound by old facts. Jobs can still end meanwhile.
    pub async fn nodes(&self) -> Result<&Nodes> {
        ensure!(self.kubernetes.is_current(), "waiting for the watches of pods and nodes to resume");
        let read =
            async || Ok(Nodes::new(self.muster.nodes().await?, self.kubernetes.nodes(), self.kubernetes.other_pods()));
        self.nodes.get_or_try_init(read).await
    }
}
