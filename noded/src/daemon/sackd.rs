//! `sackd`: signs for the commands of a login host, and keeps its copy of the configuration current.
//!
//! May wait: it runs in a process of its own.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use lexopt::Arg::{Long, Short};
use lexopt::ValueExt;
use muster_channel::joining::{Applicant, JoinError, conf_servers};
use muster_channel::tls::{TlsMarker, TlsSite};
use muster_channel::{DaemonAuth, EarlySignals, Home, KeyFiles, Platform, RunFolder, log, sd_notify};
use muster_dialect::conf::logging::level_number;
use muster_dialect::conf::{Config, relocate};
use tokio::runtime::{Builder, Runtime};
use tokio::signal::unix::{SignalKind, signal};
use tracing::{info, warn};

use super::configuration::read_own_files;
use super::run::daemonise;

const HELP: &str = "\
Usage: muster-noded sackd [OPTIONS]
With auth/slurm, makes the credentials for the commands of a host that has no other daemon.

  -D, --systemd           stay in the foreground, and write messages to standard error
  -f FILE                 configuration file
  -v                      log more; may be repeated
      --conf-server LIST  HOST[:PORT],... of controllers: fetch the configuration, again every 30 s and at SIGHUP
      --disable-reconfig  fetch it only at the start and at SIGHUP (or SACKD_DISABLE_RECONFIG)
      --key-file FILE     instead of slurm.key
      --jwks-file FILE    instead of slurm.jwks
      --port NUMBER       no effect: no port is opened
  -h, --help              this text

The fetched files are in $RUNTIME_DIRECTORY/conf if that variable is set, else in /var/lib/muster/conf.";

const FETCH_EVERY: Duration = Duration::from_secs(30);

#[derive(Clone, Default)]
struct Options {
    foreground: bool,
    verbose: u8,
    config: Option<PathBuf>,
    servers: Vec<String>,
    fetches_once: bool,
    key: Option<PathBuf>,
    jwks: Option<PathBuf>,
}

pub(crate) fn main(arguments: &[OsString]) -> ExitCode {
    let Err(why) = Options::parse(arguments).and_then(|options| options.map_or(Ok(()), |it| run(&it))) else {
        return ExitCode::SUCCESS;
    };
    log::fatal(&format!("sackd: fatal: {why:#}"));
    ExitCode::FAILURE
}

impl Options {
    /// `None`: the help was printed.
    fn parse(arguments: &[OsString]) -> Result<Option<Self>> {
        let mut options =
            Self { fetches_once: std::env::var_os("SACKD_DISABLE_RECONFIG").is_some(), ..Self::default() };
        let mut parser = lexopt::Parser::from_args(arguments);
        while let Some(argument) = parser.next()? {
            match argument {
                Short('D') | Long("systemd") => options.foreground = true,
                Short('f') => options.config = Some(std::path::absolute(parser.value()?)?),
                Short('v') => options.verbose = options.verbose.saturating_add(1),
                Long("conf-server") => options.servers = conf_servers(&parser.value()?.string()?),
                Long("disable-reconfig") => options.fetches_once = true,
                Long("key-file") => options.key = Some(std::path::absolute(parser.value()?)?),
                Long("jwks-file") => options.jwks = Some(std::path::absolute(parser.value()?)?),
                Long("port") => _ = parser.value()?.parse::<u16>()?,
                Long("ca-cert-file") => bail!("--ca-cert-file is not supported: \"muster join\" brings the authority"),
                Short('h') | Long("help") => {
                    println!("{HELP}");
                    return Ok(None);
                }
                other => bail!(other.unexpected()),
            }
        }
        if options.config.is_some() && !options.servers.is_empty() {
            bail!("only one of -f and --conf-server can be given");
        }
        options.config = options.config.or_else(|| path_in("SLURM_CONF"));
        Ok(Some(options))
    }

    fn keys(&self) -> KeyFiles {
        let mut keys = self.config.as_deref().map_or_else(KeyFiles::of_host, KeyFiles::beside);
        keys.key = self.key.clone().unwrap_or(keys.key);
        keys.jwks = self.jwks.clone().unwrap_or(keys.jwks);
        keys
    }
}

fn run(options: &Options) -> Result<()> {
    let early = EarlySignals::catch()?;
    let copy = path_in("RUNTIME_DIRECTORY").map_or_else(Home::of_host, |path| Home::at(&path));
    let path = slurm_conf(options, &copy)?;
    let config = read(&path)?;
    keep_tls(&config, &path).map_err(|why| anyhow!(why))?;
    if !config.accepts_key() && options.servers.is_empty() {
        bail!("nothing to do: neither AuthType nor AuthAltTypes is auth/slurm, and --conf-server is not given");
    }
    let Options { foreground, verbose, .. } = *options;
    if !foreground {
        daemonise()?;
    }
    let level = std::env::var("SACKD_DEBUG").ok().and_then(|it| level_number(&it)).or(level_number("info"));
    let level = level.unwrap_or_default();
    log::open(log::Options { program: "sackd", file: None, foreground, json: false, verbose, level, flags: &[] })?;
    let runtime = runtime()?;
    let served = runtime.block_on(serve(options, &config, &copy, early));
    // A fetch may still wait for a controller.
    runtime.shutdown_background();
    served
}

fn slurm_conf(options: &Options, copy: &Home) -> Result<PathBuf> {
    if options.servers.is_empty() {
        return Ok(options.config.clone().unwrap_or_else(|| Home::of_host().slurm_conf()));
    }
    match fetch(options, copy) {
        Err(why @ (JoinError::Unreachable(_) | JoinError::NoLeader)) if copy.conf_copy().exists() => {
            eprintln!("sackd: {why}; the files of the last start are used");
        }
        fetched => fetched.context("cannot fetch the configuration")?,
    }
    Ok(copy.conf_copy())
}

fn read(path: &Path) -> Result<Config> {
    let parsed = read_own_files(path);
    parsed.readable().cloned().ok_or_else(|| anyhow!("{}", parsed.errors().join("\n")))
}

/// Fails if this host has lost the authority with which it has joined. Its commands would then use no TLS.
fn keep_tls(config: &Config, slurm_conf: &Path) -> Result<(), String> {
    let site = TlsSite {
        tls_type: &config.tls_type,
        parameters: &config.tls_parameters,
        slurm_conf,
        cluster: &config.cluster_name,
        owners: &[],
    };
    let marker = TlsMarker::in_folder(Home::of_host().path());
    marker.check(&site)?;
    marker.record(&site);
    Ok(())
}

async fn serve(options: &Options, config: &Config, copy: &Home, early: EarlySignals) -> Result<()> {
    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let (mut hangup, _ignored) = (signal(SignalKind::hangup())?, signal(SignalKind::user_defined2())?);
    early.repeat()?;
    if config.accepts_key() {
        let keys = options.keys().owned_by(&config.slurm_user);
        let folder = RunFolder::of(&config.cluster_name, "login", "");
        DaemonAuth { signs_with_key: true, accepts_both: false, munge_socket: None, keys, folder }.start().await?;
    }
    info!("serving the commands of cluster {}", config.cluster_name);
    sd_notify("READY=1");
    let follow = async {
        loop {
            tokio::select! {
                _ = hangup.recv() => {}
                () = tokio::time::sleep(FETCH_EVERY), if !options.fetches_once => {}
            }
            let (options, copy) = (options.clone(), copy.clone());
            if let Ok(Err(why)) = tokio::task::spawn_blocking(move || fetch(&options, &copy)).await {
                warn!("cannot fetch the configuration: {why}");
            }
        }
    };
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
        () = follow, if !options.servers.is_empty() => {}
    }
    Ok(())
}

/// Has a runtime of its own, which ends before the daemon forks.
fn fetch(options: &Options, copy: &Home) -> Result<(), JoinError> {
    // The last files decide, because files that come without TLS must not turn it off.
    if let Ok(config) = read(&copy.conf_copy()) {
        keep_tls(&config, &copy.conf_copy()).map_err(JoinError::Refused)?;
    }
    let (home, keys) = (Home::of_host(), options.keys());
    let applicant = Applicant { home, keys, platform: Platform::real(), name: String::new() };
    let enrollment = runtime()?.block_on(applicant.renew(&options.servers, true))?;
    let _locked = copy.lock()?;
    copy.store_conf(&relocate(enrollment.files(), &enrollment.cluster))?;
    Ok(())
}

fn runtime() -> std::io::Result<Runtime> {
    Builder::new_current_thread().enable_all().build()
}

fn path_in(variable: &str) -> Option<PathBuf> {
    std::path::absolute(std::env::var_os(variable)?).ok()
}
