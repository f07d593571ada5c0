//! A bad exit is judged when all nodes have answered.

use muster_dialect::mail;
use muster_dialect::state::JobState;
use muster_proto::durable::{GpuHealth, LoseNode, NodeBase, RecordGpuHealth, ReturnNode};

use super::*;

/// A job on three nodes whose script has given up on the last one, which is silent.
fn noticed_first(site: &mut Site, spec: JobSpec) -> u64 {
    let sluid = site.start(changed(spec, |spec| spec.notify.mail_types = mail::END | mail::FAIL | mail::REQUEUE));
    let step = site.srun(sluid);
    for node in [0, 1] {
        site.scene.exit(sluid, node, step, FAILED);
    }
    site.scene.exit(sluid, 0, BATCH, FAILED);
    site.release(sluid, &[0, 1]);
    site.scene.later(300_000);
    sluid
}

fn mails(site: &Site) -> Vec<u32> {
    site.scene.cluster.outbox.in_turn(9).iter().map(|row| row.facts.unwrap().event).collect()
}

#[test]
fn a_job_whose_node_died_is_requeued_even_if_its_ranks_noticed_first() {
    let mut site = Site::new("");
    let sluid = noticed_first(&mut site, plain(3));
    assert_eq!((site.scene.long_state(sluid), mails(&site)), ("COMPLETING", vec![]));
    site.scene.lose(2);
    site.schedule();
    assert!(site.nodes_of(sluid).is_empty(), "a second run before the proof");
    assert_eq!(site.scene.job(sluid).newest_attempt().unwrap().failed_node, "n3");
    assert_eq!((mails(&site), site.scene.cluster.meta().counters.unwrap().failed), (vec![mail::REQUEUE], 0));
    site.confirm_dead(2);
    site.schedule();
    assert_eq!(site.nodes_of(sluid), [0, 1, 3]);
}

#[test]
fn a_job_that_may_not_be_requeued_ends_as_node_fail() {
    let mut site = Site::new("");
    let sluid = noticed_first(&mut site, JobSpec { requeue: Some(false), ..plain(3) });
    site.scene.register(2, "boot-2", 1);
    assert_eq!((site.scene.long_state(sluid), mails(&site)), ("NODE_FAIL", vec![mail::FAIL]));
    assert_eq!(site.interruption(sluid).unwrap().kind(), FaultKind::Reboot);
}

#[test]
fn a_bad_exit_is_final_and_mailed_when_all_nodes_have_released_the_job() {
    let mut site = Site::new("");
    let sluid = noticed_first(&mut site, plain(3));
    site.release(sluid, &[2]);
    assert_eq!((site.scene.long_state(sluid), mails(&site)), ("FAILED", vec![mail::FAIL]));
    assert_eq!((site.interruption(sluid), site.scene.cluster.meta().counters.unwrap().failed), (None, 1));
}

#[test]
fn a_lost_node_does_not_bring_back_a_job_that_was_cancelled_meanwhile() {
    for spec in [plain(3), resuming(3)] {
        let mut site = Site::new("");
        let sluid = noticed_first(&mut site, spec);
        site.scene.cancel(ALICE, site.scene.job(sluid).row.job_id);
        site.scene.lose(2);
        site.confirm_dead(2);
        assert!(site.scene.job(sluid).is_over(), "{}", site.scene.long_state(sluid));
    }
}

#[test]
fn a_node_that_fails_while_it_cleans_up_does_not_bring_back_a_failed_job() {
    let mut site = Site::new("");
    let sluid = site.start(plain(2));
    site.scene.exit(sluid, 0, BATCH, FAILED);
    site.release(sluid, &[0]);
    site.scene.later(60_000);
    site.set_state(1, "DOWN");
    site.confirm_dead(1);
    assert_eq!(site.scene.long_state(sluid), "FAILED");
}

#[test]
fn a_failed_epilog_after_a_bad_exit_requeues_only_a_job_that_has_asked() {
    for (spec, nodes) in [(expedited(3), vec![0, 1, 3]), (plain(3), vec![])] {
        let mut site = Site::new("");
        let sluid = site.start(spec);
        site.scene.exit(sluid, 0, BATCH, FAILED);
        site.release(sluid, &[0, 1]);
        site.fail_epilog(sluid, 2);
        site.schedule();
        assert_eq!((site.nodes_of(sluid), site.faults_of(2)), (nodes, vec![FaultKind::Epilog]));
    }
}

#[test]
fn a_failed_epilog_does_not_repeat_a_job_that_has_completed() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(1));
    site.scene.exit(sluid, 0, BATCH, 0);
    site.fail_epilog(sluid, 0);
    assert_eq!(site.scene.job(sluid).state(), JobState::Completed);
}

#[test]
fn a_node_that_was_lost_early_returns_by_itself_until_slurmd_timeout_has_passed() {
    for (away_ms, base) in [(284_000, NodeBase::Up), (286_000, NodeBase::Down)] {
        let mut site = Site::new("ReturnToService=0");
        let epoch = site.scene.cluster.nodes.get(0).unwrap().row.epoch;
        site.scene.lead(Body::LoseNode(LoseNode {
            node: 0,
            epoch,
            silent_ms: 15_000,
            early_ms: 285_000,
            why: String::new(),
        }));
        site.scene.later(away_ms);
        site.scene.lead(Body::ReturnNode(ReturnNode { node: 0, epoch }));
        assert_eq!(site.scene.cluster.nodes.get(0).unwrap().row.base(), base);
    }
}

#[test]
fn a_node_can_be_resumed_after_an_error_of_a_gpu_and_not_while_one_is_lost() {
    let mut site = Site::new("");
    let epoch = site.scene.cluster.nodes.get(0).unwrap().row.epoch;
    let report = |site: &mut Site, lost: &str| {
        let health = Some(GpuHealth { lost: lost.to_owned(), error: "Xid 48".to_owned(), error_ms: 7 });
        site.scene.lead(Body::RecordGpuHealth(RecordGpuHealth { node: 0, epoch, health }));
        site.scene.cluster.nodes.get(0).unwrap().is_usable()
    };
    assert!(!report(&mut site, ""));
    assert!(matches!(site.set_state(0, "RESUME"), Outcome::Done(_)));
    assert!(report(&mut site, ""), "the same error again");
    assert!(!report(&mut site, "GPU 1 is lost"));
    assert!(
        matches!(site.set_state(0, "RESUME"), Outcome::Rejected(answer) if answer.message.contains("GPU 1 is lost"))
    );
    site.set_state(0, "DRAIN");
    site.set_state(0, "UNDRAIN");
    assert!(!site.scene.cluster.nodes.get(0).unwrap().is_usable());
    assert_eq!(site.faults_of(0), [FaultKind::Gpu, FaultKind::Gpu]);
}

#[test]
fn a_site_with_fence_agents_has_witnesses() {
    let mut site = Site::new("");
    site.scene.add_file("fence.conf", "NodeName=n[1-6] Agent=fence_bmc");
    assert_eq!(site.scene.cluster.lease_wanted_ms(), 300_000);
}

#[test]
fn the_feed_calls_a_failed_run_requeued_if_another_follows() {
    use muster_proto::durable::{EndCause, JobRow};
    use prost::Message;

    let mut site = Site::new("JobCompType=jobcomp/filetxt");
    for spec in [resuming(1), plain(1)] {
        let sluid = site.start(spec);
        site.finish(sluid, FAILED);
    }
    let records = site.scene.disk.iter().filter(|((table, _), _)| *table == Table::Feed);
    let cause = |bytes: &[u8]| JobRow::decode(bytes).unwrap().attempts.last().unwrap().cause();
    let causes: Vec<EndCause> = records.map(|(_, bytes)| cause(bytes)).collect();
    assert_eq!(causes, [EndCause::Requeued, EndCause::Exited]);
}
