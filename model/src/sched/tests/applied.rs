//! Apply accepts the scheduler's plans, and a reason is written only once.

use muster_proto::durable::{
    AdvanceReservations, Batch, BlobRef, CancelJobs, Channel, Command, ConfigFile, ConfigFiles, DeleteReservation,
    Exec, FoundCluster, Hardware, Identity, JobField, JobKind, JobSpec, JobTarget, NameListChange, NextOccurrence,
    Origin, Policy, PutReservation, RegisterNode, RequestKey, ReservationFlag, Sharing, SubmitJob, Timing, UpdateJob,
    UpdateNode, UpdatePartition, command::Body,
};
use proptest::prelude::*;

use crate::cluster::{Changes, Cluster, FEATURE_LEVEL_MAX, Outcome};
use crate::placement::feasible::feasible;
use crate::policy::Denial;
use crate::sched::testing::class;
use crate::sched::tests::properties::flags;
use crate::sched::{Limits, Standing};

const CONF: &str = "ClusterName=base\nSlurmctldHost=vm\nStateSaveLocation=/var/spool/muster\n\
    SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\nGresTypes=gpu\nDefMemPerCPU=100\nLicenses=matlab:3\n\
    NodeName=a[1-2] CPUs=4 CoresPerSocket=4 RealMemory=1000 Gres=gpu:2 Features=x\n\
    NodeName=b1 CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=2000 Weight=2\n\
    NodeName=c[1-2] CPUs=2 CoresPerSocket=2 RealMemory=500\n\
    PartitionName=debug Nodes=ALL Default=YES\nPartitionName=all Nodes=ALL PriorityTier=2\n";

/// (name, sockets, cores, threads, memory) in the order of the configuration.
const MACHINES: [(&str, u32, u32, u32, u64); 5] =
    [("a1", 1, 4, 1, 1000), ("a2", 1, 4, 1, 1000), ("b1", 2, 2, 2, 2000), ("c1", 1, 2, 1, 500), ("c2", 1, 2, 1, 500)];

struct Scene {
    cluster: Cluster,
    index: u64,
    now_ms: u64,
}

impl Scene {
    fn up() -> Self {
        let mut scene = Self { cluster: Cluster::new(), index: 0, now_ms: 1_000_000 };
        let file = ConfigFile { path: "/etc/slurm/slurm.conf".into(), text: CONF.into() };
        let config = Some(ConfigFiles { files: vec![file] });
        let cluster_id = vec![7; 16].into();
        let found = FoundCluster {
            cluster_id,
            cluster_name: "base".into(),
            generation: 1,
            config,
            feature_level: FEATURE_LEVEL_MAX,
        };
        let founded = scene.apply(Channel::Leader, None, Body::FoundCluster(found));
        assert!(matches!(founded, Outcome::Done(_)), "{founded:?}");
        for (at, machine) in (1u8..).zip(MACHINES) {
            let registered = scene.apply(Channel::Node, None, Body::RegisterNode(registration(at, machine)));
            assert!(matches!(registered, Outcome::Done(_)), "{registered:?}");
        }
        scene
    }

    fn apply(&mut self, channel: Channel, request: Option<RequestKey>, body: Body) -> Outcome {
        self.index += 1;
        let origin = Some(Origin { host: "login".into(), channel: channel.into(), ..Origin::default() });
        let commands = vec![Command { origin, request, body: Some(body) }];
        let batch = Batch {
            stamp_ms: self.now_ms,
            time_corrections: 0,
            feature_level: FEATURE_LEVEL_MAX,
            generation: 1,
            commands,
        };
        self.cluster.apply(self.index, &batch, &mut Changes::default()).remove(0)
    }

    fn submit(&mut self, spec: JobSpec) -> Outcome {
        self.client(Body::SubmitJob(SubmitJob { spec: Some(spec), ..SubmitJob::default() }))
    }
}

/// Something that a user, an administrator or a node does between two plans.
#[derive(Clone, Debug)]
enum Deed {
    Submit(String),
    /// Changes a job, given by its position in the order of submission.
    Update(usize, Box<UpdateJob>),
    Cancel(usize),
    Partition(&'static str, &'static str),
    Node(&'static str, &'static str),
    Time(u64),
    /// A job for these reservations.
    SubmitTo(&'static str, String),
    /// The start of the reservation is so many ms from now.
    Reserve(u64, Box<PutReservation>),
    Unreserve(&'static str),
}

const RESERVATIONS: [&str; 2] = ["r1", "r2"];

fn reservation() -> impl Strategy<Value = Deed> {
    let nodes = prop_oneof![Just("a1"), Just("a[1-2],b1"), Just("c1"), Just("ALL")];
    let flags = prop::sample::subsequence(
        vec![
            ReservationFlag::Maint,
            ReservationFlag::Overlap,
            ReservationFlag::IgnoreJobs,
            ReservationFlag::Daily,
            ReservationFlag::Flex,
            ReservationFlag::Magnetic,
            ReservationFlag::NoHoldJobsAfter,
        ],
        0..4,
    );
    let cores = prop::option::of(1u32..6);
    let start_ms = prop_oneof![Just(0), 0u64..5_000_000];
    (prop::sample::select(&RESERVATIONS[..]), nodes, cores, flags, start_ms, 60u32..9_000, 0u32..3).prop_map(
        |(name, nodes, cores, flags, start_ms, seconds, uid)| {
            let users = NameListChange { names: vec!["user".into()], uids: vec![uid], ..NameListChange::default() };
            let put = PutReservation {
                name: name.into(),
                create: true,
                duration_s: Some(seconds),
                nodes: cores.is_none().then(|| nodes.into()),
                core_counts: cores.into_iter().collect(),
                users: Some(users),
                add_flags: flags.into_iter().map(i32::from).collect(),
                ..PutReservation::default()
            };
            Deed::Reserve(start_ms, Box::new(put))
        },
    )
}

fn update() -> impl Strategy<Value = UpdateJob> {
    let nodes = || prop_oneof![Just("a1"), Just("a[1-2]"), Just("b1,c1"), Just("")].prop_map(String::from);
    let licenses = prop_oneof![Just("matlab"), Just("matlab,matlab"), Just("matlab:0"), Just("matlab:3"), Just("")];
    prop_oneof![
        (0u32..5).prop_map(|n| UpdateJob::default().with(JobField::MinNodes, |spec| spec.request.min_nodes = n)),
        (0u32..4).prop_map(|n| UpdateJob::default().with(JobField::MaxNodes, |spec| spec.request.max_nodes = n)),
        (0u32..9).prop_map(|n| UpdateJob::default().with(JobField::Tasks, |spec| spec.request.ntasks = n)),
        (0u32..4).prop_map(|n| UpdateJob::default().with(JobField::CpusPerTask, |spec| spec.request.cpus_per_task = n)),
        (1u64..1_500).prop_map(
            |mib| UpdateJob::default().with(JobField::Memory, |spec| spec.request.mem_per_node_mib = Some(mib))
        ),
        (0u32..7_200).prop_map(
            |limit| UpdateJob::default().with(JobField::TimeLimit, |spec| spec.timing.time_limit_s = Some(limit))
        ),
        nodes().prop_map(
            |text| UpdateJob::default().with(JobField::RequiredNodes, |spec| spec.request.required_nodes = text)
        ),
        nodes().prop_map(
            |text| UpdateJob::default().with(JobField::ExcludedNodes, |spec| spec.request.excluded_nodes = text)
        ),
        licenses
            .prop_map(|text| UpdateJob::default().with(JobField::Licenses, |spec| spec.request.licenses = text.into())),
        Just(UpdateJob::default().with(JobField::Sharing, |spec| spec.request.set_sharing(Sharing::Exclusive))),
        Just(UpdateJob::default().with(JobField::Partitions, |spec| spec.policy.partitions = "all".into())),
        any::<bool>().prop_map(|hold| UpdateJob::default().with(JobField::Hold, |spec| spec.policy.hold = hold)),
    ]
}

fn deed() -> impl Strategy<Value = Deed> {
    let partition = prop_oneof![
        Just(("MaxNodes", "1")),
        Just(("MaxNodes", "UNLIMITED")),
        Just(("MinNodes", "2")),
        Just(("MinNodes", "1")),
        Just(("MaxTime", "10")),
        Just(("MaxTime", "NONE")),
        Just(("OverSubscribe", "EXCLUSIVE")),
        Just(("OverSubscribe", "NO")),
        Just(("OverSubscribe", "FORCE:2")),
        Just(("MaxCPUsPerNode", "2")),
        Just(("MaxCPUsPerNode", "UNLIMITED")),
        Just(("MaxMemPerNode", "500")),
        Just(("State", "DOWN")),
        Just(("State", "UP")),
        Just(("Nodes", "a1,b1")),
        Just(("RootOnly", "YES")),
        Just(("AllowAccounts", "physics")),
        Just(("AllowAccounts", "ALL")),
    ];
    let node = prop_oneof![Just("a1"), Just("b1"), Just("c[1-2]")];
    prop_oneof![
        8 => flags().prop_map(Deed::Submit),
        6 => (0usize..20, update()).prop_map(|(job, update)| Deed::Update(job, Box::new(update))),
        1 => (0usize..20).prop_map(Deed::Cancel),
        4 => partition.prop_map(|(key, value)| Deed::Partition(key, value)),
        2 => (node, prop_oneof![Just("DRAIN"), Just("RESUME")]).prop_map(|(node, state)| Deed::Node(node, state)),
        2 => (1u64..5_000_000).prop_map(Deed::Time),
        3 => (prop_oneof![Just("r1"), Just("r2"), Just("r1,r2")], flags())
            .prop_map(|(names, flags)| Deed::SubmitTo(names, flags)),
        3 => reservation(),
        1 => prop::sample::select(&RESERVATIONS[..]).prop_map(Deed::Unreserve),
    ]
}

impl Scene {
    /// It does not matter here whether the command is allowed.
    fn carry_out(&mut self, deed: Deed) {
        let target = |job: usize| JobTarget { sluid: 1 + job as u64, ..JobTarget::default() };
        let body = match deed {
            Deed::Submit(flags) => return drop(self.submit(spec(&flags))),
            Deed::SubmitTo(names, flags) => {
                let mut spec = spec(&flags);
                spec.policy.reservation = names.into();
                return drop(self.submit(spec));
            }
            Deed::Time(ms) => {
                self.now_ms += ms;
                return self.advance();
            }
            Deed::Reserve(in_ms, put) => {
                Body::PutReservation(PutReservation { start_ms: Some(self.now_ms + in_ms), ..*put })
            }
            Deed::Unreserve(name) => {
                Body::DeleteReservation(DeleteReservation { name: name.into(), groups: Vec::new() })
            }
            Deed::Update(job, update) => Body::UpdateJob(UpdateJob { target: Some(target(job)), ..*update }),
            Deed::Cancel(job) => Body::CancelJobs(CancelJobs { targets: vec![target(job)], ..CancelJobs::default() }),
            Deed::Partition(key, value) => Body::UpdatePartition(UpdatePartition {
                name: "debug".into(),
                keys: [(key.to_owned(), value.to_owned())].into(),
                ..UpdatePartition::default()
            }),
            Deed::Node(names, state) => Body::UpdateNode(UpdateNode {
                names: names.into(),
                state: state.into(),
                reason: Some("test".into()),
                ..UpdateNode::default()
            }),
        };
        self.client(body);
    }

    /// Ends and repeats reservations, as the leader does.
    fn advance(&mut self) {
        let day_ms = 24 * 3_600_000;
        let due = self.cluster.reservations_due(self.now_ms);
        let next = |name: String, start_ms: u64| {
            let days = self.now_ms.saturating_sub(start_ms) / day_ms + 1;
            NextOccurrence { name, start_ms: start_ms + days * day_ms }
        };
        let reservations = due.into_iter().map(|row| next(row.name, row.start_ms)).collect();
        self.apply(Channel::Leader, None, Body::AdvanceReservations(AdvanceReservations { reservations }));
    }

    fn client(&mut self, body: Body) -> Outcome {
        let id = vec![self.index as u8; 16].into();
        let key = RequestKey { id, hash: vec![1; 32].into(), valid_until_ms: self.now_ms + 60_000 };
        self.apply(Channel::Client, Some(key), body)
    }
}

fn registration(at: u8, (name, sockets, cores, threads, memory): (&str, u32, u32, u32, u64)) -> RegisterNode {
    let hardware = Hardware {
        cpus: sockets * cores * threads,
        sockets,
        cores_per_socket: cores,
        threads_per_core: threads,
        real_memory_mib: memory,
        ..Hardware::default()
    };
    RegisterNode {
        name: name.into(),
        machine: vec![at; 32].into(),
        boot_id: "boot".into(),
        spool_id: vec![at; 16].into(),
        hardware: Some(hardware),
        address: "127.0.0.1:6818".into(),
        journal_complete: true,
        ..RegisterNode::default()
    }
}

fn spec(flags: &str) -> JobSpec {
    let class = class(flags);
    JobSpec {
        kind: JobKind::Alloc.into(),
        name: "job".into(),
        request: class.request,
        identity: Identity {
            uid: class.user,
            user_name: "somebody".into(),
            group_name: "root".into(),
            ..Identity::default()
        },
        policy: Policy { partitions: class.partitions.join(","), ..Policy::default() },
        timing: Timing { time_limit_s: class.time_limit_s, ..Timing::default() },
        exec: Exec { environment: None::<BlobRef>, ..Exec::default() },
        ..JobSpec::default()
    }
}

/// Plans until nothing is left to write. Only backfill may be left for a later cycle.
fn cycles_that_start(jobs: &[impl AsRef<str>]) -> usize {
    let mut scene = Scene::up();
    jobs.iter().for_each(|flags| drop(scene.submit(spec(flags.as_ref()))));
    let mut cycles = 0;
    loop {
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        assert!(cycles == 0 || plan.placements.iter().all(|it| it.backfill), "{:?}", plan.placements);
        let accepted = plan.placements.len() as u32;
        let outcome = scene.apply(Channel::Leader, None, Body::CommitPlan(plan));
        assert_eq!(outcome, Outcome::Planned { accepted, refused: Vec::new() });
        if accepted == 0 {
            break;
        }
        cycles += 1;
    }
    let last = Standing::of(&scene.cluster).plan(&Limits::default());
    assert_eq!((last.placements, last.waiting_jobs), (Vec::new(), Vec::new()));
    assert!(scene.cluster.check().is_empty());
    cycles
}

/// The second job has its cores, but not beside the first. So it waits for idle nodes, until the fourth takes some cores.
#[test]
fn a_plan_for_idle_nodes_can_leave_backfill_to_the_next_cycle() {
    let jobs = [
        "-n1 -c1 -t 60 --exclusive=user --user=1",
        "-n9 -c1 -t 60 --ntasks-per-node=2 --user=0",
        "-n1 -c1 -t 120 --gres=gpu:1 --user=1",
        "-n3 -c1 -t 60 --user=0",
    ];
    assert_eq!(cycles_that_start(&jobs), 2);
}

/// How many jobs start after each submit, ten minutes before a reservation of two cores and two licenses. Apply does not
/// count on jobs that end before then.
fn starts_before_a_reservation(jobs: [&str; 2], licenses: &str) -> [u32; 2] {
    let mut scene = Scene::up();
    let put = PutReservation {
        name: "r1".into(),
        create: true,
        duration_s: Some(60),
        core_counts: vec![2],
        licenses: Some("matlab:2".into()),
        users: Some(NameListChange { names: vec!["user".into()], uids: vec![0], ..NameListChange::default() }),
        ..PutReservation::default()
    };
    scene.carry_out(Deed::Reserve(600_000, Box::new(put)));
    jobs.map(|flags| {
        let mut spec = spec(flags);
        spec.request.licenses = licenses.into();
        scene.submit(spec);
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        let accepted = plan.placements.len() as u32;
        let outcome = scene.apply(Channel::Leader, None, Body::CommitPlan(plan));
        assert_eq!(outcome, Outcome::Planned { accepted, refused: Vec::new() }, "{flags}");
        accepted
    })
}

#[test]
fn a_job_passes_over_a_node_whose_free_cores_are_reserved_later() {
    let jobs = ["-n2 -c1 -t 60 --ntasks-per-node=2 --user=2", "-n1 -c1 -t 660 --gres=gpu:1 --user=1"];
    assert_eq!(starts_before_a_reservation(jobs, ""), [1, 1]);
}

#[test]
fn a_job_waits_if_the_free_licenses_are_reserved_later() {
    assert_eq!(starts_before_a_reservation(["-n1 -c1 -t 60 --user=2", "-n1 -c1 -t 660 --user=1"], "matlab"), [1, 0]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_is_planned_is_accepted_and_nothing_is_said_twice(jobs in prop::collection::vec(flags(), 1..14)) {
        cycles_that_start(&jobs);
    }

    /// The planner and apply use the same rules, so they agree whatever changed between two plans. A standing that
    /// follows each change plans as a new one does.
    #[test]
    fn what_is_planned_after_any_change_is_accepted(deeds in prop::collection::vec(deed(), 1..30)) {
        let mut scene = Scene::up();
        let mut standing = Standing::of(&scene.cluster);
        for deed in deeds {
            scene.carry_out(deed.clone());
            let anew = Standing::of(&scene.cluster).plan(&Limits::default());
            standing.follow(standing.look(&scene.cluster, 0));
            while !standing.is_complete() {
                standing.follow(standing.look(&scene.cluster, 0));
            }
            let plan = standing.plan(&Limits::default());
            prop_assert_eq!(&plan, &anew, "after {:?}", deed);
            let outcome = scene.apply(Channel::Leader, None, Body::CommitPlan(plan.clone()));
            let accepted = plan.placements.len() as u32;
            let agreed = Outcome::Planned { accepted, refused: Vec::new() };
            prop_assert_eq!(outcome, agreed, "after {:?}: {:?}", deed, plan.placements);
            let told = plan.waiting_jobs.iter().find(|waiting_job| waiting_job.detail.starts_with("Start refused"));
            prop_assert!(told.is_none(), "after {:?}: {:?}", deed, told);
        }
        prop_assert!(scene.cluster.check().is_empty());
    }

    #[test]
    fn a_job_alone_starts_if_it_is_feasible(flags in flags()) {
        let mut scene = Scene::up();
        let spec = spec(&flags);
        let possible = feasible(&scene.cluster.inventory(), &spec);
        if !matches!(scene.submit(spec), Outcome::Done(_)) {
            prop_assert!(possible.is_err(), "{:?}", possible);
            return Ok(());
        }
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        let limited = plan.waiting_jobs.iter().any(|v| v.reason == 12 || v.reason == 11);
        prop_assert_eq!(plan.placements.len() == 1 || limited, possible.is_ok(), "{:?} {:?}", plan, possible);
        prop_assert!(!matches!(possible, Err(Denial::Partition | Denial::NodeName)));
    }
}
