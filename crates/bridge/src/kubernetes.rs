//! The API server. Each change names the UID of its pod, so it never hits a later pod of that name.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{self as core, Namespace, Node, PersistentVolumeClaim};
use k8s_openapi::jiff::Timestamp;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams, Preconditions};
use kube::{Api, Client, Config, ResourceExt};
use serde_json::{Value as Json, json};

use crate::mirror::Mirror;
use crate::pod::{JOB_ID_LABEL, Pod, SCHEDULED};
use crate::workload::Workload;

const NODE_ANNOTATION: &str = "slinky.slurm.net/slurm-node";
/// Longer than the API server works on a request by default.
const SILENCE_MAX: Duration = Duration::from_secs(70);

/// Pods in one answer of a list.
const PAGE_PODS: u32 = 500;

pub struct Kubernetes {
    client: Client,
    /// Selects the pods of this scheduler.
    own_fields: String,
    own_pods: Mirror<core::Pod>,
    /// Those of other schedulers that hold resources of a node.
    other_pods: Mirror<core::Pod>,
    nodes: Mirror<Node>,
    /// UIDs that jobs name, and that are gone if `own_pods` lacks them.
    settled: RefCell<BTreeSet<String>>,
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
        let own_fields = format!("spec.schedulerName={scheduler_name}");
        let others = format!(
            "spec.schedulerName!={scheduler_name},spec.nodeName!=,status.phase!=Succeeded,status.phase!=Failed"
        );
        Ok(Self {
            own_pods: Mirror::start(&client, &own_fields).await?,
            other_pods: Mirror::start(&client, &others).await?,
            nodes: Mirror::start(&client, "").await?,
            settled: RefCell::default(),
            client,
            own_fields,
            identity,
        })
    }

    /// By UID. A pod in `named` that the result lacks is gone: the watch has had it, or a list from a quorum lacks it.
    pub async fn pods(&self, named: &[&String]) -> Result<BTreeMap<String, Pod>> {
        let watched = by_uid(self.own_pods.state().into_iter().map(Arc::unwrap_or_clone));
        let before = self.settled.borrow().clone();
        let is_settled = |uid: &String| watched.contains_key(uid) || before.contains(uid);
        let listed = if named.iter().copied().all(is_settled) { None } else { Some(self.list_pods().await?) };
        let is_gone = |uid: &String| listed.as_ref().is_some_and(|pods| !pods.contains_key(uid));
        self.settled.replace(named.iter().copied().filter(|uid| is_settled(uid) || is_gone(uid)).cloned().collect());
        Ok(listed.unwrap_or(watched))
    }

    async fn list_pods(&self) -> Result<BTreeMap<String, Pod>> {
        let (mut parameters, mut pods) = (ListParams::default().fields(&self.own_fields).limit(PAGE_PODS), Vec::new());
        loop {
            let page = Api::<core::Pod>::all(self.client.clone()).list(&parameters).await?;
            pods.extend(page.items);
            parameters.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
            if parameters.continue_token.is_none() {
                return Ok(by_uid(pods.into_iter()));
            }
        }
    }

    /// Whether the copies of pods and nodes follow the API server now.
    pub fn is_current(&self) -> bool {
        self.own_pods.is_current() && self.other_pods.is_current() && self.nodes.is_current()
    }

    pub fn other_pods(&self) -> Vec<Pod> {
        self.other_pods.state().into_iter().map(|pod| Arc::unwrap_or_clone(pod).into()).collect()
    }

    pub fn nodes(&self) -> Vec<Arc<Node>> {
        self.nodes.state()
    }

    /// The first claim of the pod that has no volume yet. Without the right to read claims, all count as bound.
    pub async fn unbound_claim(&self, pod: &Pod) -> Result<Option<String>> {
        let claims = Api::<PersistentVolumeClaim>::namespaced(self.client.clone(), &pod.namespace);
        for name in pod.claims() {
            match claims.get_opt(&name).await {
                Err(kube::Error::Api(status)) if status.code == 403 => {}
                Ok(Some(claim)) if claim.spec.as_ref().is_some_and(|spec| spec.volume_name.is_some()) => {}
                found => return Ok(found.map(|_| Some(name))?),
            }
        }
        Ok(None)
    }

    /// Keeps the pod's Job from creating it again.
    pub async fn stop_workload_of(&self, pod: &Pod) -> Result<()> {
        let Some(job) = pod.owning_job() else { return Ok(()) };
        Workload { client: &self.client, namespace: &pod.namespace, job }.stop().await
    }

    pub async fn namespace_of(&self, pod: &Pod) -> Result<Namespace> {
        Ok(Api::all(self.client.clone()).get(&pod.namespace).await?)
    }

    /// `None`: no Job has created the pod.
    pub async fn job_of(&self, pod: &Pod) -> Result<Option<Job>> {
        let Some(owner) = pod.owning_job() else { return Ok(None) };
        Ok(Some(Api::namespaced(self.client.clone(), &pod.namespace).get(&owner.name).await?))
    }

    /// `None` removes the label.
    pub async fn label(&self, pod: &Pod, job_id: Option<u32>) -> Result<()> {
        let patch =
            json!({ "metadata": { "uid": pod.uid, "labels": { JOB_ID_LABEL: job_id.map(|id| id.to_string()) } } });
        self.api_of(pod).patch(&pod.name, &PatchParams::default(), &Patch::Merge(patch)).await?;
        Ok(())
    }

    /// Tells the user why the pod is not bound. It fails if the pod has changed since it was read.
    pub async fn explain(&self, pod: &Pod, reason: &str, message: &str) -> Result<()> {
        let condition = json!({
            "type": SCHEDULED, "status": "False", "reason": reason, "message": message,
            "lastProbeTime": Timestamp::now().to_string(),
        });
        self.set_condition(pod, condition).await.map(drop)
    }

    /// Returns the new version of the pod.
    async fn set_condition(&self, pod: &Pod, condition: Json) -> Result<Option<String>> {
        let metadata = json!({ "uid": pod.uid, "resourceVersion": pod.metadata.resource_version });
        let patch = Patch::Strategic(json!({ "metadata": metadata, "status": { "conditions": [condition] } }));
        Ok(self.api_of(pod).patch_status(&pod.name, &PatchParams::default(), &patch).await?.resource_version())
    }

    pub async fn bind(&self, pod: &Pod, node: &str, dry_run: bool) -> kube::Result<()> {
        let binding = json!({
            "apiVersion": "v1", "kind": "Binding", "target": { "kind": "Node", "name": node },
            "metadata": { "name": pod.name, "uid": pod.uid, "annotations": { NODE_ANNOTATION: node } },
        });
        let parameters = PostParams { dry_run, ..PostParams::default() };
        self.api_of(pod).create_subresource::<_, Json>("binding", &pod.name, &parameters, &binding).await.map(drop)
    }

    /// The pod stays in the list until its kubelet has ended it. It fails if the pod has changed since it was read.
    /// `disruption`: why the pod is not at fault. The `podFailurePolicy` of a Job can ignore such an end.
    pub async fn delete(&self, pod: &Pod, disruption: Option<&str>) -> Result<()> {
        let mut resource_version = pod.metadata.resource_version.clone();
        if let Some(message) = disruption {
            let condition = json!({
                "type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler", "message": message,
                "lastTransitionTime": Timestamp::now().to_string(),
            });
            resource_version = self.set_condition(pod, condition).await?;
        }
        let same_pod = Preconditions { uid: Some(pod.uid.clone()), resource_version };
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

fn by_uid(pods: impl Iterator<Item = core::Pod>) -> BTreeMap<String, Pod> {
    pods.map(Pod::from).map(|pod| (pod.uid.clone(), pod)).collect()
}
