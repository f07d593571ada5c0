//! The settings of a node daemon, from the version in force, this host's own files, and flags.
//!
//! May wait: it runs before the session begins, or in the lane of the configuration.

use std::net::ToSocketAddrs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail};
use muster_channel::last_start;
use muster_channel::outside::programs;
use muster_channel::tls::Protection;
use muster_channel::{AllAddresses, Names, listen_host};
use muster_dialect::address;
use muster_dialect::conf::{self, Config, FeatureHelpers, NodeConf, Parsed, Scripts, Severity};
use muster_model::agent::AgentOptions;
use muster_noded::containment::ConfinementRules;
use muster_noded::devices::NodeDevices;
use muster_noded::journal::{FileJournal, MemoryJournal};
use muster_noded::meters::MeterSettings;
use muster_noded::spool::Spool;
use muster_noded::supervisors::StepSettings;
use muster_noded::{ConfigVersion, Hooks, JournalStore, NodePlugins, Settings, host};
use muster_proto::durable::Hardware;
use muster_spank::Plugstack;
use tokio::sync::watch;
use tracing::warn;

use super::flags::Flags;
use super::follower::is_copy;
use super::protection::protection_of;
use super::{dynamic, slurms_defaults, sockets};

/// How long srun has to attach to a step, and to come back to it, milliseconds.
const ATTACH_WAIT_MS: u64 = 60_000;
const RESUME_WAIT_MS: u64 = 30_000;

/// In the spool: the address and the port of the last start.
const ADDRESS_FILE: &str = "address";

/// The settings of this node, from a configuration and the flags.
#[derive(Clone)]
pub(super) struct Configuration {
    pub(super) config: Config,
    /// Of this host's own slurm.conf, absolute.
    pub(super) path: PathBuf,
    pub(super) node: NodeConf,
    pub(super) spool: PathBuf,
    pub(super) pid_file: PathBuf,
    pub(super) log: Option<PathBuf>,
    pub(super) protection: Protection,
    /// By this host's own files, if the daemon starts with a stored version. `None` also if they are a copy of one.
    pub(super) own_protection: Option<Protection>,
    /// Further addresses of the controllers. After a move, either the version or the host's own files may be out of date, and
    /// `config` has only one address for each controller.
    other_addresses: Vec<String>,
    pub(super) warnings: Vec<String>,
    /// The version of the cluster's configuration that these settings are from; 0: from this host's own files.
    pub(super) version: u64,
    /// This program. It is found once: after an upgrade, the system has no valid path for the running one.
    program: PathBuf,
    /// All versions share it: the cluster gives out what the node has registered with.
    pub(super) hardware: watch::Sender<Hardware>,
}

impl Configuration {
    /// From this host's `own` files at `path` alone. Lines with errors are left out.
    pub(super) fn of_own_files(own: &Parsed, path: &Path, flags: &Flags) -> Result<Self> {
        let program = std::env::current_exe().context("cannot find the path of this program")?;
        let errors = || anyhow!("{}", own.errors().join("\n"));
        let config = own.readable().ok_or_else(errors)?.clone();
        let found = if flags.dynamic {
            dynamic::node(&config, flags)
        } else {
            find_node(&config, flags.node_name.as_deref()).cloned()
        };
        let node = match found {
            Err(_) if own.config.is_none() => return Err(errors()),
            found => found?,
        };
        Ok(Self::of(config, node, warnings(own), path, flags, program))
    }

    /// The settings of the same daemon under a version of the cluster's configuration.
    pub(super) fn under(&self, version: &ConfigVersion, own: &Parsed, flags: &Flags) -> Result<Self> {
        let files = &version.files;
        let parsed = conf::on_host(&files.texts(), own);
        let (errors, warnings) = (parsed.errors(), warnings(&parsed));
        let config = parsed.config.ok_or_else(|| anyhow!("{}", errors.join("\n")))?;
        if config.cluster_name != self.config.cluster_name {
            bail!("it belongs to cluster {}", config.cluster_name);
        }
        let node = config
            .node(&self.node.name)
            .or(flags.dynamic.then_some(&self.node))
            .ok_or_else(|| anyhow!("it has no NodeName={}", self.node.name))?
            .clone();
        let config = if version.has_slurms_defaults { slurms_defaults::add(config, &node) } else { config };
        let newer = Self::of(config, node, warnings, &self.path, flags, self.program.clone());
        let of_version = conf::parse_globals(&conf::Stored(&files.texts()), files.root());
        let named = of_version.readable().into_iter().flat_map(Self::named_controllers);
        let other_addresses = named.map(|(_, address)| address).collect();
        // The copy of the version is in the spool, so no version can move the spool.
        let spool = self.spool.clone();
        Ok(Self { version: version.number, other_addresses, spool, hardware: self.hardware.clone(), ..newer })
    }

    /// The settings for the start, under the stored version. That version must not keep the daemon from listening: only a
    /// running daemon learns of a newer one.
    pub(super) fn at_start(&self, version: &ConfigVersion, own: &Parsed, flags: &Flags) -> Result<Self> {
        let mut stored = self.under(version, own, flags)?;
        stored.own_protection = own.readable().map(protection_of);
        stored.other_addresses.extend(self.controllers(flags));
        let mut fallback = stored.clone();
        let mut source = "This host's own files say";
        fallback.node.addr.clone_from(&self.node.addr);
        fallback.node.port = self.node.port;
        // The files of a host that has joined are only a copy of the version.
        if is_copy(&self.path)
            && let Some((addr, port)) = last_start::read(&self.spool.join(ADDRESS_FILE))
        {
            fallback.node.addr = addr;
            fallback.node.port = port;
            source = "Its last start used";
        }
        let address = stored.listen(flags);
        let other_address = fallback.listen(flags);
        if address != other_address
            && let Err(why) = std::net::TcpListener::bind(&address)
        {
            fallback.warnings.push(format!("cannot listen on {address}: {why}. {source} {other_address}"));
            return Ok(fallback);
        }
        Ok(stored)
    }

    /// Records the address on which the daemon has begun to listen.
    pub(super) fn record_address(&self) {
        last_start::record(&self.spool.join(ADDRESS_FILE), &(&self.node.addr, self.node.port));
    }

    fn of(
        mut config: Config,
        node: NodeConf,
        warnings: Vec<String>,
        path: &Path,
        flags: &Flags,
        program: PathBuf,
    ) -> Self {
        locate_scripts(&mut config.scripts, path);
        let fill = |pattern: &str| PathBuf::from(pattern.replace("%n", &node.name).replace("%h", &node.hostname));
        config.tmp_fs = fill(&config.tmp_fs).display().to_string();
        let spool = flags.spool.clone().unwrap_or_else(|| fill(&config.slurmd_spool_dir));
        let pid_file = flags.pid_file.clone().unwrap_or_else(|| fill(&config.slurmd_pid_file));
        let log = flags.log.clone().or_else(|| config.slurmd_log_file.as_deref().map(fill));
        Self {
            protection: protection_of(&config),
            own_protection: None,
            other_addresses: Vec::new(),
            config,
            path: path.to_owned(),
            node,
            spool,
            pid_file,
            log,
            warnings,
            version: 0,
            program,
            hardware: watch::Sender::default(),
        }
    }

    /// Whether a version of the cluster has chosen this setting, and not the host's `own` files.
    pub(super) fn is_from_cluster<T: PartialEq>(&self, own: &Self, setting: fn(&Self) -> &T) -> bool {
        is_copy(&self.path) || setting(self) != setting(own)
    }

    /// Settings that differ in `newer` and need a restart of this daemon.
    pub(super) fn needs_restart(&self, newer: &Self, flags: &Flags) -> Vec<&'static str> {
        let (old, new) = (&self.config, &newer.config);
        let (used, wanted) = (&self.protection, &newer.protection);
        let changed = [
            ("NodeAddr or Port", self.listen(flags) != newer.listen(flags)),
            ("SlurmdPidFile", self.pid_file != newer.pid_file),
            ("SlurmdLogFile", self.log != newer.log),
            ("SlurmUser", old.slurm_user != new.slurm_user),
            ("l3cache_as_socket or numa_node_as_socket", self.socket_unit(flags) != newer.socket_unit(flags)),
            ("TmpFS", old.tmp_fs != new.tmp_fs),
            ("AuthType", used.auth_type != wanted.auth_type),
            ("AuthAltTypes", used.accepts_both != wanted.accepts_both),
            ("AuthInfo", used.auth_info != wanted.auth_info),
            ("TLSType", used.tls_type != wanted.tls_type),
            ("TLSParameters", used.tls_parameters != wanted.tls_parameters),
        ];
        changed.into_iter().filter(|(_, changed)| *changed).map(|(name, _)| name).collect()
    }

    pub(super) fn socket_unit(&self, flags: &Flags) -> host::SocketUnit {
        sockets::unit(Some(&self.config), &self.node.parameters, flags)
    }

    /// Settings of the agent.
    pub(super) fn agent_options(&self) -> AgentOptions {
        let config = &self.config;
        let has_plugins = !self.plugins().plugstack.is_empty();
        let has_namespaces = config.job_container(&self.node) != Ok(None);
        AgentOptions {
            kill_wait_s: config.kill_wait_s,
            prolog: has_plugins || has_namespaces || !config.scripts.prolog.is_empty(),
            epilog: has_plugins || has_namespaces || !config.scripts.epilog.is_empty(),
            has_freezer: config.uses_cgroups(),
            names_proof: config.fence.names_proof,
        }
    }

    pub(super) fn plugins(&self) -> NodePlugins {
        NodePlugins { program: self.program.clone(), plugstack: Plugstack::of(&self.config, &self.path) }
    }

    pub(super) fn listen(&self, flags: &Flags) -> String {
        // The name of a cloud or dynamic node need not resolve, and its machine may have any address.
        let is_unknown = self.node.state == conf::ConfiguredState::Cloud && self.node.addr == self.node.name;
        let is_dynamic = self.config.node(&self.node.name).is_none();
        let is_unknown = is_unknown || (is_dynamic && !flags.node_keys.contains_key("NodeAddr"));
        let host = if is_unknown { "0.0.0.0" } else { listen_host(&self.node.addr, self.all_addresses()) };
        flags.listen.clone().unwrap_or_else(|| address::join(host, self.node.port))
    }

    /// As slurmd does, the daemon listens on all addresses unless the site has `NoInAddrAny`. These are only IPv4.
    fn all_addresses(&self) -> AllAddresses {
        let parameters = self.config.setting("CommunicationParameters").map(|it| it.to_string()).unwrap_or_default();
        let is_forbidden =
            parameters.split(',').any(|option| ["noinaddrany", "enableipv6"].contains(&&*option.to_lowercase()));
        if is_forbidden || self.protection.auth_type == "auth/none" {
            AllAddresses::IfNeeded
        } else {
            AllAddresses::Preferred
        }
    }

    /// The address for others, if this node listens on all addresses.
    fn advertise(&self, listen: &str) -> Option<String> {
        let (host, port) = listen.rsplit_once(':')?;
        let host = host.trim_matches(['[', ']']);
        let everywhere = host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_unspecified());
        if !everywhere {
            return None;
        }
        // Other hosts need not be able to resolve the name of a configured node.
        let resolved = if self.is_fixed_node() { only_address(&self.node.addr) } else { None };
        Some(address::join(resolved.as_ref().unwrap_or(&self.node.addr), port))
    }

    /// Whether this is neither a dynamic node nor one of a cloud.
    pub(super) fn is_fixed_node(&self) -> bool {
        self.config.node(&self.node.name).is_some() && self.node.state != conf::ConfiguredState::Cloud
    }

    pub(super) fn controllers(&self, flags: &Flags) -> Vec<String> {
        if !flags.controllers.is_empty() {
            return flags.controllers.clone();
        }
        let mut all: Vec<String> = Self::named_controllers(&self.config).map(|(_, address)| address).collect();
        for address in &self.other_addresses {
            if !all.contains(address) {
                all.push(address.clone());
            }
        }
        all
    }

    /// Name and address of each controller.
    fn named_controllers(config: &Config) -> impl Iterator<Item = (String, String)> {
        let port = config.slurmctld_ports.0;
        let with_port = move |addr: &str| {
            // An IPv6 address has at least two colons.
            let has_port = addr.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
            if has_port { addr.to_owned() } else { address::join(addr, port) }
        };
        config.slurmctld_hosts.iter().map(move |host| (host.name.clone(), with_port(&host.addr)))
    }

    pub(super) fn settings(&self, flags: &Flags, spool: &Spool) -> Result<Settings> {
        let config = &self.config;
        let mut admins = vec![0, rustix::process::geteuid().as_raw()];
        if let Ok(Some(user)) = nix::unistd::User::from_name(&config.slurm_user) {
            admins.push(user.uid.as_raw());
        }
        Ok(Settings {
            cluster: config.cluster_name.clone(),
            node_name: self.node.name.clone(),
            dynamic_keys: dynamic::line_with_gpus(self, flags),
            labels: flags.labels.clone(),
            controllers: self.controllers(flags),
            names: Names::of(Self::named_controllers(config)),
            listen: self.listen(flags),
            advertise: self.advertise(&self.listen(flags)),
            machine: host::machine_hash(&spool.key, &self.node.name),
            boot_id: host::boot_id(),
            spool_id: spool.id.clone(),
            journal_complete: !spool.fresh && !flags.clean_start,
            hardware: self.hardware.borrow().clone(),
            boot_ms: host::boot_ms(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            config_follower: None,
            agent: self.agent_options(),
            config_store: config_store(&spool.config()),
            admins,
            meters: None,
            checks_health: true,
            boot_clock_ms: host::boot_clock(),
        })
    }

    /// The leader has not checked a file of this host. With errors in it, the node has no helpers.
    pub(super) fn feature_helpers(&self) -> FeatureHelpers {
        let file = self.config.extension(&conf::extensions::FEATURE_HELPERS);
        let parsed = file.map(|file| FeatureHelpers::parse(file, &self.config));
        parsed.and_then(|it| it.inspect_err(|why| warn!("{why}")).ok()).unwrap_or_default()
    }

    pub(super) fn meters(&self) -> MeterSettings {
        MeterSettings::of(&self.config, &self.node, &self.path)
    }

    pub(super) fn step_settings(&self, devices: NodeDevices) -> StepSettings {
        let scripts = &self.config.scripts;
        let hooks = Hooks {
            reboot: self.config.reboot_program.clone(),
            shuts_down_on_reboot: self.config.slurmd_parameters.contains_key("shutdown_on_reboot"),
            features: self.feature_helpers(),
            health_check: self.config.health_check.clone(),
            node_cpus: self.node.cpus,
            prolog: scripts.prolog.clone(),
            epilog: scripts.epilog.clone(),
            is_serial: scripts.prolog_flags.serial,
            runs_in_job: scripts.prolog_flags.run_in_job,
            prolog_timeout_s: scripts.prolog_timeout_s,
            epilog_timeout_s: scripts.epilog_timeout_s,
            task_prolog: scripts.task_prolog.clone(),
            task_epilog: scripts.task_epilog.clone(),
            unkillable_step: self.config.unkillable_step_program.clone(),
            plugins: self.plugins(),
            job_container: self.config.job_container(&self.node).transpose(),
        };
        let lease_s = self.config.fence.lease_s;
        let device = self.config.fence.watchdog.clone().filter(|_| lease_s != 0);
        StepSettings {
            node_name: self.node.name.clone(),
            slurm_conf: self.path.to_string_lossy().into_owned(),
            devices,
            fatal_xids: self.config.fatal_xids(),
            program: self.program.clone(),
            hooks,
            attach_wait_ms: ATTACH_WAIT_MS,
            resume_wait_ms: RESUME_WAIT_MS,
            confinement: ConfinementRules::of(&self.config, &self.node),
            sample_s: self.config.task_sample_s,
            measures_gpus: !self.config.has_word(&muster_dialect::conf::parameters::DISABLE_GPU_ACCT),
            enables_nss: self.config.launch_parameters.contains_key("enable_nss_slurm"),
            unkillable_s: self.config.unkillable_step_timeout_s,
            watchdog: device.map(|device| muster_noded::supervisors::WatchdogSettings { device, lease_s }),
        }
    }
}

/// The copy if it has just been fetched, else [`local_slurm_conf`].
pub(super) fn slurm_conf(flags: &Flags) -> Result<PathBuf> {
    if super::joined::fetch(flags)? {
        return Ok(muster_channel::Home::of_host().conf_copy());
    }
    local_slurm_conf(flags)
}

/// `-f`, `SLURM_CONF` or the default.
pub(super) fn local_slurm_conf(flags: &Flags) -> Result<PathBuf> {
    let path = flags.config.clone().or_else(|| std::env::var_os("SLURM_CONF").map(PathBuf::from));
    Ok(std::path::absolute(path.unwrap_or_else(|| muster_channel::Home::of_host().slurm_conf()))?)
}

/// Relative names of prologs and epilogs begin in the directory of slurm.conf. A name that matches nothing there stays,
/// and so is searched in `PATH`.
fn locate_scripts(scripts: &mut Scripts, slurm_conf: &Path) {
    let of_jobs = scripts.prolog.iter_mut().chain(&mut scripts.epilog);
    let all = of_jobs.chain(&mut scripts.task_prolog).chain(&mut scripts.task_epilog);
    for name in all.filter(|name| !name.starts_with('/')) {
        let beside = slurm_conf.with_file_name(&*name).to_string_lossy().into_owned();
        if programs(&beside).iter().any(|program| program.exists()) {
            *name = beside;
        }
    }
}

/// The files of this host. One that exists and cannot be read is an error, as it is for a controller.
struct Disk;

impl conf::Source for Disk {
    fn read(&self, path: &str) -> Result<String, String> {
        muster_channel::read_configuration(path).map_err(|why| why.to_string())
    }

    fn read_if_present(&self, path: &str) -> Result<Option<String>, String> {
        muster_channel::read_optional_configuration(path).map_err(|why| why.to_string())
    }

    fn is_on_disk(&self) -> bool {
        true
    }
}

/// Reads this host's own files.
pub(super) fn read_own_files(path: &Path) -> Parsed {
    conf::parse(&Disk, &path.to_string_lossy())
}

/// The IPv4 address of a name, if it has exactly one and other hosts can reach that.
pub(super) fn only_address(name: &str) -> Option<String> {
    let mut found: Vec<_> = (name, 0).to_socket_addrs().ok()?.map(|it| it.ip()).filter(|it| it.is_ipv4()).collect();
    found.dedup();
    match found[..] {
        [address] if !address.is_loopback() => Some(address.to_string()),
        _ => None,
    }
}

fn warnings(parsed: &Parsed) -> Vec<String> {
    let found = parsed.diagnostics.iter().filter(|found| found.severity == Severity::Warning);
    found.map(ToString::to_string).collect()
}

/// The store can be filled again, so a damaged file is replaced. Without a disk the copy lives as long as this daemon.
pub(super) fn config_store(path: &Path) -> Arc<dyn JournalStore> {
    let opened = FileJournal::open(path).or_else(|_| {
        std::fs::remove_file(path)?;
        FileJournal::open(path)
    });
    match opened {
        Ok(file) => Arc::new(file),
        Err(e) => {
            warn!("cannot write {}, so its content is lost when this daemon ends: {e}", path.display());
            Arc::new(MemoryJournal::default())
        }
    }
}

fn find_node<'a>(config: &'a Config, name: Option<&str>) -> Result<&'a NodeConf> {
    if let Some(name) = name {
        return config
            .node(name)
            .ok_or_else(|| anyhow!("Unable to determine this slurmd's NodeName: no NodeName={name}"));
    }
    let (found, short) = (config.node_of_host(&host_name()), short_host_name());
    found.ok_or_else(|| anyhow!("Unable to determine this slurmd's NodeName (no node of host {short}; say -N NAME)"))
}

pub(super) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

pub(super) fn short_host_name() -> String {
    host_name().split('.').next().unwrap_or_default().to_owned()
}
