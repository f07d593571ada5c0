//! The replicated state: a struct of tables.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use muster_dialect::conf::parameters::{DRAGONFLY, EXTRA_CONSTRAINTS, TOPO_OPTIONAL};
use muster_proto::durable::{
    AdoptionRow, ArrayMailRow, AutomationRow, ConfigRow, Counters, FenceProbeRow, JoinTokenRow, MetaRow, PowerRule,
    ReplicaRow, TriggerRow, Trust, WorkRow,
};

use crate::accounting::{AccountPriorities, Accounting, AgeQueue, FairShares, Loads, Periods, Usages, fair_shares};
use crate::cluster::level::FEATURE_LEVEL_MAX;
use crate::cluster::tables::blobs::BlobTable;
use crate::cluster::tables::calls::CallTable;
use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::crontabs::CrontabTable;
use crate::cluster::tables::fences::FenceTable;
use crate::cluster::tables::jobs::JobTable;
use crate::cluster::tables::nodes::NodeTable;
use crate::cluster::tables::outbox::Outbox;
use crate::cluster::tables::partitions::PartitionTable;
use crate::cluster::tables::past_steps::PastSteps;
use crate::cluster::tables::recent::Recent;
use crate::cluster::tables::records::RecordTable;
use crate::cluster::tables::requests::RequestTable;
use crate::cluster::tables::reservations::ReservationTable;
use crate::cluster::tables::rows::Rows;
use crate::cluster::tables::watts::WattsInUse;
use crate::config::{InForce, Settings};
use crate::inventory::{Awaited, Extras, Inventory, InventoryNode, PowerRules, PriorityRules};
use crate::policy::priority::Priorities;
use crate::resources::licenses::FreeLicenses;

/// A feature level; by default that of this program.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Understands(u32);

impl Default for Understands {
    fn default() -> Self {
        Self(FEATURE_LEVEL_MAX)
    }
}

/// See the module. Each table owns its rows and indexes. Commands change them only through the functions of the tables.
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    /// Jobs.
    pub jobs: JobTable,
    /// Nodes.
    pub nodes: NodeTable,
    /// Partitions.
    pub partitions: PartitionTable,
    /// Accounts, users, associations and QOS.
    pub accounting: Arc<Accounting>,
    /// What the jobs of associations and QOS have now. Derived; empty if accounting is off.
    pub loads: Loads,
    /// Derived with `loads`.
    pub(crate) age_queue: AgeQueue,
    /// What associations and QOS have used.
    pub usages: Usages,
    /// The same by hour, day and month, for reports. Only periods that are not over.
    pub periods: Periods,
    /// Transactions, events, past reservations, and deleted accounts.
    pub records: RecordTable,
    /// Fence operations.
    pub fences: FenceTable,
    /// The last answers of the fence devices, by node.
    pub fence_probes: Rows<FenceProbeRow>,
    /// Reservations.
    pub reservations: ReservationTable,
    /// Rules of `muster power`, by name.
    pub power_rules: Rows<PowerRule>,
    /// The configuration versions that are kept, by version.
    pub configs: Rows<ConfigRow>,
    /// All replicas by id, including retired ones.
    pub replicas: Rows<ReplicaRow>,
    /// Tokens of `muster join`, by id.
    pub join_tokens: Rows<JoinTokenRow>,
    /// See [`Cluster::trust`].
    pub(crate) trust: Rows<Trust>,
    pub(crate) automation: Rows<AutomationRow>,
    /// Jobs that the nodes had otherwise than the restored state, by sluid.
    pub adoptions: Rows<AdoptionRow>,
    /// Steps of attempts that are over.
    pub past_steps: PastSteps,
    /// Remembered requests.
    pub requests: RequestTable,
    /// Scripts and environments.
    pub blobs: BlobTable,
    /// Mails that the leader has not sent yet.
    pub outbox: Outbox,
    /// Crontabs of `scrontab`.
    pub crontabs: CrontabTable,
    /// Triggers of `strigger`.
    pub triggers: Rows<TriggerRow>,
    /// What the mails about arrays will say.
    pub array_mails: Rows<ArrayMailRow>,
    /// Programs that the leader has to run.
    pub calls: CallTable,
    /// For the scheduler.
    pub recent: Recent,
    /// The newest feature level that this program supports. Not part of the state.
    pub(super) understands: Understands,
    pub(crate) meta: MetaRow,
    pub(crate) in_force: Option<Arc<InForce>>,
    pub(crate) work: Rows<WorkRow>,
    pub(crate) changed: ChangedRows,
    /// Events of the current batch.
    pub(crate) events: Vec<Event>,
    /// SLUIDs. Empty between two commands.
    pub(crate) changed_external_jobs: BTreeSet<u64>,
    /// Derived on first use.
    pub(super) inventory: OnceLock<Arc<Inventory>>,
    /// Derived on first use, and kept up to date as long as the inventory stays.
    pub(super) watts: OnceLock<WattsInUse>,
    /// Derived on first use.
    pub(super) account_priorities: OnceLock<Arc<AccountPriorities>>,
    /// Derived on first use, and kept until the tree, a share, the counted usage or the configuration changes.
    pub(super) fair_shares: OnceLock<Arc<FairShares>>,
    /// Replaced whenever associations or QOS change in more than limits that are no times. Only its address counts.
    pub(crate) time_limits: Arc<()>,
}

impl Cluster {
    /// The empty state, before the first log entry.
    pub fn new() -> Self {
        Self::default()
    }

    /// The same state in a program that supports only this feature level, for tests of rolling upgrades.
    #[must_use]
    pub fn of_level(self, understands: u32) -> Self {
        Self { understands: Understands(understands), ..self }
    }

    /// The newest feature level that this program supports.
    pub fn understands(&self) -> u32 {
        self.understands.0
    }

    /// Cluster time: the newest time stamp that was applied, ms since the epoch.
    pub fn now_ms(&self) -> u64 {
        self.meta.cluster_ms
    }

    /// Cluster time in seconds, as power budgets count it.
    pub fn now_s(&self) -> u32 {
        u32::try_from(self.now_ms() / 1_000).unwrap_or(u32::MAX - 1)
    }

    /// How often cluster time was set back.
    pub fn time_corrections(&self) -> u64 {
        self.meta.time_corrections.map_or(0, |corrections| corrections.count)
    }

    /// Identity of the cluster, counters, and the next free ids.
    pub fn meta(&self) -> &MetaRow {
        &self.meta
    }

    pub(crate) fn counters(&mut self) -> &mut Counters {
        self.meta.counters.get_or_insert_default()
    }

    /// Whether the cluster was created.
    pub fn is_founded(&self) -> bool {
        !self.meta.cluster_id.is_empty()
    }

    /// The configuration in force.
    pub fn config(&self) -> Option<&Arc<InForce>> {
        self.in_force.as_ref()
    }

    pub(crate) fn settings(&self) -> Option<&Settings> {
        self.config().map(|in_force| &in_force.settings)
    }

    /// The parts of the cluster that rarely change, for policy, placement and the scheduler. Kept until the
    /// configuration, partitions or nodes change.
    pub fn inventory(&self) -> Arc<Inventory> {
        self.borrow_inventory().clone()
    }

    pub(crate) fn borrow_inventory(&self) -> &Arc<Inventory> {
        self.inventory.get_or_init(|| Arc::new(self.take_inventory()))
    }

    /// What the priorities of jobs depend on.
    pub fn priorities(&self) -> Priorities {
        Priorities { inventory: self.inventory(), accounts: self.account_priorities().clone() }
    }

    pub(crate) fn account_priorities(&self) -> &Arc<AccountPriorities> {
        self.account_priorities.get_or_init(|| {
            let shares = self.fair_shares.get_or_init(|| Arc::new(self.fair_shares_anew())).clone();
            let priorities = AccountPriorities::new(self.accounting.clone(), shares);
            Arc::new(AccountPriorities { peaks: self.usages.peaks(), ..priorities })
        })
    }

    pub(super) fn fair_shares_anew(&self) -> FairShares {
        let formula = self.priority_rules().map(|rules| rules.formula).unwrap_or_default();
        fair_shares(&self.accounting, &self.usages.counted(), formula)
    }

    /// `None`: `priority/basic`.
    pub(crate) fn priority_rules(&self) -> Option<&PriorityRules> {
        self.borrow_inventory().priority.as_ref()
    }

    /// Called when fair share has to be computed again.
    pub(crate) fn forget_priorities(&mut self) {
        self.fair_shares.take();
        self.account_priorities.take();
    }

    /// Whether `--extra` chooses nodes.
    pub(crate) fn has_extra_constraints(&self) -> bool {
        self.config().is_some_and(|it| it.conf.has_word(&EXTRA_CONSTRAINTS))
    }

    /// Called when the configuration, partitions or nodes have changed.
    pub(crate) fn forget_inventory(&mut self) {
        self.inventory.take();
        self.watts.take();
        self.account_priorities.take();
    }

    fn take_inventory(&self) -> Inventory {
        let Some(config) = self.config() else { return Inventory::default() };
        let nodes = self.nodes.iter().filter(|node| !node.row.removed).map(|node| {
            let (index, name, weight) = (node.index(), node.name().to_owned(), node.weight());
            let mut total = node.total_for_jobs();
            if node.awaits_devices() {
                total = node.line.with_configured_devices(total);
            }
            if node.line.spec_cores != 0 {
                total.system_cores = (0..node.total().cores).filter(|core| !total.has_core(*core)).collect();
            }
            if node.line.restricted_cores_per_gpu != 0 {
                total.restrict_cores(node.line.restricted_cores_per_gpu);
            }
            total.uncounted_gres = node.line.uncounted_gres(node.found_gres());
            (
                InventoryNode { index, name, node_type: 0, weight },
                total,
                node.active_features(),
                self.inactive_features(node),
            )
        });
        let mut inventory = Inventory::new(
            config,
            nodes,
            self.partitions.iter().map(|partition| (**partition).clone()),
            &self.node_places(),
        );
        inventory.awaited = Awaited::of(&config.conf);
        inventory.are_trees_optional = config.conf.has_word(&TOPO_OPTIONAL);
        inventory.is_dragonfly = config.conf.has_word(&DRAGONFLY);
        inventory.helpers = self.feature_helpers().cloned();
        if self.has_extra_constraints() {
            let present = self.nodes.iter().filter(|node| !node.row.removed);
            inventory.extras = Extras::of(present.map(|node| node.row.extra.as_deref().unwrap_or_default()));
        }
        let external = self.nodes.iter().filter(|node| node.row.external);
        inventory.external = external.filter_map(|node| inventory.position_of(node.index())).collect();
        inventory.licenses.extend(self.accounting.server_licenses());
        inventory.power = PowerRules::of(self.power_rules.iter(), &inventory);
        inventory
    }

    /// Licenses that are not in use. A new configuration may have fewer than are in use.
    pub fn licenses_free(&self) -> FreeLicenses {
        let mut free = FreeLicenses(self.borrow_inventory().licenses.clone());
        free.take(self.jobs.licenses_used());
        free.take(&self.accounting.license_deficits(self.jobs.licenses_used()));
        free
    }

    /// See [`crate::cluster::tables::changed_rows`].
    pub fn digest(&self) -> u128 {
        self.changed.digest()
    }
}
