//! `FoundCluster`, `ApplyConfig`, `RaiseFeatureLevel`: creation of the cluster, and its configuration.

use muster_dialect::conf::extensions::is_only_filter;
use muster_dialect::errno;
use muster_proto::durable::{Answer, ApplyConfig, ConfigFiles, ConfigRow, FoundCluster, Origin};

use crate::accounting::UsageReset;
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::config::InForce;

/// Configuration versions that are kept.
pub(crate) const CONFIG_VERSIONS_MAX: usize = 64;
/// Bytes of each text in the history of a version: its reason, and the path of its files.
const CONFIG_NOTE_BYTES_MAX: usize = 4_096;
/// `PriorityType=priority/basic`: the first job's priority.
const PRIORITY_FIRST: u32 = 4_294_901_759;

impl Cluster {
    pub(crate) fn found_cluster(&mut self, origin: &Origin, command: &FoundCluster) -> CommandResult {
        require_admin(origin)?;
        if self.is_founded() {
            return Err(Refusal::new(errno::ESLURM_DISABLED, "the cluster exists"));
        }
        if command.cluster_id.len() != 16 || command.feature_level > self.understands() {
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, "cluster id or feature level"));
        }
        let files = command.config.clone().unwrap_or_default();
        let in_force = parse(1, &files)?;
        let meta = &mut self.meta;
        meta.cluster_id = command.cluster_id.clone();
        meta.cluster_name = command.cluster_name.clone();
        meta.generation = command.generation;
        meta.feature_level = command.feature_level;
        meta.founded_level = command.feature_level;
        meta.next_sluid = 1;
        meta.next_job_id = in_force.settings.first_job_id;
        meta.next_epoch = 1;
        meta.next_replica = 1;
        meta.next_signal = 1;
        meta.next_outbox = 1;
        meta.next_work = 1;
        meta.next_priority = PRIORITY_FIRST;
        self.make_first_accounts();
        self.put_in_force(in_force, origin, &ApplyConfig { why: "muster init".to_owned(), ..ApplyConfig::default() });
        Ok(Answer { version: 1, ..done() })
    }

    pub(crate) fn apply_config(&mut self, origin: &Origin, command: &ApplyConfig) -> CommandResult {
        require_admin(origin)?;
        let current = self.meta.config_version;
        if command.why.len().max(command.source.len()) > CONFIG_NOTE_BYTES_MAX {
            let why = format!("the reason or the path is longer than {CONFIG_NOTE_BYTES_MAX} bytes");
            return Err(Refusal::new(errno::SLURM_ERROR, why));
        }
        let files = command.files.clone().unwrap_or_default();
        // Before the base is compared: many hosts may send the same files at once.
        let before = self.config().cloned();
        if before.as_ref().is_some_and(|in_force| in_force.files == files) {
            self.reset_changes(command, before.as_deref());
            return Ok(Answer { version: current, ..done() });
        }
        if command.base_version != 0 && command.base_version != current {
            let message =
                format!("stale base: version {current} has replaced version {} meanwhile", command.base_version);
            return Err(Refusal::new(errno::ESLURM_TRANSITION_STATE_NO_UPDATE, message));
        }
        let in_force = parse(current + 1, &files)?;
        if in_force.settings.cluster_name != self.meta.cluster_name {
            return Err(Refusal::new(errno::ESLURM_INVALID_CLUSTER_NAME, "ClusterName does not change"));
        }
        let in_force = self.carry_dynamic_nodes(in_force)?;
        self.put_in_force(in_force, origin, command);
        self.reset_changes(command, before.as_deref());
        Ok(Answer { version: current + 1, ..done() })
    }

    /// Resets the changes made with `scontrol`, unless the command only replaces `job_submit.lua`. Slurm keeps them then too.
    fn reset_changes(&mut self, command: &ApplyConfig, before: Option<&InForce>) {
        match before {
            Some(before) if command.keeps_changes => self.reset_changed_settings(before),
            _ if is_only_filter(&command.source) => {}
            _ => self.on_reconfigure(),
        }
    }

    /// Allows the commands of this level from the next log entry on. Every replica has reported that its program
    /// supports the level, and later ones must too. A program that does not support it stops here. A level never falls.
    pub(crate) fn raise_feature_level(&mut self, level: u32) -> Outcome {
        let now = self.meta.feature_level;
        if level < now {
            let why = format!("feature level {now} is in force already");
            return Refusal::new(errno::ESLURM_NOT_SUPPORTED, why).into();
        }
        let unable = self.replicas.iter().filter(|row| !row.retired && row.feature_level < level);
        let unable: Vec<&str> = unable.map(|row| row.name.as_str()).collect();
        if !unable.is_empty() {
            let why = format!("feature level {level} is beyond {}: upgrade there first", unable.join(", "));
            return Refusal::new(errno::ESLURM_NOT_SUPPORTED, why).into();
        }
        if level > self.understands() {
            return Outcome::Halt(format!("feature level {level} is newer than this version"));
        }
        self.meta.feature_level = level;
        self.give_nodes_their_lines();
        self.forget_inventory();
        self.recent.forget();
        if self.feature_helpers().is_some() {
            self.follow_feature_helpers(false);
        }
        Outcome::Done(Answer { version: u64::from(level), ..done() })
    }

    fn put_in_force(&mut self, in_force: InForce, origin: &Origin, command: &ApplyConfig) {
        let version = in_force.version;
        let row = ConfigRow {
            version,
            files: Some(in_force.files.clone()),
            applied_ms: self.now_ms(),
            by_uid: origin.uid,
            by_user: origin.user_name.clone(),
            host: origin.host.clone(),
            source: command.source.clone(),
            why: command.why.clone(),
        };
        self.configs.put(version, row, &mut self.changed);
        self.forget_old_versions(is_only_filter(&command.source));
        self.meta.config_version = version;
        let counted = self.settings().is_some_and(|settings| settings.accounting);
        let counts = in_force.settings.accounting;
        self.take_nodes_of(in_force);
        if counts != counted {
            (self.loads, self.age_queue) = self.loads_anew();
        }
        let resets_usage = self.priority_rules().is_some_and(|rules| rules.usage_reset == UsageReset::Now);
        if resets_usage && !is_only_filter(&command.source) {
            self.decay_usage(0);
        }
        self.events.push(Event::ConfigChanged { version });
        self.events.push(Event::ScheduleAgain);
    }

    /// Saved filters and the other versions are counted apart, because a script may be generated every few minutes.
    fn forget_old_versions(&mut self, of_filters: bool) {
        let of_kind = self.configs.iter().filter(|row| is_only_filter(&row.source) == of_filters);
        let versions: Vec<u64> = of_kind.map(|row| row.version).collect();
        for version in versions.iter().rev().skip(CONFIG_VERSIONS_MAX) {
            self.configs.remove(version, &mut self.changed);
        }
    }
}

fn parse(version: u64, files: &ConfigFiles) -> Result<InForce, Refusal> {
    // Slurm has no error number for invalid files that would say more than the message.
    InForce::parse(version, files).map_err(|errors| Refusal::new(errno::SLURM_ERROR, errors.join("\n")))
}
