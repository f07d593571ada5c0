//! The API server. Each change names the UID of its pod, so it never hits a later pod of that name.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{self as core, Namespace, Node};
use k8s_openapi::jiff::Timestamp;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams, Preconditions};
use kube::{Api, Client, Config, ResourceExt};
use serde_json::{Value as Json, json};

use crate::pod::{JOB_ID_LABEL, Pod, SCHEDULED};

const NODE_ANNOTATION: &str = "slinky.slurm.net/slurm-node";
/// Longer than the API server works on a request by default.
const SILENCE_MAX: Duration = Duration::from_secs(70);

pub struct Kubernetes {
    client: Client,
    scheduler_name: String,
    /// The scheduler name, and the UID of `kube-system`, which lasts as long as its cluster.
    pub identity: String,
}

impl Kubernetes {
    pub async fn connect(scheduler_name: &str) -> Result<Self> {
        let mut config = Config::infer().await?;
        config.read_timeout = Some(SILENCE_MAX);
        let client = Client::try_from(config)?;
        let system = Api::<Namespace>::all(client.clone()).get("kube-system").await?;
        let identity = format!("{scheduler_name}@{}", system.uid().context("kube-system has no UID")?);
        Ok(Self { client, scheduler_name: scheduler_name.to_owned(), identity })
    }

    /// By UID. A list without a resource version shows the newest state.
    pub async fn pods(&self) -> Result<BTreeMap<String, Pod>> {
        let own = ListParams::default().fields(&format!("spec.schedulerName={}", self.scheduler_name));
        let pods = Api::<core::Pod>::all(self.client.clone()).list(&own).await?;
        Ok(pods.into_iter().map(Pod::from).map(|pod| (pod.uid.clone(), pod)).collect())
    }

    pub async fn nodes(&self) -> Result<Vec<Node>> {
        Ok(Api::all(self.client.clone()).list(&ListParams::default()).await?.items)
    }

    pub async fn namespace_of(&self, pod: &Pod) -> Result<Namespace> {
        Ok(Api::all(self.client.clone()).get(&pod.namespace).await?)
    }

    /// `None`: no Job has created the pod.
    pub async fn job_of(&self, pod: &Pod) -> Result<Option<Job>> {
        let Some(owner) = pod.owning_job() else { return Ok(None) };
        Ok(Some(Api::namespaced(self.client.clone(), &pod.namespace).get(&owner.name).await?))
    }

    pub async fn label(&self, pod: &Pod, job_id: u32) -> Result<()> {
        let patch = json!({ "metadata": { "uid": pod.uid, "labels": { JOB_ID_LABEL: job_id.to_string() } } });
        self.api_of(pod).patch(&pod.name, &PatchParams::default(), &Patch::Merge(patch)).await?;
        Ok(())
    }

    /// Tells the user why the pod is not bound. It fails if the pod has changed since it was read.
    pub async fn explain(&self, pod: &Pod, reason: &str, message: &str) -> Result<()> {
        let condition = json!({
            "type": SCHEDULED, "status": "False", "reason": reason, "message": message,
            "lastProbeTime": Timestamp::now().to_string(),
        });
        let metadata = json!({ "uid": pod.uid, "resourceVersion": pod.metadata.resource_version });
        let patch = Patch::Strategic(json!({ "metadata": metadata, "status": { "conditions": [condition] } }));
        self.api_of(pod).patch_status(&pod.name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    pub async fn bind(&self, pod: &Pod, node: &str, dry_run: bool) -> kube::Result<()> {
        let binding = json!({
            "apiVersion": "v1", "kind": "Binding", "target": { "kind": "Node", "name": node },
            "metadata": { "name": pod.name, "uid": pod.uid, "annotations": { NODE_ANNOTATION: node } },
        });
        let parameters = PostParams { dry_run, ..PostParams::default() };
        self.api_of(pod).create_subresource::<_, Json>("binding", &pod.name, &parameters, &binding).await.map(drop)
    }

    /// The pod stays in the list until its kubelet has ended it.
    pub async fn delete(&self, pod: &Pod) -> Result<()> {
        let same_pod = Preconditions { uid: Some(pod.uid.clone()), resource_version: None };
        let mut parameters = DeleteParams::default().preconditions(same_pod);
        // With a grace period of 0, the API server would not wait for the kubelet.
        parameters.grace_period_seconds = (pod.spec.termination_grace_period_seconds == Some(0)).then_some(1);
        self.api_of(pod).delete(&pod.name, &parameters).await?;
        Ok(())
    }

    fn api_of(&self, pod: &Pod) -> Api<core::Pod> {
        Api::namespaced(self.client.clone(), &pod.namespace)
    }
}
