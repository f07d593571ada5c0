//! Account, QOS and workload key of a job, and the limits that hold at submit.

use std::sync::Arc;

use muster_dialect::errno;
use muster_dialect::qos::QosFlag;
use muster_proto::durable::JobSpec;

use crate::accounting::{Association, Group, NORMAL_QOS, Owner, Qos};
use crate::cluster::command_result::Refusal;
use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::job_limits::lift_limits;
use crate::cluster::tables::cluster::Cluster;
use crate::config::Partition;
use crate::policy::limit::Demand;
use crate::resources::JobClass;

impl Cluster {
    /// As in Slurm without enforcement, the user's default account pays for a job that names an account which is not the
    /// user's. A user who has no association to fall back on keeps the name.
    pub(super) fn replace_foreign_account(&self, spec: &mut JobSpec, partitions: &[Arc<Partition>]) {
        let Some(settings) = self.settings().filter(|settings| settings.accounting) else { return };
        if !self.has(Feature::ForeignAccounts) || settings.enforce_accounting.associations {
            return;
        }
        let name = &spec.identity.user_name;
        let Some(user) = self.accounting.users.get(name) else { return };
        let is_own = |account: &str| {
            partitions.iter().any(|rules| self.accounting.association_of(name, account, &rules.name).is_some())
        };
        if !is_own(&spec.policy.account.to_lowercase()) && is_own(&user.default_account) {
            spec.policy.account.clone_from(&user.default_account);
        }
    }

    /// Fills in what the user left out, and checks what `AccountingStorageEnforce` names.
    pub(crate) fn complete_accounting(&self, spec: &mut JobSpec, partitions: &[Arc<Partition>]) -> Result<(), Refusal> {
        lift_limits(spec, None);
        let Some(settings) = self.settings().filter(|settings| settings.accounting) else { return Ok(()) };
        let enforce = settings.enforce_accounting;
        let policy = &mut spec.policy;
        policy.account = policy.account.to_lowercase();
        if policy.account.is_empty()
            && let Some(user) = self.accounting.users.get(&spec.identity.user_name)
        {
            policy.account.clone_from(&user.default_account);
        }
        let of = |rules: &Arc<Partition>| {
            self.accounting.association_of(&spec.identity.user_name, &policy.account, &rules.name)
        };
        let associations: Option<Vec<&Arc<Association>>> = partitions.iter().map(of).collect();
        if associations.is_none() && enforce.associations {
            return Err(errno::ESLURM_INVALID_ACCOUNT.into());
        }
        let associations = associations.unwrap_or_default();
        policy.qos = policy.qos.to_lowercase();
        if policy.qos.is_empty() {
            let default = associations
                .first()
                .and_then(|own| self.accounting.default_qos(own).or_else(|| self.accounting.only_qos(own)));
            default.unwrap_or(NORMAL_QOS).clone_into(&mut policy.qos);
        }
        let is_granted = policy.granted.is_some_and(|granted| granted.qos);
        let is_allowed = |own: &&Arc<Association>| is_granted || self.accounting.allows_qos(own, &policy.qos);
        let Some(qos) =
            self.accounting.qos.get(&policy.qos).filter(|_| !enforce.qos || associations.iter().all(is_allowed))
        else {
            return Err(errno::ESLURM_INVALID_QOS.into());
        };
        if enforce.qos && qos.has(QosFlag::RequiresReservation) && policy.reservation.is_empty() {
            return Err(errno::ESLURM_INVALID_QOS.into());
        }
        if self.is_share_of_partition(qos) {
            return Err(errno::ESLURM_INVALID_QOS.into());
        }
        lift_limits(spec, Some(qos));
        self.complete_wckey(spec, enforce.wckeys)?;
        self.limit_by_wall(spec, partitions);
        Ok(())
    }

    /// The limits of such a QOS are shares of its partition, so they would mean something else for a job that names it.
    fn is_share_of_partition(&self, qos: &Qos) -> bool {
        qos.has(QosFlag::Relative) && self.partitions.iter().any(|rules| rules.qos == qos.row.name)
    }

    /// A job without a key gets the user's default, with a `*` before it.
    pub(super) fn complete_wckey(&self, spec: &mut JobSpec, enforce: bool) -> Result<(), Refusal> {
        let user = self.accounting.users.get(&spec.identity.user_name);
        let key = &mut spec.policy.wckey;
        if key.is_empty() {
            let tracks = self.config().is_some_and(|config| config.conf.track_wckey);
            let default = user.map_or("", |user| &user.default_wckey);
            *key = if tracks { format!("*{default}") } else { String::new() };
        }
        let name = key.trim_start_matches('*');
        let is_known = user.is_some_and(|user| user.wckeys.iter().any(|own| own == name));
        if enforce && !is_known { Err(errno::ESLURM_INVALID_WCKEY.into()) } else { Ok(()) }
    }

    /// A job without a time limit gets the longest one that its limits allow, if the partition has no default.
    fn limit_by_wall(&self, spec: &mut JobSpec, partitions: &[Arc<Partition>]) {
        let Some(first) = partitions.first().filter(|first| first.default_time_s.is_none()) else { return };
        if spec.timing.time_limit_s.is_none() {
            spec.timing.time_limit_s = self.longest_allowed_s(&JobClass::of(spec), first);
        }
    }

    /// Limits of submitted jobs, and with `DenyOnLimit` all that the job breaks by itself.
    /// `counted`: groups that count the job already.
    pub(crate) fn check_account_limits(&self, spec: &JobSpec, tasks: u64, counted: &[Group]) -> Result<(), Refusal> {
        let (class, inventory, check) = (JobClass::of(spec), self.inventory(), self.limit_check());
        let Some(partition) = class.partitions.first().and_then(|name| inventory.partitions.get(name)) else {
            return Ok(());
        };
        let owner = Owner::of(&class, &partition.rules.name);
        check.may_submit(&owner, tasks, counted)?;
        if owner.qos(&self.accounting).any(|qos| qos.has(QosFlag::DenyOnLimit)) {
            let mut least = Demand::least(&class, partition, &inventory);
            if !least.tres.gres.is_empty() {
                least.of_most_nodes = Some(Demand::with_nodes(1, &class, partition, &inventory));
            }
            check.may_ever_start(&owner, &least)?;
        }
        Ok(())
    }
}
