//! The members of the document of `scontrol show config`, from the rows of its text.

use muster_dialect::conf::Config;
use muster_dialect::time::parse_seconds;
use serde_json::{Map, Value as Json, json};

use super::shape::{bound, optional};
use super::writer::Writer;

const TEXTS: &str = "AccountingStorageBackupHost AccountingStorageExternalHost AccountingStorageHost AccountingStorageType \
    AcctGatherFilesystemType AcctGatherInterconnectType AcctGatherProfileType AuthAltParameters AuthInfo AuthType BurstBufferType \
    CertgenType CertmgrParameters CertmgrType ClusterName CpuFreqDef CredType DataParserParameters GpuFreqDef HashPlugin \
    HealthCheckProgram HttpParserType InteractiveStepOptions JobAcctGatherType JobCompHost JobCompLoc JobCompParams JobCompType \
    JobCompUser LogTimeFormat MailDomain MailProg MCSPlugin MetricsType MpiDefault NamespaceType PluginDir PlugStackConfig \
    PreemptType PrEpParameters PriorityCalcPeriod PriorityDecayHalfLife PriorityMaxAge PriorityParameters \
    PrioritySiteFactorParameters PrioritySiteFactorPlugin PriorityType PriorityUsageResetPeriod PriorityWeightTRES ProctrackType \
    RebootProgram ResumeFailProgram ResumeProgram ResvEpilog ResvProlog SchedulerType SelectType SlurmctldAddr SlurmctldDebug \
    SlurmctldLogFile SlurmctldPidFile SlurmctldPrimaryOffProg SlurmctldPrimaryOnProg SlurmctldSyslogDebug SlurmdDebug \
    SlurmdLogFile SlurmdPidFile SlurmdSpoolDir SlurmdSyslogDebug SlurmSchedLogFile SrunEpilog SrunProlog StateSaveLocation \
    SuspendProgram SwitchType TaskEpilog TaskProlog TLSType TmpFS TopologyPlugin UnkillableStepProgram UrlParserType";
const LISTS: &str = "AccountingStorageEnforce AccountingStorageParameters AccountingStorageTRES AccountingStoreFlags \
    AcctGatherEnergyType AuthAltTypes BcastExclude BcastParameters CertgenParameters CliFilterParameters CliFilterPlugins \
    CommunicationParameters CpuFreqGovernors DebugFlags DependencyParameters EnforcePartLimits FederationParameters GresTypes \
    HealthCheckNodeState JobAcctGatherFrequency JobAcctGatherParams JobDefaults JobSubmitPlugins LaunchParameters \
    LicenseParameters Licenses MCSParameters MetricsAuthUsers MetricsParameters MpiParams NodeFeaturesPlugins PreemptParameters \
    PrEpPlugins PrivateData PrologFlags PropagateResourceLimits PropagateResourceLimitsExcept ReconfigFlags RequeueExit \
    RequeueExitHold SchedulerParameters ScronParameters SelectTypeParameters SlurmctldParameters SlurmdParameters \
    SuspendExcNodes SuspendExcParts SuspendExcStates SwitchParameters TaskPlugin TaskPluginParam TLSParameters TopologyParam \
    X11Parameters";
const NUMBERS: &str = "AccountingStoragePort AcctGatherNodeFreq BatchStartTimeout CompleteWait EioTimeout EpilogMsgTime \
    FairShareDampeningFactor FirstJobId GroupUpdateTime HealthCheckInterval HealthCheckTimeout InactiveLimit JobCompPort KillWait \
    MaxArraySize MaxBatchRequeue MaxDBDMsgs MaxJobCount MaxJobId MaxNodeCount MaxStepCount MaxTasksPerNode MessageTimeout \
    MinJobAge OverTimeLimit PriorityWeightAge PriorityWeightAssoc PriorityWeightFairshare PriorityWeightJobSize \
    PriorityWeightPartition PriorityWeightQOS ResumeRate ResumeTimeout ResvOverRun SchedulerTimeSlice SlurmctldPort \
    SlurmctldTimeout SlurmdPort SlurmdTimeout SlurmSchedLogLevel SuspendRate SuspendTimeout TCPTimeout TreeWidth \
    UnkillableStepTimeout VSizeFactor WaitTime";
const SWITCHES: &str = "GroupUpdateForce JobFileAppend JobRequeue KillOnBadExit PriorityFavorSmall";
const PROGRAMS: &str = "Epilog EpilogSlurmctld Prolog PrologSlurmctld";
/// Keys of JSON for options of `CommunicationParameters`.
const OF_COMMUNICATION: [(&str, &str); 5] = [
    ("GetNameInfoCacheTimeout", "getnameinfo_cache_timeout"),
    ("HostUnreachRetryCount", "host_unreach_retry_count"),
    ("KeepaliveInterval", "keepaliveinterval"),
    ("KeepaliveProbes", "keepaliveprobes"),
    ("KeepaliveTime", "keepalivetime"),
];
/// Slurm's number for `UNLIMITED`.
const UNLIMITED: u64 = 65_535;

/// `rows`: as the text has them, but `BOOT_TIME` in ms.
pub fn configuration(out: &mut Writer<'_>, config: &Config, rows: &[(String, String)]) {
    let rows = Rows(rows);
    let mut keys = Map::new();
    let mut put = |names: &str, value: &dyn Fn(&str) -> Json| {
        keys.extend(names.split_whitespace().map(|name| (name.to_owned(), value(name))));
    };
    put(TEXTS, &|name| rows.text(name).into());
    put(LISTS, &|name| rows.list(name).into());
    put(NUMBERS, &|name| rows.number(name).unwrap_or(0).into());
    put(SWITCHES, &|name| matches!(rows.text(name), "1" | "yes").into());
    put(PROGRAMS, &|name| rows.numbered(name).collect());
    for (name, option) in OF_COMMUNICATION {
        let given =
            rows.list("CommunicationParameters").into_iter().find_map(|it| it.strip_prefix(option)?.strip_prefix('='));
        put(name, &|_| given.and_then(|number| number.parse::<u64>().ok()).unwrap_or(0).into());
    }
    keys.extend(derived(config, &rows).as_object().cloned().unwrap_or_default());
    // Slurm's text has the defaults of these two, and its JSON has not.
    for (name, nothing) in [("CpuFreqGovernors", json!([])), ("HealthCheckTimeout", json!(0))] {
        keys.extend(config.setting(name).is_none().then(|| (name.to_owned(), nothing)));
    }
    out.key("slurm_conf").tree(&keys.into());
    let boot_s = rows.number("BOOT_TIME").unwrap_or(0) / 1_000;
    out.key("slurm_conf_meta").tree(&json!({
        "LastUpdate": boot_s,
        "BOOT_TIME": boot_s,
        "ClusterId": optional(Some(0)),
        "HashValue": 0,
        "NEXT_JOB_ID": optional(rows.number("NEXT_JOB_ID")),
        "SLURM_CONF": rows.text("SLURM_CONF"),
        "SLURM_VERSION": rows.text("SLURM_VERSION"),
    }));
}

/// The keys that are no copy of one row.
fn derived(config: &Config, rows: &Rows<'_>) -> Json {
    let uid =
        |name| rows.text(name).rsplit_once('(').and_then(|(_, uid)| uid.trim_end_matches(')').parse::<u32>().ok());
    let word = |name, words: [&'static str; 3]| words[rows.number(name).unwrap_or(0).min(2) as usize];
    let ports = |name| Vec::from_iter(rows.text(name).split('-').map(|port| port.parse::<u32>().unwrap_or(0)));
    let (srun, own) = (ports("SrunPortRange"), ports("SlurmctldPort"));
    let is_on = |name: &&str| rows.text(name) == "yes";
    let mut priority = rows.list("PriorityFlags");
    priority
        .extend((!priority.contains(&"NO_FAIR_TREE") && !priority.contains(&"DEPTH_OBLIVIOUS")).then_some("FAIR_TREE"));
    let families = [
        ("IPv4", !rows.has("CommunicationParameters", "DisableIPv4")),
        ("IPv6", rows.has("CommunicationParameters", "EnableIPv6")),
    ];
    let controllers = config.slurmctld_hosts.iter().map(|host| json!({ "address": host.addr, "machine": host.name }));
    json!({
        "CommunicationParametersFlags": families.iter().filter_map(|(name, is_on)| is_on.then_some(*name)).collect::<Json>(),
        "ConfFlags": (["AllowSpecResourcesUsage", "DisableRootJobs", "TrackWCKey", "UsePam"].into_iter().filter(is_on).collect::<Json>()),
        "controllers": controllers.collect::<Json>(),
        "DefMemPerCPU": optional(Some(rows.number("DefMemPerCPU").unwrap_or(0))),
        "EpilogTimeout": optional(rows.number("EpilogTimeout")),
        "JobAcctOomKill": rows.has("JobAcctGatherParams", "OverMemoryKill"),
        "MaxMemPerCPU": optional(Some(rows.number("MaxMemPerCPU").unwrap_or(0))),
        "PreemptExemptTime": optional(parse_seconds(rows.text("PreemptExemptTime")).ok().flatten()),
        "PreemptMode": rows.list("PreemptMode").into_iter().map(|it| if it == "OFF" { "DISABLED" } else { it }).collect::<Json>(),
        "PriorityFlags": priority,
        "PrologTimeout": optional(rows.number("PrologTimeout")),
        "PropagatePrioProcess": word("PropagatePrioProcess", ["off", "on", "nicer"]),
        "ReturnToService": word("ReturnToService", ["none", "non_responsive_only", "all"]),
        "SlurmctldHttpAuthParams": rows.list("SlurmctldHttpAuthParameters"),
        "SlurmctldPortCount": own[own.len() - 1].saturating_sub(own[0]) + 1,
        "SlurmdHttpAuthParams": rows.list("SlurmdHttpAuthParameters"),
        "SlurmdParametersFlags": rows.list("SlurmdParameters").into_iter().filter(|it| !it.contains('=')).collect::<Json>(),
        "SlurmdUser": config.slurmd_user,
        "SlurmdUserId": uid("SlurmdUser").unwrap_or(0),
        "SlurmUser": config.slurm_user,
        "SlurmUserId": uid("SlurmUser").unwrap_or(0),
        "SrunPortRange": { "minimum": srun[0], "maximum": srun[srun.len() - 1], "set": srun[0] != 0 },
        "SuspendTime": bound(rows.number("SuspendTime")),
    })
}

struct Rows<'a>(&'a [(String, String)]);

impl<'a> Rows<'a> {
    fn text(&self, name: &str) -> &'a str {
        let found = self.0.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
        found.map(|(_, text)| text.as_str()).filter(|text| !text.starts_with("(null")).unwrap_or_default()
    }

    /// A comma inside of brackets separates nothing.
    fn list(&self, name: &str) -> Vec<&'a str> {
        let mut depth = 0;
        let is_gap = move |letter: char| {
            depth += i32::from(letter == '[') - i32::from(letter == ']');
            letter == ',' && depth == 0
        };
        self.text(name).split(is_gap).filter(|word| !matches!(*word, "" | "none")).collect()
    }

    fn has(&self, name: &str, word: &str) -> bool {
        self.list(name).iter().any(|it| it.eq_ignore_ascii_case(word))
    }

    /// Without its unit. Of a range, the first.
    fn number(&self, name: &str) -> Option<u64> {
        match self.text(name).split([' ', '-']).next()? {
            "UNLIMITED" => Some(UNLIMITED),
            digits => digits.parse().ok(),
        }
    }

    /// `Prolog[0]`, `Prolog[1]`
    fn numbered(&self, name: &str) -> impl Iterator<Item = &'a str> {
        let is_meant = move |key: &str| key.strip_prefix(name).is_some_and(|rest| rest.starts_with('['));
        self.0.iter().filter(move |(key, _)| is_meant(key)).map(|(_, path)| path.as_str())
    }
}
