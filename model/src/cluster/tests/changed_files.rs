//! Versions that controllers make of their changed files.

use muster_proto::durable::command::Body;
use muster_proto::durable::{ApplyConfig, UpdateNode, UpdatePartition};

use crate::cluster::testing::Scene;

fn text(node: &str, partition: &str) -> String {
    format!("ClusterName=base\nSlurmctldHost=vm\nNodeName=n1 {node}\nPartitionName=p Nodes=n1 {partition}\n")
}

fn newest_scene() -> Scene {
    Scene::with(&text("", ""))
}

fn apply(scene: &mut Scene, text: String, command: ApplyConfig) {
    let files = Some([("/etc/slurm.conf".to_owned(), text)].into_iter().collect());
    scene.client(0, Body::ApplyConfig(ApplyConfig { files, ..command }));
}

#[test]
fn a_restart_resets_only_the_settings_that_its_files_change() {
    let mut scene = newest_scene();
    let keys = [("State", "DOWN"), ("MaxTime", "7")].map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "p".into(), keys, ..Default::default() }));
    scene.client(0, Body::UpdateNode(UpdateNode { names: "n1".into(), weight: Some(7), ..Default::default() }));
    let mut restart = |node, partition| {
        apply(&mut scene, text(node, partition), ApplyConfig { keeps_changes: true, ..Default::default() });
        scene.cluster.runtime_changes().join("; ")
    };
    assert_eq!(restart("Features=a", "Hidden=YES"), "NodeName=n1 Weight=7; PartitionName=p MaxTime=7 State=DOWN");
    assert_eq!(restart("Weight=2", "MaxTime=9"), "PartitionName=p State=DOWN");
}

#[test]
fn saved_filters_push_out_only_older_filters() {
    let mut scene = newest_scene();
    for number in 1..=100 {
        let of_filter = ApplyConfig { source: "/etc/job_submit.lua".into(), ..Default::default() };
        apply(&mut scene, text(&format!("Weight={number}"), ""), of_filter);
    }
    let versions = Vec::from_iter(scene.cluster.configs.iter().map(|row| row.version));
    assert_eq!(versions, Vec::from_iter([1].into_iter().chain(38..=101)));
}
