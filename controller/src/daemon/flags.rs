//! The command line.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use lexopt::Arg;
use lexopt::ValueExt;
use muster_raft_store::OlderJobs;

/// The text of `--help`.
pub(super) const HELP: &str = "\
Usage: muster-controller [OPTIONS]
  -D                       Run in the foreground, and copy messages to standard error.
  -f FILE                  Read configuration from FILE. Default: SLURM_CONF, else /etc/slurm/slurm.conf, else
                           the copy that muster join has stored.
  -i                       Accepted for compatibility. A damaged store is never ignored.
  -L FILE, --log FILE      Write messages to FILE.
  -s                       Work in the directory of the log file, else in that of the state.
  -v                       Write more messages. May be repeated.
  -V, --version            Print the version.
  -h, --help               Print this.
  --name NAME              Which SlurmctldHost line this controller is. Default: the one of this host's name.
  --listen HOST:PORT       Address for clients and nodes. Default: the address of that line, with SlurmctldPort.
  --replica-listen H:P     Address for the other controllers. Default: the same host, with the port of
                           SlurmctldParameters=muster_replica_port=N, else SlurmctldPort+3.
  --state-dir DIR          Directory of the state. Default: StateSaveLocation/ClusterName/NAME.
  --pidfile FILE           Default: SlurmctldPidFile.
  --log-format text|json
Instead of running the controller:
  --inspect FILE           Show what a snapshot of `muster snapshot save` contains.
  --restore FILE           Restore a snapshot into the empty state directory, as the only controller of the cluster.
                           A following --config host puts this host's files in force, and --config snapshot does not. One of
                           them is needed if the files have nodes that the snapshot lacks.
  --ignore-address H:P     After --restore: another program than a controller of this cluster answers at this address.
  --try FILE [COMMAND...]  Restore a snapshot as a temporary, read-only copy without a network, and run COMMAND or a shell on it.
  --recover                After a majority of the controllers was lost for good: show what this store contains, and what may be lost
                           if the cluster continues with it alone. --recover --accept-loss does it.
  --no-hold                After --restore or --recover: let waiting jobs start by themselves, also those that were cancelled since.
  --skip-entry INDEX       If a log entry crashes every controller that applies it: show the entry, and how to continue without it.
                           --skip-entry INDEX --accept-loss does it.
";

/// The requested mode of the process.
pub(super) enum CommandLine {
    Run(Flags),
    Help,
    Version,
}

/// An action on a store or a snapshot, while no controller uses it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StoreAction {
    Inspect(PathBuf),
    Restore {
        file: PathBuf,
        config: Option<RestoredConfig>,
    },
    /// Runs a command on a copy.
    Try {
        file: PathBuf,
        command: Vec<OsString>,
    },
    Recover {
        accept_loss: bool,
    },
    /// Skips a log entry.
    Skip {
        index: u64,
        accept_loss: bool,
    },
}

/// Whose configuration is in force after a restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RestoredConfig {
    Host,
    Snapshot,
}

/// How to run.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Flags {
    pub(super) foreground: bool,
    pub(super) change_directory: bool,
    pub(super) conf: Option<PathBuf>,
    pub(super) verbose: u8,
    pub(super) name: Option<String>,
    pub(super) listen: Option<String>,
    pub(super) replica_listen: Option<String>,
    pub(super) state_dir: Option<PathBuf>,
    pub(super) pid_file: Option<PathBuf>,
    pub(super) log: Option<PathBuf>,
    pub(super) log_json: bool,
    /// A restore goes on although something answers at these addresses.
    pub(super) ignored_addresses: Vec<String>,
    /// For a restore or a forced recovery.
    pub(super) older_jobs: OlderJobs,
    /// Do this instead of running.
    pub(super) store_action: Option<StoreAction>,
}

impl Flags {
    pub(super) fn parse(args: impl IntoIterator<Item = OsString>) -> Result<CommandLine> {
        let mut flags = Self::default();
        let mut parser = lexopt::Parser::from_iter(args);
        while let Some(arg) = parser.next()? {
            match arg {
                Arg::Short('D') => flags.foreground = true,
                Arg::Short('f') => flags.conf = Some(path(parser.value()?)?),
                Arg::Short('s') => flags.change_directory = true,
                Arg::Short('v') => flags.verbose = flags.verbose.saturating_add(1),
                // slurmctld recovers its state by default too. A damaged store is never ignored.
                Arg::Short('i' | 'R' | 'r') => {}
                Arg::Short('c') => bail!(
                    "-c: not supported by this version: the state belongs to the cluster, not to one controller. To found \
                     another cluster, use another directory"
                ),
                Arg::Short('V') | Arg::Long("version") => return Ok(CommandLine::Version),
                Arg::Short('h') | Arg::Long("help") => return Ok(CommandLine::Help),
                Arg::Short('L') | Arg::Long("log") => flags.log = Some(path(parser.value()?)?),
                Arg::Long("name") => flags.name = Some(parser.value()?.string()?),
                Arg::Long("listen") => flags.listen = Some(parser.value()?.string()?),
                Arg::Long("replica-listen") => flags.replica_listen = Some(parser.value()?.string()?),
                Arg::Long("state-dir") => flags.state_dir = Some(path(parser.value()?)?),
                Arg::Long("pidfile") => flags.pid_file = Some(path(parser.value()?)?),
                Arg::Long("inspect") => flags.store_action = Some(StoreAction::Inspect(path(parser.value()?)?)),
                Arg::Long("restore") => {
                    flags.store_action = Some(StoreAction::Restore { file: path(parser.value()?)?, config: None })
                }
                Arg::Long("config") if let Some(StoreAction::Restore { config, .. }) = &mut flags.store_action => {
                    *config = Some(restored_config(&parser.value()?.string()?)?);
                }
                Arg::Long("ignore-address") if matches!(flags.store_action, Some(StoreAction::Restore { .. })) => {
                    flags.ignored_addresses.push(parser.value()?.string()?);
                }
                Arg::Long("no-hold")
                    if matches!(
                        flags.store_action,
                        Some(StoreAction::Restore { .. } | StoreAction::Recover { .. })
                    ) =>
                {
                    flags.older_jobs = OlderJobs::Start;
                }
                Arg::Long("try") => {
                    let file = path(parser.value()?)?;
                    let command = parser.raw_args()?.skip_while(|word| word == "--").collect();
                    flags.store_action = Some(StoreAction::Try { file, command });
                }
                Arg::Long("recover") => flags.store_action = Some(StoreAction::Recover { accept_loss: false }),
                Arg::Long("accept-loss") if flags.store_action == Some(StoreAction::Recover { accept_loss: false }) => {
                    flags.store_action = Some(StoreAction::Recover { accept_loss: true });
                }
                Arg::Long("skip-entry") => {
                    flags.store_action =
                        Some(StoreAction::Skip { index: parser.value()?.parse()?, accept_loss: false });
                }
                Arg::Long("accept-loss")
                    if let Some(StoreAction::Skip { accept_loss, .. }) = &mut flags.store_action =>
                {
                    *accept_loss = true;
                }
                Arg::Long("log-format") => flags.log_json = log_format(&parser.value()?.string()?)?,
                other => return Err(other.unexpected().into()),
            }
        }
        Ok(CommandLine::Run(flags))
    }

    /// Path of slurm.conf.
    pub(super) fn conf_path(&self) -> PathBuf {
        let by_environment = || std::env::var_os("SLURM_CONF").filter(|path| !path.is_empty()).map(PathBuf::from);
        self.conf.clone().or_else(by_environment).unwrap_or_else(|| muster_channel::Home::of_host().slurm_conf())
    }
}

/// Absolute, because the daemon changes its directory.
fn path(value: OsString) -> Result<PathBuf> {
    std::path::absolute(&value).with_context(|| value.to_string_lossy().into_owned())
}

fn restored_config(word: &str) -> Result<RestoredConfig> {
    match word {
        "host" => Ok(RestoredConfig::Host),
        "snapshot" => Ok(RestoredConfig::Snapshot),
        other => bail!("--config is host or snapshot, not {other}"),
    }
}

fn log_format(word: &str) -> Result<bool> {
    match word {
        "text" => Ok(false),
        "json" => Ok(true),
        other => bail!("--log-format is text or json, not {other}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<CommandLine> {
        Flags::parse(std::iter::once("muster-controller").chain(line.split_whitespace()).map(OsString::from))
    }

    #[test]
    fn the_flags_are_those_of_slurmctld_and_some_more() {
        let Ok(CommandLine::Run(flags)) = parse("-D -vv -f /tmp/slurm.conf --name a --listen 127.0.0.1:0") else {
            panic!("these flags run a controller");
        };
        assert!(flags.foreground && flags.verbose == 2);
        assert_eq!(flags.conf_path(), PathBuf::from("/tmp/slurm.conf"));
        assert_eq!((flags.name.as_deref(), flags.listen.as_deref()), (Some("a"), Some("127.0.0.1:0")));
        assert!(parse("--nonsense").is_err() && parse("-c").is_err() && parse("extra").is_err());
        assert!(matches!(parse("-V"), Ok(CommandLine::Version)));
        let action = |line: &str| match parse(line) {
            Ok(CommandLine::Run(flags)) => flags.store_action,
            _ => None,
        };
        assert_eq!(action("--recover"), Some(StoreAction::Recover { accept_loss: false }));
        assert_eq!(action("--recover --accept-loss"), Some(StoreAction::Recover { accept_loss: true }));
        assert_eq!(action("--restore /a"), Some(StoreAction::Restore { file: "/a".into(), config: None }));
        assert_eq!(action("--skip-entry 7"), Some(StoreAction::Skip { index: 7, accept_loss: false }));
        assert_eq!(action("--skip-entry 7 --accept-loss"), Some(StoreAction::Skip { index: 7, accept_loss: true }));
        for line in ["--restore /a --no-hold", "--recover --no-hold --accept-loss"] {
            assert!(matches!(parse(line), Ok(CommandLine::Run(Flags { older_jobs: OlderJobs::Start, .. }))), "{line}");
        }
        assert!(parse("--no-hold").is_err());
        assert!(parse("--accept-loss").is_err() && parse("--skip-entry x").is_err());
    }
}
