//! What it means for a site that a key or a word has no effect in Muster.
//!
//! A row names keys, words as `Key=word`, and with `Key=*` the words of a key that no other row has. A list of options
//! has no `*`, because the parser knows its words from here. A test holds that each key and word without effect has a row.
//! `muster adopt` stops at those that differ.

use Consequence::{Differs, Harmless};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::conf) enum Consequence {
    /// Jobs and nodes behave as in Slurm. The text says why.
    Harmless(&'static str),
    /// The text says what changes.
    Differs(&'static str),
}

/// Names are separated by blanks, and the words of one key by commas.
#[rustfmt::skip]
pub(in crate::conf) const ROWS: &[(&str, Consequence)] = &[
    ("AccountingStorageBackupHost AccountingStorageHost AccountingStorageParameters AccountingStoragePass AccountingStoragePort MaxDBDMsgs SlurmctldParameters=max_dbd_msg_action", Harmless("there is no slurmdbd and no database")),
    ("AuthInfo=cred_expire,ttl HashPlugin CommunicationParameters=block_null_hash", Harmless("Muster's credentials have their own hash and lifetime")),
    ("BatchStartTimeout EioTimeout EpilogMsgTime MessageTimeout TCPTimeout SlurmctldTimeout CommunicationParameters=host_unreach_retry_count,keepaliveinterval,keepaliveprobes,keepalivetime SchedulerParameters=step_retry_count,step_retry_time", Harmless("messages are repeated until they arrive, and failover needs no timeout")),
    ("BcastAddr TopologyParam=RoutePart,RouteTree", Harmless("files and messages reach the nodes by their `NodeAddr`")),
    ("CertgenParameters CertgenType CertmgrParameters CertmgrType TLSParameters=restd_cert_file,restd_cert_key_file,sackd_cert_file,sackd_cert_key_file,security_policy_version", Harmless("Muster issues its own certificates")),
    ("CommunicationParameters=DisableIPv4,NoAddrCache,NoCtldInAddrAny,getnameinfo_cache_timeout SlurmctldParameters=validate_nodeaddr_threads", Harmless("daemons use the configured addresses, of either family, and look names up again")),
    ("SlurmctldAddr", Harmless("commands and nodes find the leader by themselves")),
    ("DebugFlags DebugFlags=* FileDebug LogTimeFormat SlurmctldSyslogDebug SlurmdSyslogDebug SlurmSchedLogFile SlurmSchedLogLevel StdIODebug SyslogDebug DisableCleanup", Harmless("it only shapes Slurm's logs, or serves to debug Slurm")),
    ("HttpParserType UrlParserType PrEpParameters PrEpPlugins SlurmctldParameters=conmgr_connect_timeout,conmgr_max_connections,conmgr_quiesce_timeout,conmgr_read_timeout,conmgr_threads,conmgr_use_poll,conmgr_wait_write_delay,conmgr_write_timeout,enable_async_reply,enable_stepmgr,no_quick_restart,rl_log_freq SlurmdParameters=conmgr_connect_timeout,conmgr_max_connections,conmgr_quiesce_timeout,conmgr_read_timeout,conmgr_threads,conmgr_use_poll,conmgr_wait_write_delay,conmgr_write_timeout LaunchParameters=slurmstepd_memlock,slurmstepd_memlock_all SystemdTimeout", Harmless("it tunes the inside of Slurm's daemons")),
    ("SchedulerParameters=batch_sched_delay,bb_array_stage_cnt,bf_allow_magnetic_slot,bf_max_job_array_resv,bf_max_job_start,bf_max_time,bf_node_space_size,bf_one_resv_per_job,bf_running_job_reserve,bf_window_linear,bf_yield_interval,bf_yield_rpc_cnt,bf_yield_sleep,build_queue_timeout,correspond_after_task_cnt,defer,defer_batch,max_rpc_cnt,max_sched_time,no_backup_scheduling,partition_job_depth,sched_interval,sched_max_job_start,sched_min_interval DependencyParameters=max_depend_depth", Harmless("it limits the work of Slurm's scheduler. Muster's considers all jobs, whenever something changes")),
    ("CompleteWait SchedulerParameters=bf_topopt_iterations,reduce_completing_frag TopologyParam=TopoMaxSizeUnroll", Harmless("it only tunes how Slurm searches for a job's nodes")),
    ("SchedulerParameters=salloc_wait_nodes,sbatch_wait_nodes PrologFlags=DeferBatch,NoHold", Harmless("a job always starts when all its nodes are ready")),
    ("SchedulerParameters=max_submit_line_size", Harmless("a long line is cut, and its job runs")),
    ("GroupUpdateForce", Harmless("the leader looks up the groups at a submission, and again every `GroupUpdateTime`")),
    ("SlurmctldParameters=reconfig_on_restart", Harmless("nodes always have the active configuration")),
    ("ArchiveSuspend PurgeSuspendAfter", Harmless("these records are purged with their job")),
    ("DependencyParameters=disable_remote_singleton FederationParameters FederationParameters=fed_display", Harmless("there are no federations")),
    ("JobCompHost JobCompPass JobCompPassScript JobCompPort JobCompUser", Harmless("the feeds that Muster has need only `JobCompLoc`")),
    ("JobAcctGatherFrequency", Harmless("only the interval of tasks takes effect. Energy is sampled at `AcctGatherNodeFreq`")),
    ("MCSParameters PriorityParameters PrioritySiteFactorParameters", Harmless("it belongs to a plugin, which has its own row")),
    ("SwitchParameters", Harmless("only `imex_channel_count` takes effect. The other options belong to plugins that have their own row")),
    ("LaunchParameters=mpir_use_nodeaddr", Harmless("a debugger gets the host name of each task")),
    ("LaunchParameters=mem_sort,cray_net_exclusive,lustre_no_flush CommunicationParameters=CheckGhalQuiesce SchedulerParameters=no_env_cache,requeue_setup_env_fail SelectTypeParameters=OTHER_CONS_RES,OTHER_CONS_TRES SwitchType=generic", Harmless("it serves hardware or plugins that Slurm has dropped")),
    ("SchedulerParameters=Ignore_NUMA", Harmless("a NUMA node counts as a socket only with `numa_node_as_socket`")),
    ("PMIxCollFence PMIxDebug PMIxDirectConn PMIxDirectConnEarly PMIxDirectConnUCX PMIxDirectSameArch PMIxFenceBarrier PMIxNetDevicesUCX PMIxTlsUCX", Harmless("it tunes or traces the exchange between Slurm's PMIx servers. Muster's servers exchange their data through `srun`")),
    ("PMIxShareServerTopology", Harmless("each task finds the topology of its node by itself")),
    ("SlurmdHttpAuthParameters", Harmless("nodes serve no HTTP pages")),
    ("SrunArgs SrunPath", Harmless("it belongs to `scrun`")),

    ("AccountingStorageExternalHost", Differs("no other database gets the cluster's jobs")),
    ("ArchiveJobEnv ArchiveJobScript", Differs("scripts and environments are purged with their job, without an archive")),
    ("PurgeJobEnvAfter PurgeJobScriptAfter", Differs("scripts and environments stay until their job is purged")),
    ("AcctGatherEnergyType=*", Differs("this source of energy is not read")),
    ("AcctGatherFilesystemType AcctGatherInterconnectType AcctGatherProfileType", Differs("these measurements and profiles are not collected")),
    ("BurstBufferType=*", Differs("jobs get no such burst buffers")),
    ("GpuFreqDef", Differs("the frequencies of GPUs are not changed")),
    ("TaskPluginParam=SlurmdSpecOverride", Differs("the cgroup of the node daemon sets nothing aside: use `CpuSpecList` and `MemSpecLimit`")),
    ("JobCompType=*", Differs("no records are sent there")),
    ("JobSubmitPlugins=*", Differs("this plugin does not see the jobs")),
    ("LicenseParameters", Differs("licenses are counted in the default way")),
    ("LaunchParameters=disable_send_gids", Differs("tasks get the groups that the leader finds, not those of their node")),
    ("MCSPlugin", Differs("jobs with different labels share nodes")),
    ("NodeFeaturesPlugins=*", Differs("only `helpers.conf` changes features")),
    ("PrioritySiteFactorPlugin", Differs("site factors come only from `scontrol update`")),
    ("SchedulerParameters=bf_busy_nodes", Differs("planned starts do not prefer busy nodes")),
    ("SchedulerParameters=bf_min_age_reserve", Differs("a job gets a planned start however young it is")),
    ("SchedulerParameters=bf_topopt_enable", Differs("backfill compares no alternative placements")),
    ("SelectTypeParameters=MULTIPLE_SHARING_GRES_PJ,ONE_TASK_PER_SHARING_GRES", Differs("a job has parts of one GPU on a node, which all its tasks share")),
    ("SwitchType=cray_aries,hpe_slingshot", Differs("steps get no network id, so MPI between nodes fails where the fabric needs one")),
];

/// For a key, or for one of its words. The word may have a value.
pub(in crate::conf) fn consequence(key: &str, word: Option<&str>) -> Option<Consequence> {
    let Some(word) = word else { return find(|name| name == key) };
    let words_of = |name: &'static str| name.split_once('=').filter(|(own, _)| *own == key).map(|(_, words)| words);
    let has_word = |name| words_of(name).is_some_and(|words| super::has_word(&Vec::from_iter(words.split(',')), word));
    find(has_word).or_else(|| find(|name| words_of(name) == Some("*")))
}

/// The words of this key that the rows name. Each command asks for them, so only the rows that have the key are split.
pub(super) fn words_of(key: &str) -> impl Iterator<Item = &'static str> {
    let rows = ROWS.iter().filter(move |(names, _)| names.contains(key));
    let pairs = rows.flat_map(|(names, _)| names.split(' ')).filter_map(|name| name.split_once('='));
    pairs.filter(move |(own, _)| *own == key).flat_map(|(_, words)| words.split(','))
}

fn find(is_wanted: impl Fn(&'static str) -> bool) -> Option<Consequence> {
    ROWS.iter().find(|(names, _)| names.split(' ').any(&is_wanted)).map(|(_, consequence)| *consequence)
}

#[cfg(test)]
mod tests {
    use super::super::{GLOBAL, Key, NODE, PARTITION, POWER_ACTION, Support};
    use super::*;
    use crate::conf::{Kind, cgroup, mpi, oci};

    /// Each as its key and its word.
    fn without_effect() -> Vec<(&'static str, Option<&'static str>)> {
        let of_key = |key: &'static Key| {
            let is_inert = matches!(key.support, Support::Inert | Support::InertGuard);
            let mut found = Vec::from_iter(is_inert.then_some((key.name, None)));
            if let Some(acted) = key.acted_words().or((key.kind == Kind::Options).then(Vec::new)) {
                let others = key.known_words().into_iter().filter(|word| *word != "none" && !acted.contains(word));
                found.extend(others.map(|word| (key.name, Some(word))));
            }
            found
        };
        let tables = [GLOBAL, NODE, PARTITION, POWER_ACTION, cgroup::CGROUP, oci::OCI, mpi::KEYS];
        // GANG and WITHIN are words of the cluster, which Slurm ignores in a partition too.
        tables.into_iter().flatten().filter(|key| key.name != "PreemptMode").flat_map(of_key).collect()
    }

    #[test]
    fn each_key_and_word_without_effect_has_a_row() {
        let mut missing = without_effect();
        missing.retain(|(key, word)| consequence(key, *word).is_none());
        assert_eq!(missing, []);
    }

    #[test]
    fn no_row_names_what_acts() {
        let inert = without_effect();
        for name in ROWS.iter().flat_map(|(names, _)| names.split(' ')) {
            let is_inert = match name.split_once('=') {
                Some((key, "*")) => inert.iter().any(|(own, word)| *own == key && word.is_some()),
                Some((key, words)) => words.split(',').all(|word| inert.contains(&(key, Some(word)))),
                // The readers of these two report the words that have no effect.
                None => inert.contains(&(name, None)) || ["JobAcctGatherFrequency", "SwitchParameters"].contains(&name),
            };
            assert!(is_inert, "{name}");
        }
    }
}
