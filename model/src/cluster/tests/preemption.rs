//! Running jobs that end for others, with the choices of Slurm 22.05.8.

use muster_dialect::state::Reason;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AddQos, JobSpec, NameChanges, QosSettings, WarnSignal, command::Body};

use super::accounting::{change, texts};
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

const QOS: &str = "AccountingStorageType=accounting_storage/slurmdbd\nPreemptType=preempt/qos\nPreemptMode=REQUEUE\n";
const PARTITION: &str = "PreemptType=preempt/partition_prio\nPreemptMode=CANCEL\n";
const URGENT: &str = "PartitionName=urgent Nodes=n[1-4] PriorityTier=5\n";

/// QOS low, which high may preempt.
fn site(low: QosSettings) -> Scene {
    site_with("", low)
}

/// The same with more lines of slurm.conf. They replace those of preemption.
pub(crate) fn site_with(lines: &str, low: QosSettings) -> Scene {
    let is_replaced = |line: &str| lines.lines().any(|new| new.split('=').next() == line.split('=').next());
    let usual: String = QOS.split_inclusive('\n').filter(|line| !is_replaced(line)).collect();
    let mut scene = Scene::up_with(&format!("{usual}{CONF}{URGENT}{lines}"));
    change(&mut scene, 0, [Change::AddQos(AddQos { names: texts("low"), settings: Some(low) })]).unwrap();
    let preempt = Some(NameChanges { add: texts("low"), ..NameChanges::default() });
    let high = Some(QosSettings { preempt, priority: Some(10), ..QosSettings::default() });
    change(&mut scene, 0, [Change::AddQos(AddQos { names: texts("high"), settings: high })]).unwrap();
    scene
}

pub(super) fn job(qos: &str, cpus: u32) -> JobSpec {
    changed(batch(), |spec| {
        spec.policy.qos = qos.to_owned();
        spec.request.required_nodes = "n1".to_owned();
        (spec.request.min_nodes, spec.request.max_nodes, spec.request.ntasks) = (1, 1, cpus);
        spec.request.mem_per_cpu_mib = Some(100);
        (spec.timing.time_limit_s, spec.requeue) = (Some(3_600), Some(true));
    })
}

/// Plans and commits. Returns the jobs that were preempted.
pub(super) fn schedule(scene: &mut Scene) -> Vec<u64> {
    scene.lead(Body::PurgeRequests(Default::default()));
    let plan = Standing::of(&scene.cluster).plan(&Limits { estimates: false, ..Limits::default() });
    let victims = plan.preempts.iter().flat_map(|decision| decision.victims.clone()).collect();
    assert!(matches!(scene.lead(Body::CommitPlan(plan)), Outcome::Planned { refused, .. } if refused.is_empty()));
    scene.prepare_all();
    scene.later(1_000);
    victims
}

/// Jobs of QOS low on n1, started one after the other.
fn running(scene: &mut Scene, cpus: &[u32]) -> Vec<u64> {
    let start = |cpus: &u32| {
        let sluid = scene.submit(job("low", *cpus));
        assert_eq!(schedule(scene), []);
        sluid
    };
    cpus.iter().map(start).collect()
}

#[test]
fn the_freed_processors_go_to_the_job_that_they_were_freed_for() {
    let mut scene = site(QosSettings::default());
    let victim = running(&mut scene, &[4])[0];
    let other = scene.submit(job("normal", 4));
    let high = scene.submit(job("high", 4));
    assert_eq!(schedule(&mut scene), [victim]);
    assert_eq!(scene.job(victim).state(), muster_dialect::state::JobState::Pending);
    assert_eq!(schedule(&mut scene), [], "once is enough");
    scene.released(victim, 0);
    assert_eq!(scene.job(victim).reason(), Reason::BeginTime);
    assert_eq!(scene.job(victim).row.restarts, 1);
    schedule(&mut scene);
    assert_eq!((scene.long_state(high), scene.long_state(other)), ("RUNNING", "PENDING"));
    assert_eq!(scene.job(high).row.claim, None);
}

#[test]
fn the_fewest_and_oldest_are_hit() {
    for (cpus, needed, hit) in [(&[1, 2, 1], 1, &[0][..]), (&[1, 1, 2], 3, &[2, 0]), (&[1, 1, 2], 2, &[1, 0])] {
        let mut scene = site(QosSettings { preempt_mode: Some("cancel".to_owned()), ..QosSettings::default() });
        let low = running(&mut scene, cpus);
        scene.submit(job("high", needed));
        let expected: Vec<u64> = hit.iter().map(|at| low[*at]).collect();
        assert_eq!(schedule(&mut scene), expected, "{needed} of {cpus:?}");
        assert_eq!(scene.job(expected[0]).state(), muster_dialect::state::JobState::Preempted);
    }
}

#[test]
fn only_named_qos_are_preempted_and_not_before_their_exempt_time() {
    let mut scene = site(QosSettings { preempt_exempt_s: Some(60), ..QosSettings::default() });
    let victim = running(&mut scene, &[4])[0];
    let high = scene.submit(job("high", 4));
    assert_eq!(schedule(&mut scene), []);
    scene.later(60_000);
    assert_eq!(schedule(&mut scene), [victim]);
    scene.released(victim, 0);
    schedule(&mut scene);
    assert_eq!(scene.long_state(high), "RUNNING");
    scene.submit(job("high", 4));
    assert_eq!(schedule(&mut scene), [], "of the same QOS");
}

#[test]
fn a_job_with_grace_time_ends_later() {
    let mut scene = site(QosSettings { grace_s: Some(30), ..QosSettings::default() });
    let victim = running(&mut scene, &[4])[0];
    scene.submit(job("high", 4));
    assert_eq!(schedule(&mut scene), [victim]);
    assert_eq!(scene.long_state(victim), "RUNNING");
    let due = |scene: &Scene, later_ms| scene.cluster.due(scene.now_ms + later_ms, 9);
    assert_eq!((due(&scene, 20_000), due(&scene, 30_000)), (vec![], vec![victim]));
    scene.later(30_000);
    scene.lead(Body::ExpireJobs(muster_proto::durable::ExpireJobs { sluids: vec![victim], ..Default::default() }));
    assert_eq!(scene.job(victim).state(), muster_dialect::state::JobState::Pending);
}

#[test]
fn a_job_that_exits_in_its_grace_time_is_requeued() {
    let mut scene =
        site_with("SchedulerParameters=requeue_delay=4\n", QosSettings { grace_s: Some(30), ..QosSettings::default() });
    let victim = running(&mut scene, &[4])[0];
    scene.submit(job("high", 4));
    assert_eq!(schedule(&mut scene), [victim]);
    scene.exit(victim, 0, BATCH, 0);
    scene.released(victim, 0);
    assert_eq!((scene.long_state(victim), scene.job(victim).begin_ms()), ("PENDING", scene.now_ms + 5_000));
}

#[test]
fn a_partition_with_a_higher_tier_preempts() {
    let mut scene = Scene::up_with(&format!("{PARTITION}{CONF}{URGENT}"));
    let victim = scene.submit(job("", 4));
    assert_eq!(schedule(&mut scene), []);
    let urgent = changed(job("", 2), |spec| spec.policy.partitions = "urgent".to_owned());
    scene.submit(job("", 2));
    assert_eq!(schedule(&mut scene), [], "of the same tier");
    scene.submit(urgent);
    assert_eq!(schedule(&mut scene), [victim]);
    assert_eq!(scene.job(victim).state(), muster_dialect::state::JobState::Preempted);
}

/// A plan that names a job which may not be preempted, as a faulty scheduler might make it.
#[test]
fn apply_spares_jobs_that_may_not_be_preempted() {
    let mut scene = site(QosSettings::default());
    let spared = scene.submit(job("normal", 4));
    schedule(&mut scene);
    let sluid = scene.submit(job("high", 4));
    let decision = muster_proto::durable::Preempt {
        sluid,
        victims: vec![spared],
        allocation: Some(allocation("debug", &[(0, 15)])),
    };
    let plan = muster_proto::durable::CommitPlan { preempts: vec![decision], ..Default::default() };
    scene.lead(Body::CommitPlan(plan));
    assert_eq!((scene.long_state(spared), scene.job(sluid).row.claim.is_some()), ("RUNNING", false));
}

pub(super) fn start(scene: &mut Scene, spec: JobSpec) -> u64 {
    let sluid = scene.submit(spec);
    assert_eq!(schedule(scene), []);
    sluid
}

pub(super) fn on(nodes: &str, spec: JobSpec) -> JobSpec {
    changed(spec, |spec| spec.request.required_nodes = nodes.to_owned())
}

pub(super) fn to(partition: &str, spec: JobSpec) -> JobSpec {
    changed(spec, |spec| spec.policy.partitions = partition.to_owned())
}

fn with_priority(priority: u32, spec: JobSpec) -> JobSpec {
    changed(spec, |spec| (spec.identity.uid, spec.policy.priority) = (0, Some(priority)))
}

#[test]
fn jobs_far_back_in_the_queue_preempt_at_once_and_each_hits_only_what_it_needs() {
    let mut scene = site(QosSettings::default());
    let low = running(&mut scene, &[1, 1, 1, 1]);
    scene.checks = false;
    for _ in 0..150 {
        scene.submit(job("normal", 4));
    }
    scene.submit(job("high", 1));
    scene.submit(job("high", 1));
    schedule(&mut scene);
    let states: Vec<_> = low.iter().map(|sluid| scene.long_state(*sluid)).collect();
    assert_eq!(states, ["COMPLETING", "COMPLETING", "RUNNING", "RUNNING"]);
}

#[test]
fn jobs_on_other_nodes_are_not_hit() {
    let mut scene = site_with("PreemptParameters=strict_order", QosSettings::default());
    start(&mut scene, on("n2", job("low", 2)));
    start(&mut scene, on("n2", job("normal", 2)));
    let low = running(&mut scene, &[2, 2]);
    scene.submit(to("short", on("", changed(job("high", 4), |spec| spec.timing.time_limit_s = None))));
    assert_eq!(schedule(&mut scene), [low[1], low[0]]);
}

#[test]
fn freed_cores_are_kept_even_from_a_higher_tier() {
    let mut scene = site(QosSettings::default());
    let low = running(&mut scene, &[2, 2]);
    let high = scene.submit(job("high", 4));
    schedule(&mut scene);
    let other = scene.submit(to("urgent", job("normal", 1)));
    for victim in low {
        scene.released(victim, 0);
        schedule(&mut scene);
    }
    assert_eq!((scene.long_state(high), scene.long_state(other)), ("RUNNING", "PENDING"));
}

#[test]
fn if_the_claimed_node_fails_the_job_preempts_elsewhere() {
    let mut scene = site(QosSettings::default());
    let low = ["n1", "n2", "n3", "n4"].map(|node| start(&mut scene, on(node, job("low", 4))));
    scene.submit(on("", job("high", 4)));
    assert_eq!(schedule(&mut scene), [low[0]]);
    scene.lose(0);
    assert_eq!(schedule(&mut scene), [low[1]]);
}

#[test]
fn a_small_job_does_not_delay_an_earlier_one_that_may_preempt_too() {
    let mut scene = site(QosSettings::default());
    running(&mut scene, &[2]);
    start(&mut scene, job("normal", 2));
    scene.submit(job("high", 4));
    scene.submit(job("high", 2));
    assert_eq!(schedule(&mut scene), []);
    scene.submit(changed(job("high", 2), |spec| spec.timing.time_limit_s = Some(60)));
    assert_eq!(schedule(&mut scene).len(), 1);
}

#[test]
fn parameters_change_the_order_of_victims() {
    for (line, cpus, needed, hit) in [
        ("PreemptParameters=youngest_first", [1, 2, 1], 1, &[2][..]),
        ("SchedulerParameters=preempt_youngest_first", [1, 2, 1], 1, &[2]),
        ("PreemptParameters=reorder_count=0", [1, 1, 2], 3, &[0, 1, 2]),
    ] {
        let mut scene = site_with(line, QosSettings::default());
        let low = running(&mut scene, &cpus);
        scene.submit(job("high", needed));
        assert_eq!(schedule(&mut scene), hit.iter().map(|at| low[*at]).collect::<Vec<_>>(), "{line}");
    }
}

#[test]
fn priorities_decide_with_within_priority_and_min_exempt_priority() {
    let lines = [
        ("PreemptMode=CANCEL,WITHIN", "low"),
        ("PreemptMode=CANCEL,PRIORITY", "high"),
        ("PreemptParameters=min_exempt_priority=50", "high"),
    ];
    for (line, qos) in lines {
        let mut scene = site_with(line, QosSettings::default());
        let low = [50, 49].map(|priority| start(&mut scene, with_priority(priority, job("low", 2))));
        scene.submit(with_priority(50, job(qos, 2)));
        assert_eq!(schedule(&mut scene), [low[1]], "{line}");
        assert_eq!(scene.long_state(low[1]), "COMPLETING");
    }
}

#[test]
fn licenses_are_reclaimed_only_if_the_site_says_so() {
    let licensed = |qos| changed(job(qos, 1), |spec| spec.request.licenses = "matlab:2".to_owned());
    for (line, state) in [("", "PENDING"), ("PreemptParameters=reclaim_licenses", "RUNNING")] {
        let mut scene = site_with(line, QosSettings::default());
        let without = running(&mut scene, &[1])[0];
        start(&mut scene, on("n2", licensed("low")));
        let (earlier, high) = (scene.submit(licensed("normal")), scene.submit(licensed("high")));
        for victim in schedule(&mut scene) {
            scene.released(victim, 1);
        }
        schedule(&mut scene);
        assert_eq!([without, earlier, high].map(|it| scene.long_state(it)), ["RUNNING", "PENDING", state]);
    }
}

#[test]
fn the_batch_script_is_warned_only_by_its_own_signal() {
    for (line, expected) in [("", &[][..]), ("SlurmctldParameters=preempt_send_user_signal", &[18, 10])] {
        let mut scene = site_with(line, QosSettings { grace_s: Some(30), ..QosSettings::default() });
        let warn = Some(WarnSignal { signal: 10, seconds_before: 60, batch_only: true });
        let victim = start(&mut scene, changed(job("low", 4), |spec| spec.timing.warn = warn));
        scene.submit(job("high", 4));
        assert_eq!(schedule(&mut scene), [victim]);
        let signals = &scene.job(victim).step(BATCH).unwrap().progress.signals;
        assert_eq!(signals.iter().map(|it| it.signal).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn the_tasks_of_an_array_preempt_side_by_side_but_no_more_than_may_run() {
    for (max_running, expected) in [(0, 3), (2, 2), (1, 1)] {
        let mut scene = site(QosSettings { grace_s: Some(60), ..QosSettings::default() });
        running(&mut scene, &[1, 1, 1, 1]);
        scene.submit(JobSpec { array: array(1, 3, max_running).array, ..job("high", 1) });
        let mut victims: Vec<u64> = (0..6).flat_map(|_| schedule(&mut scene)).collect();
        victims.sort_unstable();
        victims.dedup();
        assert_eq!(victims.len(), expected, "%{max_running}");
    }
}

#[test]
fn a_heterogeneous_job_preempts_only_if_all_components_get_room() {
    let on = |qos: &str, node: &str| changed(job(qos, 4), |it| it.request.required_nodes = node.into());
    let mut scene = site(QosSettings::default());
    let victims = [scene.submit(on("low", "n1")), scene.submit(on("low", "n2"))];
    scene.submit(on("normal", "n3"));
    schedule(&mut scene);
    let blocked = scene.submit_het(on("high", "n1"), vec![on("high", "n3")]).unwrap();
    assert_eq!(schedule(&mut scene), []);
    scene.cancel(ALICE, scene.job(blocked).row.job_id);

    let first = scene.submit_het(on("high", "n4"), vec![on("high", "n1"), on("high", "n2")]).unwrap();
    assert_eq!(schedule(&mut scene), victims);
    let rival = scene.submit(changed(on("normal", "n1"), |it| it.policy.partitions = "urgent".into()));
    for (node, victim) in (0..).zip(victims) {
        scene.released(victim, node);
        assert_eq!(schedule(&mut scene), []);
    }
    assert_eq!([first, first + 2, rival].map(|it| scene.long_state(it)), ["RUNNING", "RUNNING", "PENDING"]);
}

#[test]
fn a_test_job_neither_ends_nor_suspends_another() {
    for mode in ["REQUEUE", "SUSPEND,GANG"] {
        let mut scene = site_with(&format!("PreemptMode={mode}\n"), QosSettings::default());
        let other = running(&mut scene, &[4])[0];
        let test = changed(job("high", 1), |spec| spec.request.is_test = true);
        assert!(!matches!(scene.try_submit(test.clone()), Outcome::Done(_)), "a user has submitted a test job");
        let test = scene.submit(changed(test, |spec| spec.identity.uid = 0));
        assert_eq!(schedule(&mut scene), []);
        assert_eq!([other, test].map(|sluid| scene.job(sluid).state().long()), ["RUNNING", "PENDING"]);
    }
}

#[test]
fn a_job_that_reaches_its_time_limit_in_its_grace_time_is_requeued() {
    let mut scene = site(QosSettings { grace_s: Some(600), ..QosSettings::default() });
    let victim = start(&mut scene, changed(job("low", 4), |spec| spec.timing.time_limit_s = Some(60)));
    scene.submit(job("high", 4));
    assert_eq!(schedule(&mut scene), [victim]);
    scene.later(60_000);
    scene.lead(Body::ExpireJobs(muster_proto::durable::ExpireJobs { sluids: vec![victim], ..Default::default() }));
    scene.released(victim, 0);
    assert_eq!((scene.long_state(victim), scene.job(victim).row.restarts), ("PENDING", 1));
}

#[test]
fn the_exempt_time_of_a_partitions_qos_comes_first() {
    for (of_partition, of_job, is_preempted) in [(60, 0, false), (0, 60, true)] {
        let exempt = |seconds| QosSettings { preempt_exempt_s: Some(seconds), ..QosSettings::default() };
        let mut scene = site_with("PartitionName=own Nodes=n1 QOS=shared\n", exempt(of_job));
        let shared = AddQos { names: texts("shared"), settings: Some(exempt(of_partition)) };
        change(&mut scene, 0, [Change::AddQos(shared)]).unwrap();
        start(&mut scene, to("own", job("low", 4)));
        scene.submit(job("high", 4));
        assert_eq!(schedule(&mut scene).len(), usize::from(is_preempted));
    }
}

#[test]
fn nodes_for_one_user_prevent_preemption_between_users() {
    use muster_proto::durable::Sharing::{self, Exclusive, User};
    let plain = Sharing::default();
    for (running, waiting, is_preempted) in
        [(User, plain, false), (plain, User, false), (User, Exclusive, false), (Exclusive, User, true)]
    {
        let mut scene = site(QosSettings::default());
        let victim = start(&mut scene, changed(job("low", 4), |spec| spec.request.set_sharing(running)));
        let high = changed(job("high", 4), |spec| spec.request.set_sharing(waiting));
        let of_bob = scene.submit(changed(high.clone(), |spec| spec.identity.uid = BOB));
        assert_eq!(schedule(&mut scene).len(), usize::from(is_preempted), "{running:?} {waiting:?}");
        if !is_preempted {
            scene.cancel(0, scene.job(of_bob).row.job_id);
            scene.submit(high);
            assert_eq!(schedule(&mut scene), [victim], "of the same user");
        }
    }
}
