//! A node that is out of service says why, whatever happens to it next.

use muster_proto::durable::RecordNodeHealth;

use super::*;

fn reason(site: &Site) -> &str {
    &site.scene.cluster.nodes.get(0).unwrap().row.reason
}

#[test]
fn a_node_keeps_its_reason_when_it_is_lost_or_reboots() {
    for state in ["FAIL", "DRAIN"] {
        for service in 0..=2 {
            for is_lost in [true, false] {
                let mut site = Site::new(&format!("ReturnToService={service}"));
                site.set_state(0, state);
                if is_lost {
                    site.scene.lose(0);
                    assert_eq!(reason(&site), "fan");
                }
                site.scene.register(0, "boot-2", 1);
                assert_eq!(reason(&site), "fan", "{state}, ReturnToService={service}, lost: {is_lost}");
                assert!(!site.scene.cluster.nodes.get(0).unwrap().is_usable());
            }
        }
    }
}

#[test]
fn a_healthy_node_still_gets_the_reason_of_its_loss_or_reboot() {
    let mut site = Site::new("ReturnToService=1");
    site.scene.lose(0);
    assert_eq!(reason(&site), "Not responding");
    site.scene.register(0, "boot-2", 1);
    assert_eq!(reason(&site), "");
    site.scene.register(0, "boot-3", 1);
    assert_eq!(reason(&site), "Node unexpectedly rebooted");
}

#[test]
fn a_fault_of_a_gpu_does_not_replace_the_reason_of_an_operator() {
    let mut site = Site::new("");
    site.set_state(0, "FAIL");
    site.fail_gpu(0);
    assert_eq!(reason(&site), "fan");
}

#[test]
fn a_further_fault_of_a_gpu_replaces_the_first() {
    let mut site = Site::new("");
    site.fail_gpu(0);
    let epoch = site.scene.cluster.nodes.get(0).unwrap().row.epoch;
    let health = Some(GpuHealth { error: "Xid 48".to_owned(), error_ms: 2, ..GpuHealth::default() });
    site.scene.lead(Body::RecordGpuHealth(RecordGpuHealth { node: 0, epoch, health }));
    assert_eq!(reason(&site), "Xid 48");
}

#[test]
fn the_end_of_a_drain_uncovers_the_fault_of_a_gpu() {
    let check = |site: &mut Site, problem: &str| {
        let epoch = site.scene.cluster.nodes.get(0).unwrap().row.epoch;
        site.scene.lead(Body::RecordNodeHealth(RecordNodeHealth {
            node: 0,
            epoch,
            problem: problem.to_owned(),
            ..Default::default()
        }));
    };
    let mut site = Site::new("");
    check(&mut site, "disk full");
    site.fail_gpu(0);
    check(&mut site, "");
    assert_eq!(reason(&site), "Xid 79");

    let mut site = Site::new("");
    site.set_state(0, "DRAIN");
    site.fail_gpu(0);
    let undrain = UpdateNode { names: "n1".to_owned(), state: "UNDRAIN".to_owned(), ..UpdateNode::default() };
    site.scene.client(0, Body::UpdateNode(undrain));
    assert_eq!(reason(&site), "Xid 79");
}
