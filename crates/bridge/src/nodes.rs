//! Which of Muster's nodes can take a pod.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{Node, Taint, Toleration};
use kube::ResourceExt;

use crate::muster::{JobRecord, MusterNode};
use crate::pod::Pod;
use crate::quantity::thousandths;

/// The name in Muster, if it differs from that in Kubernetes.
const NAME_LABEL: &str = "slinky.slurm.net/slurm-nodename";

/// The nodes of both systems, by their names in Muster.
pub struct Nodes {
    is_external: BTreeMap<String, bool>,
    of_kubernetes: BTreeMap<String, Arc<Node>>,
    /// The pods of other schedulers, such as those of DaemonSets, by the name of their node in Kubernetes.
    others: BTreeMap<String, Vec<Pod>>,
}

impl Nodes {
    pub fn new(of_muster: Vec<MusterNode>, of_kubernetes: Vec<Arc<Node>>, other_pods: Vec<Pod>) -> Self {
        let mut others: BTreeMap<String, Vec<Pod>> = BTreeMap::new();
        other_pods
            .into_iter()
            .for_each(|pod| others.entry(pod.spec.node_name.clone().unwrap_or_default()).or_default().push(pod));
        let name = |node: &Node| node.labels().get(NAME_LABEL).cloned().unwrap_or_else(|| node.name_any());
        let is_external = |node: MusterNode| (node.name, node.state.iter().any(|flag| flag == "EXTERNAL"));
        Self {
            is_external: of_muster.into_iter().map(is_external).collect(),
            of_kubernetes: of_kubernetes.into_iter().map(|node| (name(&node), node)).collect(),
            others,
        }
    }

    /// The name of the node in Kubernetes. `None`: it cannot take the pod.
    pub fn target(&self, name: &str, pod: &Pod, record: &JobRecord) -> Option<&str> {
        // The kubelet chooses the devices, and does not know those of batch jobs.
        let may_meet_batch_jobs = record.shares_gpu_nodes && !*self.is_external.get(name)?;
        let node = self.of_kubernetes.get(name).filter(|node| !may_meet_batch_jobs && admits(node, pod))?;
        node.metadata.name.as_deref().filter(|_| self.lack(name, &[pod]).is_none())
    }

    /// A resource of which the node has too little for all these pods. Its kubelet would fail the last one for good.
    pub fn lack<'a>(&self, name: &str, pods: &[&'a Pod]) -> Option<&'a str> {
        let node = self.of_kubernetes.get(name)?;
        let allocatable = node.status.as_ref()?.allocatable.as_ref()?;
        let others = self.others.get(&node.name_any()).map_or(&[][..], Vec::as_slice);
        pods.last()?.resources().into_iter().find(|resource| {
            let taken: u128 = others.iter().chain(pods.iter().copied()).map(|pod| pod.request(resource)).sum();
            taken > allocatable.get(*resource).and_then(|all| thousandths(&all.0).ok()).unwrap_or(0)
        })
    }

    /// A resource that the pod lacks, if it lacks one on each node.
    pub fn lack_everywhere<'a>(&self, pod: &'a Pod) -> Option<&'a str> {
        let known = self.of_kubernetes.keys().filter(|name| self.is_external.contains_key(*name));
        known.map(|name| self.lack(name, &[pod])).collect::<Option<Vec<_>>>()?.pop()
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
            { "metadata": { "name": "x", "labels": { NAME_LABEL: "a", "zone": "1" } }, "status": { "allocatable": { "cpu": "4" } } },
            { "metadata": { "name": "b" }, "spec": { "taints": [{ "key": "k", "effect": "NoSchedule" }] } },
        ]);
        let asking = |name: &str, amount: &str| json!({ "nodeName": "x", "containers": [{ "resources": { "requests": { name: amount } } }] });
        let theirs = from_value::<Vec<Node>>(theirs).unwrap().into_iter().map(Arc::new).collect();
        let nodes = Nodes::new(from_value(ours).unwrap(), theirs, vec![Pod::of(json!({ "spec": asking("cpu", "1") }))]);
        let excluded = |spec, shares_gpu_nodes| {
            let record = JobRecord { shares_gpu_nodes, ..JobRecord::default() };
            nodes.excluded(&[&Pod::of(json!({ "spec": spec }))], &record).concat()
        };
        assert_eq!(excluded(json!({ "nodeSelector": { "zone": "1" } }), false), "bc");
        let asked = [asking("cpu", "3"), asking("cpu", "3100m"), asking("rdma/hca", "1")];
        assert_eq!(asked.map(|spec| excluded(spec, false)), ["bc", "abc", "abc"]);
        assert_eq!(excluded(json!({ "nodeSelector": { "zone": "2" } }), false), "abc");
        assert_eq!(excluded(json!({ "tolerations": [{ "key": "k" }] }), false), "c");
        assert_eq!(excluded(json!({ "tolerations": [{ "operator": "Exists" }] }), true), "ac");
    }
}
