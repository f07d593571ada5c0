//! Random events on sites with preemption, suspension and shared cores. `Scene` checks the invariants after each command.

use muster_dialect::state::JobState;
use muster_proto::durable::{CommitPlan, JobSpec, QosSettings, Sharing, UpdatePartition, command::Body};
use proptest::prelude::*;
use proptest::sample::select;

use super::followed::follow;
use crate::cluster::Outcome;
use crate::cluster::testing::{ALICE, BOB, Scene, array, batch};
use crate::cluster::tests::moves::{Move, moves, play};
use crate::cluster::tests::preemption::site_with;
use crate::sched::{Limits, Standing};

const PARTITIONS: &str = "PartitionName=a Nodes=n[1-2] OverSubscribe=FORCE:2\n\
    PartitionName=b Nodes=n[1-2] OverSubscribe=YES:3 PriorityTier=2\n\
    PartitionName=c Nodes=n[1-2] PreemptMode=CANCEL GraceTime=20\nPartitionName=d Nodes=n[1-2] PriorityTier=3\n";

const SITES: [&str; 7] = [
    "PreemptType=preempt/none\nPreemptMode=OFF",
    "PreemptType=preempt/none\nPreemptMode=GANG",
    "PreemptType=preempt/partition_prio\nPreemptMode=SUSPEND,GANG",
    "PreemptType=preempt/partition_prio\nPreemptParameters=reclaim_licenses,reorder_count=3",
    "PreemptMode=SUSPEND,GANG,WITHIN",
    "PreemptMode=CANCEL,WITHIN\nPreemptExemptTime=0:20",
    "PreemptParameters=youngest_first\nSchedulerType=sched/builtin",
];

#[derive(Clone, Debug)]
enum Deed {
    Submit(Box<JobSpec>),
    Partition(&'static str, (&'static str, &'static str)),
    Slice,
    Other(Move),
}

fn job() -> impl Strategy<Value = JobSpec> {
    let names = (select(&["a", "a", "b", "c", "d", "a,d"][..]), select(&["low", "normal", "high"][..]));
    (names, 1u32..7, select(&[50, 50, 100, 700][..]), 0u32..15, 1u32..20).prop_map(
        |((partitions, qos), tasks, mib, kind, minutes)| {
            let mut spec = if kind == 0 { array(1, 3, 0) } else { batch() };
            (spec.policy.partitions, spec.policy.qos, spec.policy.nice) =
                (partitions.into(), qos.into(), minutes as i32 * 100);
            (spec.request.ntasks, spec.request.mem_per_cpu_mib, spec.timing.time_limit_s) =
                (tasks, Some(mib), Some(minutes * 60));
            spec.identity.uid = if minutes % 2 == 0 { ALICE } else { BOB };
            match kind {
                1 => spec.request.set_sharing(Sharing::Exclusive),
                2 => spec.request.set_sharing(Sharing::User),
                3 | 4 => spec.request.licenses = "matlab:2".into(),
                5 => spec.request.required_nodes = "n2".into(),
                6..11 => spec.request.set_sharing(Sharing::Shared),
                11 => spec.request.set_sharing(Sharing::Topo),
                _ => {}
            }
            spec
        },
    )
}

fn deed() -> impl Strategy<Value = Deed> {
    let keys =
        [("OverSubscribe", "NO"), ("OverSubscribe", "FORCE:3"), ("PriorityTier", "4"), ("PreemptMode", "SUSPEND")];
    prop_oneof![
        10 => job().prop_map(|spec| Deed::Submit(Box::new(spec))),
        1 => (select(&["a", "b", "c"][..]), select(keys.to_vec())).prop_map(|(name, key)| Deed::Partition(name, key)),
        2 => Just(Deed::Slice),
        3 => any::<(u8, u8)>().prop_map(|(job, node)| Deed::Other(Move::Released { job, node })),
        3 => any::<(u8, bool)>().prop_map(|(job, resume)| Deed::Other(Move::Suspend { job, resume })),
        5 => moves().prop_map(Deed::Other),
    ]
}

fn carry_out(scene: &mut Scene, deed: Deed) {
    match deed {
        Deed::Submit(spec) => drop(scene.try_submit(*spec)),
        Deed::Partition(name, (key, value)) => {
            let keys = [(key.to_owned(), value.to_owned())].into();
            scene.client(0, Body::UpdatePartition(UpdatePartition { name: name.into(), keys, ..Default::default() }));
        }
        Deed::Slice => scene.next_slice(),
        Deed::Other(a_move) => play(scene, &a_move),
    }
    // Cluster time follows.
    scene.lead(Body::PurgeRequests(Default::default()));
}

/// Commits the plan. All its jobs start, and all its victims are preempted.
fn commit(scene: &mut Scene, plan: &CommitPlan) {
    let accepted = Outcome::Planned { accepted: plan.placements.len() as u32, refused: Vec::new() };
    assert_eq!(scene.lead(Body::CommitPlan(plan.clone())), accepted, "{plan:?}");
    for decision in plan.preempts.iter().filter(|it| plan.placements.iter().all(|other| other.sluid != it.sluid)) {
        // The claim of an array's task is on the record that was split off for it.
        let array_id = scene.job(decision.sluid).row.array_job_id;
        let is_own = |row: &muster_proto::durable::JobRow| {
            row.sluid == decision.sluid || (array_id != 0 && row.array_job_id == array_id)
        };
        let records = scene.cluster.jobs.after(0).filter(|job| is_own(&job.row));
        let mut claims = records.filter_map(|job| job.row.claim.as_ref());
        assert!(claims.any(|claim| claim.victims == decision.victims), "{decision:?}");
    }
}

/// The job may share cores only in `a`. It must not start there while the higher tier has free cores.
#[test]
fn a_job_takes_free_cores_in_its_best_partition() {
    let mut scene = site_with(PARTITIONS, QosSettings::default());
    let mut submit = |partitions: &str, qos: &str, tasks: u32, minutes: u32| {
        let mut spec = batch();
        (spec.policy.partitions, spec.policy.qos) = (partitions.into(), qos.into());
        (spec.request.ntasks, spec.request.mem_per_cpu_mib) = (tasks, Some(50));
        spec.timing.time_limit_s = Some(minutes * 60);
        carry_out(&mut scene, Deed::Submit(Box::new(spec)));
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        commit(&mut scene, &plan);
        plan
    };
    submit("d", "high", 5, 60);
    submit("d", "normal", 8, 60);
    submit("a", "high", 8, 60);
    let plan = submit("a,d", "normal", 1, 1);
    let partitions: Vec<&str> =
        plan.placements.iter().flat_map(|it| &it.allocation).map(|it| &it.partition[..]).collect();
    assert_eq!(partitions, ["d"]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn plans_are_accepted_and_a_new_leader_plans_the_same(
        site in select(&SITES[..]),
        has_blocks in any::<bool>(),
        deeds in prop::collection::vec((deed(), prop::bool::weighted(0.7), prop::bool::weighted(0.8)), 1..50),
    ) {
        let mut scene = site_with(&format!("{PARTITIONS}{site}"), QosSettings::default());
        if has_blocks {
            scene.add_file("topology.yaml", "- {topology: t, block: {blocks: [{block: a, nodes: 'n[1-3]'}]}}");
        }
        let mut standing = Standing::of(&scene.cluster);
        for (deed, plans, prepares) in deeds {
            carry_out(&mut scene, deed);
            if plans {
                follow(&mut standing, &scene.cluster);
                let plan = standing.plan(&Limits::default());
                prop_assert_eq!(&plan, &Standing::of(&scene.cluster).plan(&Limits::default()));
                commit(&mut scene, &plan);
            }
            if prepares {
                scene.prepare_all();
            }
            // If no job runs or ends, none waits for its turn.
            let is_still = scene.cluster.jobs.active().all(|job| job.state() == JobState::Suspended);
            prop_assert!(!is_still || scene.cluster.jobs.active().all(|job| job.awaits_turn_since_ms().is_none()));
        }
        let reloaded = scene.reloaded();
        prop_assert!(reloaded.nodes == scene.cluster.nodes && reloaded.jobs == scene.cluster.jobs);
    }
}
