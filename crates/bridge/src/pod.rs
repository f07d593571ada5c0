//! The facts about a pod that matter for its job.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use anyhow::Result;
use k8s_openapi::api::core::v1::{self as core, PodCondition, PodSpec, PodStatus, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};

use crate::quantity::thousandths;

pub const JOB_ID_LABEL: &str = "scheduler.slinky.slurm.net/slurm-jobid";
/// The condition that belongs to the scheduler.
pub const SCHEDULED: &str = "PodScheduled";

/// A pod with the parts that the API server always fills in.
pub struct Pod {
    pub uid: String,
    pub namespace: String,
    pub name: String,
    pub metadata: ObjectMeta,
    pub spec: PodSpec,
    status: PodStatus,
}

impl From<core::Pod> for Pod {
    fn from(core::Pod { metadata, spec, status }: core::Pod) -> Self {
        let [uid, namespace, name] =
            [&metadata.uid, &metadata.namespace, &metadata.name].map(|text| text.clone().unwrap_or_default());
        Self { uid, namespace, name, metadata, spec: spec.unwrap_or_default(), status: status.unwrap_or_default() }
    }
}

impl fmt::Display for Pod {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.namespace, self.name)
    }
}

impl Pod {
    pub fn is_bound(&self) -> bool {
        self.spec.node_name.is_some()
    }

    pub fn is_being_deleted(&self) -> bool {
        self.metadata.deletion_timestamp.is_some()
    }

    /// Whether it has no process, and will never have one.
    pub fn is_over(&self) -> bool {
        self.exit_code().is_some() || (self.is_being_deleted() && !self.is_bound())
    }

    /// Whether it runs or waits, and is meant to.
    pub fn is_active(&self) -> bool {
        !self.is_over() && !self.is_being_deleted()
    }

    pub fn is_gated(&self) -> bool {
        self.spec.scheduling_gates.as_ref().is_some_and(|gates| !gates.is_empty())
    }

    pub fn has_job_label(&self) -> bool {
        self.job_label().is_some()
    }

    pub fn job_label(&self) -> Option<&String> {
        self.metadata.labels.as_ref()?.get(JOB_ID_LABEL)
    }

    /// The names of its persistent volume claims.
    pub fn claims(&self) -> impl Iterator<Item = String> {
        self.spec.volumes.iter().flatten().filter_map(|volume| match &volume.persistent_volume_claim {
            Some(claim) => Some(claim.claim_name.clone()),
            None => volume.ephemeral.as_ref().map(|_| format!("{}-{}", self.name, volume.name)),
        })
    }

    /// The names of all resources that it asks for.
    pub fn resources(&self) -> BTreeSet<&str> {
        let containers = self.spec.init_containers.iter().flatten().chain(&self.spec.containers);
        let all = containers.flat_map(|it| &it.resources).chain(&self.spec.resources);
        all.flat_map(|it| it.limits.iter().chain(&it.requests)).flatten().map(|(name, _)| name.as_str()).collect()
    }

    /// The highest among its containers. `None`: it has not ended.
    pub fn exit_code(&self) -> Option<u8> {
        let containers = self.status.container_statuses.iter().flatten();
        let codes = containers.filter_map(|it| it.state.as_ref()?.terminated.as_ref()?.exit_code.try_into().ok());
        match self.status.phase.as_deref()? {
            "Succeeded" => Some(0),
            "Failed" => Some(codes.fold(1, u8::max)),
            _ => None,
        }
    }

    pub fn scheduling_condition(&self) -> Option<&PodCondition> {
        self.status.conditions.iter().flatten().find(|condition| condition.type_ == SCHEDULED)
    }

    pub fn owning_job(&self) -> Option<&OwnerReference> {
        self.metadata.owner_references.iter().flatten().find(|it| it.api_version == "batch/v1" && it.kind == "Job")
    }

    /// The most that it uses at a time, in thousandths.
    pub fn need(&self, resource: &str) -> Result<u128> {
        self.peak(resource, |it| [&it.limits, &it.requests])
    }

    /// What the kubelet sets aside for it, in thousandths.
    pub fn request(&self, resource: &str) -> u128 {
        self.peak(resource, |it| [&it.requests, &it.limits]).unwrap_or(0)
    }

    /// Init containers run in turn, beside the sidecars before them. The first of `lists` with the resource counts.
    fn peak(&self, resource: &str, lists: Lists) -> Result<u128> {
        let amount = |of: &Option<ResourceRequirements>, name: &str| {
            let found = of.iter().flat_map(lists).flatten().find_map(|list| list.get(name));
            found.map_or(Ok(0), |quantity| thousandths(&quantity.0))
        };
        let (mut running, mut peak) = (0, amount(&self.spec.resources, resource)?);
        for container in self.spec.init_containers.iter().flatten() {
            let own = amount(&container.resources, resource)?;
            peak = peak.max(running + own);
            running += if container.restart_policy.as_deref() == Some("Always") { own } else { 0 };
        }
        for container in &self.spec.containers {
            running += amount(&container.resources, resource)?;
        }
        let overhead = self.spec.overhead.as_ref().and_then(|overhead| overhead.get(resource));
        Ok(peak.max(running) + overhead.map_or(Ok(0), |it| thousandths(&it.0))?)
    }

    /// A field with a rule of placement that the bridge would break.
    pub fn unsupported_field(&self) -> Option<&'static str> {
        let affinity = serde_json::json!(self.spec.affinity);
        let is_required = |kind: &&str| !affinity[kind]["requiredDuringSchedulingIgnoredDuringExecution"].is_null();
        let mut spread = self.spec.topology_spread_constraints.iter().flatten();
        let required = ["nodeAffinity", "podAffinity", "podAntiAffinity"].into_iter().find(is_required);
        required
            .or(spread.any(|it| it.when_unsatisfiable == "DoNotSchedule").then_some("topologySpreadConstraints"))
            .or(self.spec.resource_claims.is_some().then_some("resourceClaims"))
    }

    #[cfg(test)]
    pub fn of(json: serde_json::Value) -> Self {
        serde_json::from_value::<core::Pod>(json).unwrap().into()
    }
}

type Lists = fn(&ResourceRequirements) -> [&Option<BTreeMap<String, Quantity>>; 2];
