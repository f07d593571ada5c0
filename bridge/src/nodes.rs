//! Which of Muster's nodes can take a pod.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Node, Taint, Toleration};
use kube::ResourceExt;

use crate::muster::{JobRecord, MusterNode};
use crate::pod::Pod;

/// The name in Muster, if it differs from that in Kubernetes.
const NAME_LABEL: &str = "slinky.slurm.net/slurm-nodename";

/// The nodes of both systems, by their names in Muster.
pub struct Nodes {
    is_external: BTreeMap<String, bool>,
    of_kubernetes: BTreeMap<String, Node>,
}

impl Nodes {
    pub fn new(of_muster: Vec<MusterNode>, of_kubernetes: Vec<Node>) -> Self {
        let name = |node: &Node| node.labels().get(NAME_LABEL).cloned().unwrap_or_else(|| node.name_any());
        let is_external = |node: MusterNode| (node.name, node.state.iter().any(|flag| flag == "EXTERNAL"));
        Self {
            is_external: of_muster.into_iter().map(is_external).collect(),
            of_kubernetes: of_kubernetes.into_iter().map(|node| (name(&node), node)).collect(),
        }
    }

    /// The name of the node in Kubernetes. `None`: it cannot take the pod.
    pub fn target(&self, name: &str, pod: &Pod, record: &JobRecord) -> Option<&str> {
        // The kubelet chooses the devices, and does not know those of batch jobs.
        let may_meet_batch_jobs = record.shares_gpu_nodes && !*self.is_external.get(name)?;
        self.of_kubernetes.get(name).filter(|node| !may_meet_batch_jobs && admits(node, pod))?.metadata.name.as_deref()
    }

    /// The nodes that cannot take one of the pods, sorted.
    pub fn excluded(&self, pods: &[&Pod], record: &JobRecord) -> Vec<&str> {
        let names = self.is_external.keys().map(String::as_str);
        names.filter(|name| pods.iter().any(|pod| self.target(name, pod, record).is_none())).collect()
    }
}

/// A node that is cordoned or not ready has a taint for that.
fn admits(node: &Node, pod: &Pod) -> bool {
    let mut taints = node.spec.iter().flat_map(|spec| spec.taints.iter().flatten());
    let is_tolerated = |taint: &Taint| pod.spec.tolerations.iter().flatten().any(|it| tolerates(it, taint));
    pod.spec.node_selector.iter().flatten().all(|(key, value)| node.labels().get(key) == Some(value))
        && taints.all(|taint| taint.effect == "PreferNoSchedule" || is_tolerated(taint))
}

fn tolerates(toleration: &Toleration, taint: &Taint) -> bool {
    toleration.effect.as_ref().is_none_or(|effect| *effect == taint.effect)
        && toleration.key.as_ref().is_none_or(|key| *key == taint.key)
        && match toleration.operator.as_deref() {
            None | Some("Equal") => toleration.value == taint.value,
            Some(operator) => operator == "Exists",
        }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn selectors_taints_and_batch_jobs_beside_gpus_exclude_nodes() {
        let ours =
            json!([{ "name": "a", "state": [] }, { "name": "b", "state": ["EXTERNAL"] }, { "name": "c", "state": [] }]);
        let theirs = json!([
            { "metadata": { "name": "x", "labels": { NAME_LABEL: "a", "zone": "1" } } },
            { "metadata": { "name": "b" }, "spec": { "taints": [{ "key": "k", "effect": "NoSchedule" }] } },
        ]);
        let nodes = Nodes::new(from_value(ours).unwrap(), from_value(theirs).unwrap());
        let excluded = |spec, shares_gpu_nodes| {
            let record = JobRecord { bridge: String::new(), pod_uids: Vec::new(), shares_gpu_nodes };
            nodes.excluded(&[&Pod::of(json!({ "spec": spec }))], &record).concat()
        };
        assert_eq!(excluded(json!({ "nodeSelector": { "zone": "1" } }), false), "bc");
        assert_eq!(excluded(json!({ "nodeSelector": { "zone": "2" } }), false), "abc");
        assert_eq!(excluded(json!({ "tolerations": [{ "key": "k" }] }), false), "c");
        assert_eq!(excluded(json!({ "tolerations": [{ "operator": "Exists" }] }), true), "ac");
    }
}
