//! A small cluster, and the rows that a store would contain.

use std::collections::BTreeMap;

use muster_model::cluster::{Changes, Cluster, FEATURE_LEVEL_MAX, Outcome, Row, Table};
use muster_model::sched::Standing;
use muster_proto::durable::{
    AccountingChange, AddAccounts, AddUsers, Batch, ChangeAccounting, Channel, Command, ConfigFile, ConfigFiles,
    FoundCluster, Hardware, Origin, RegisterNode, RequestKey, accounting_change::Change, command::Body,
};

/// Settings of SelectType that count different resources.
const SELECTS: [&str; 6] = [
    "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory",
    "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core",
    "SelectType=select/cons_tres\nSelectTypeParameters=CR_CPU_Memory\nDefMemPerCPU=100",
    "SelectType=select/cons_tres\nSelectTypeParameters=CR_Socket_Memory\nMaxMemPerCPU=500",
    "SelectType=select/linear",
    "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory,CR_ONE_TASK_PER_CORE\nMaxMemPerNode=3000",
];

const REST: &str = "ClusterName=fuzz
SlurmctldHost=vm
SlurmUser=root
GresTypes=gpu
Licenses=matlab:2,ansys:5
PriorityType=priority/basic
MaxArraySize=101
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageEnforce=associations,limits
NodeName=n[1-2] CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=4000 Gres=gpu:2 Features=fast State=UNKNOWN
NodeName=n[3-4] CPUs=4 Sockets=1 CoresPerSocket=4 ThreadsPerCore=1 RealMemory=4000 Gres=gpu:2 Features=slow Weight=5 State=UNKNOWN
PartitionName=debug Nodes=n[1-4] Default=YES MaxTime=INFINITE State=UP
PartitionName=short Nodes=n[1-2] MaxTime=30 DefaultTime=10 State=UP PriorityTier=3
PartitionName=two Nodes=n[1-4] MaxNodes=2 MaxTime=60 State=UP
PartitionName=min Nodes=n[1-4] MinNodes=2 MaxTime=60 State=UP
PartitionName=whole Nodes=n[2-4] OverSubscribe=EXCLUSIVE State=UP
PartitionName=user Nodes=n[1-4] ExclusiveUser=YES State=UP
PartitionName=cap Nodes=n[1-4] MaxCPUsPerNode=3 State=UP
PartitionName=mem Nodes=n[1-4] DefMemPerNode=1500 MaxMemPerNode=2000 State=UP
";

pub(crate) const ACCOUNT: &str = "physics";
/// The names and uids of the users who submit jobs.
pub(crate) const USERS: [(&str, u32); 2] = [("alice", 1_001), ("bob", 1_002)];

/// (sockets, cores of each, threads of each) of n1 to n4.
const MACHINES: [(u32, u32, u32); 4] = [(2, 2, 2), (2, 2, 2), (1, 4, 1), (1, 4, 1)];

/// See the module.
#[derive(Clone)]
pub(crate) struct World {
    pub(crate) cluster: Cluster,
    /// Follows the cluster, as that of a leader does.
    pub(crate) standing: Standing,
    disk: BTreeMap<(Table, Vec<u8>), Vec<u8>>,
    pub(crate) index: u64,
    pub(crate) now_ms: u64,
}

thread_local! {
    /// One for each of `SELECTS`, because reading a configuration takes longer than most runs.
    static NEW: [World; SELECTS.len()] = SELECTS.map(World::with);
}

impl World {
    /// A cluster with four running nodes. `select` chooses one of six settings.
    pub(crate) fn new(select: u8) -> Self {
        NEW.with(|new| new[usize::from(select) % new.len()].clone())
    }

    fn with(select: &str) -> Self {
        let mut world = Self {
            cluster: Cluster::new(),
            standing: Standing::default(),
            disk: BTreeMap::new(),
            index: 0,
            now_ms: 1_800_000_000_000,
        };
        let file = ConfigFile { path: "/etc/slurm/slurm.conf".to_owned(), text: format!("{REST}{select}\n") };
        let founded = world.lead(Body::FoundCluster(FoundCluster {
            cluster_id: vec![7; 16].into(),
            cluster_name: "fuzz".to_owned(),
            generation: 1,
            config: Some(ConfigFiles { files: vec![file] }),
            feature_level: FEATURE_LEVEL_MAX,
        }));
        assert!(matches!(founded, Outcome::Done(_)), "{founded:?}");
        (1u8..).zip(MACHINES).for_each(|(number, machine)| world.register(number, machine));
        world.add_users();
        world
    }

    /// Both users of the jobs belong to one account.
    fn add_users(&mut self) {
        let accounts = vec![ACCOUNT.to_owned()];
        let account = Change::AddAccounts(AddAccounts { names: accounts.clone(), ..AddAccounts::default() });
        let names = USERS.map(|(name, _)| name.to_owned()).into();
        for change in [account, Change::AddUsers(AddUsers { names, accounts, ..AddUsers::default() })] {
            let added = self.change_accounting(change);
            assert!(matches!(added, Outcome::Done(_)), "{added:?}");
        }
    }

    /// Applies a change that root makes with sacctmgr.
    pub(crate) fn change_accounting(&mut self, change: Change) -> Outcome {
        let changes = vec![AccountingChange { change: Some(change) }];
        self.client(0, Body::ChangeAccounting(ChangeAccounting { changes }))
    }

    fn register(&mut self, number: u8, (sockets, cores_per_socket, threads_per_core): (u32, u32, u32)) {
        let hardware = Hardware {
            cpus: sockets * cores_per_socket * threads_per_core,
            sockets,
            cores_per_socket,
            threads_per_core,
            real_memory_mib: 4_000,
            ..Hardware::default()
        };
        let registered = self.node(Body::RegisterNode(RegisterNode {
            name: format!("n{number}"),
            machine: vec![number; 32].into(),
            boot_id: "boot".to_owned(),
            spool_id: vec![number; 16].into(),
            hardware: Some(hardware),
            journal_complete: true,
            ..RegisterNode::default()
        }));
        assert!(matches!(registered, Outcome::Done(_)), "{registered:?}");
    }

    /// Applies one command, stores its rows, and checks every invariant.
    pub(crate) fn apply(&mut self, command: Command) -> Outcome {
        self.index += 1;
        self.now_ms += 10;
        let batch = Batch {
            stamp_ms: self.now_ms,
            time_corrections: 0,
            feature_level: FEATURE_LEVEL_MAX,
            generation: 1,
            commands: vec![command],
        };
        let mut changes = Changes::default();
        let outcome = self.cluster.apply(self.index, &batch, &mut changes).remove(0);
        for row in changes.rows {
            match row.value {
                Some(value) => self.disk.insert((row.table, row.key), value),
                None => self.disk.remove(&(row.table, row.key)),
            };
        }
        let violations = self.cluster.check();
        assert!(violations.is_empty(), "{violations:?} after {:?}", batch.commands);
        outcome
    }

    /// Applies a command of the leader.
    pub(crate) fn lead(&mut self, body: Body) -> Outcome {
        self.by(0, Channel::Leader, body)
    }

    /// Applies a command of a node daemon.
    pub(crate) fn node(&mut self, body: Body) -> Outcome {
        self.by(0, Channel::Node, body)
    }

    /// Applies a command of a user; 0 is root.
    pub(crate) fn client(&mut self, uid: u32, body: Body) -> Outcome {
        self.by(uid, Channel::Client, body)
    }

    fn by(&mut self, uid: u32, channel: Channel, body: Body) -> Outcome {
        let origin = Origin { uid, gid: uid, channel: channel.into(), admin: uid == 0, ..Origin::default() };
        let mut id = [0; 16];
        id[..8].copy_from_slice(&self.index.to_be_bytes());
        let id = id.to_vec().into();
        let key = RequestKey { id, hash: vec![1; 32].into(), valid_until_ms: self.now_ms + 60_000 };
        let request = (channel == Channel::Client).then_some(key);
        self.apply(Command { origin: Some(origin), request, body: Some(body) })
    }

    /// Checks that a replica which starts from the stored rows has the same state.
    pub(crate) fn check_reload(&self) {
        let mut again = Cluster::new();
        for ((table, key), value) in self.disk.iter().filter(|((table, _), _)| table.in_memory()) {
            let row = Row { table: *table, key: key.clone(), value: Some(value.clone()) };
            again.load(row).expect("a stored row loads");
        }
        again.loaded().expect("stored rows fit together");
        assert!(again.digest() == self.cluster.digest(), "what was stored is not the live state");
        assert_eq!(again.check(), vec![]);
    }
}
