//! Command line: slurmd's flags, and a few of our own.

use std::path::PathBuf;

use lexopt::Arg::{Long, Short};
use lexopt::ValueExt;
use muster_dialect::conf::{NodeKeys, node_keys};
use muster_noded::NodeLabels;

const HELP: &str = "\
Usage: muster-noded [OPTIONS]
       muster-noded pam [OPTIONS]   for pam_exec: logins only where the user has a job (see pam --help)
       muster-noded sackd [OPTIONS] for login hosts with auth/slurm (see sackd --help)

  -b                      no effect: the boot id of the kernel tells whether the node has rebooted
  -C, --hardware          print this host's hardware as slurm.conf would have it, and exit
  -c                      clean start: forget the journal and the stored configuration (refused while steps live)
  -D, --systemd           stay in the foreground, and copy messages to standard error
  -f FILE                 configuration file
  -G                      print the generic resources that gres.conf and AutoDetect find on this host, and exit
  -L FILE                 log file
  -N NAME                 node name; several nodes may run on one host
  -s                      work in the directory of the log file, else in the spool
  -v                      log more; may be repeated
  -V, --version           version, and exit
  -Z                      register as a dynamic node, which needs no line in slurm.conf
      --conf SETTINGS     with -Z: keys of a NodeName line, such as 'Features=a Gres=gpu:2'; for a cloud node: Topology
      --conf-server LIST  HOST[:PORT],... of controllers: fetch the configuration from there (or SLURM_CONF_SERVER)
      --extra TEXT        the node's Extra, which SchedulerParameters=extra_constraints reads
      --instance-id ID, --instance-type TYPE   what the node is called at its cloud provider
      --parameters LIST   more words of SlurmdParameters: l3cache_as_socket or numa_node_as_socket; also with -C
      --token-file FILE   fetch configuration and certificate with this token of muster token create
      --listen HOST:PORT  address for srun and sbcast (default: address and port of the NodeName line)
      --spool DIR         instead of SlurmdSpoolDir
      --pidfile FILE      instead of SlurmdPidFile
      --controllers LIST  host:port,... instead of SlurmctldHost and SlurmctldPort
      --log-format text|json
  -h, --help              this text";

/// The flags for running the daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Flags {
    pub(super) print_hardware: bool,
    pub(super) print_devices: bool,
    pub(super) clean_start: bool,
    pub(super) foreground: bool,
    pub(super) change_directory: bool,
    pub(super) config: Option<PathBuf>,
    pub(super) conf_server: Option<String>,
    pub(super) is_server_from_dns: bool,
    pub(super) token_file: Option<PathBuf>,
    pub(super) log: Option<PathBuf>,
    pub(super) node_name: Option<String>,
    pub(super) dynamic: bool,
    pub(super) node_keys: NodeKeys,
    pub(super) parameters: Option<String>,
    pub(super) labels: NodeLabels,
    pub(super) verbose: u8,
    pub(super) listen: Option<String>,
    pub(super) spool: Option<PathBuf>,
    pub(super) pid_file: Option<PathBuf>,
    pub(super) controllers: Vec<String>,
    pub(super) log_json: bool,
}

/// The requested mode of the process.
pub(super) enum Command {
    Run(Flags),
    /// Only to print this.
    Print(String),
}

/// For `-V`.
pub(super) fn version() -> String {
    format!("slurm {} (muster-noded {})", muster_dialect::SLURM_VERSION, env!("CARGO_PKG_VERSION"))
}

impl Flags {
    pub(super) fn parse(mut parser: lexopt::Parser) -> Result<Command, lexopt::Error> {
        let mut flags = Flags::default();
        while let Some(argument) = parser.next()? {
            match argument {
                Short('b') => {}
                Short('C') | Long("hardware") => flags.print_hardware = true,
                Short('c') => flags.clean_start = !super::restart::is_restarted(),
                Short('D') | Long("systemd") => flags.foreground = true,
                Short('f') => flags.config = Some(parser.value()?.into()),
                Short('F') => return Err("-F is not supported: name the FUTURE node with -N, or use -Z".into()),
                Short('G') => flags.print_devices = true,
                Short('L') => flags.log = Some(parser.value()?.into()),
                Short('N') => flags.node_name = Some(parser.value()?.string()?),
                Short('s') => flags.change_directory = true,
                Short('v') => flags.verbose = flags.verbose.saturating_add(1),
                Short('Z') => flags.dynamic = true,
                Long("conf") => {
                    flags.node_keys = node_keys(&parser.value()?.string()?).map_err(|why| format!("--conf: {why}"))?;
                    // Slinky's operator writes the key also for a node without a topology.
                    flags.node_keys.retain(|key, value| key != "Topology" || !value.is_empty());
                }
                Long("parameters") => flags.parameters = Some(parser.value()?.string()?),
                Long("extra") => flags.labels.extra = Some(parser.value()?.string()?),
                Long("instance-id") => flags.labels.instance_id = Some(parser.value()?.string()?),
                Long("instance-type") => flags.labels.instance_type = Some(parser.value()?.string()?),
                Long("conf-server") => flags.conf_server = Some(parser.value()?.string()?),
                Long("token-file") => flags.token_file = Some(parser.value()?.into()),
                Long("listen") => flags.listen = Some(parser.value()?.string()?),
                Long("spool") => flags.spool = Some(parser.value()?.into()),
                Long("pidfile") => flags.pid_file = Some(parser.value()?.into()),
                Long("controllers") => {
                    let list = parser.value()?.string()?;
                    flags.controllers = list.split(',').filter(|one| !one.is_empty()).map(str::to_owned).collect();
                }
                Long("log-format") => {
                    flags.log_json = match parser.value()?.string()?.as_str() {
                        "text" => false,
                        "json" => true,
                        other => return Err(format!("--log-format is text or json, not {other}").into()),
                    };
                }
                Short('V') | Long("version") => return Ok(Command::Print(version())),
                Short('h') | Long("help") => return Ok(Command::Print(HELP.to_owned())),
                other => return Err(other.unexpected()),
            }
        }
        let sources = [flags.config.is_some(), flags.conf_server.is_some(), flags.token_file.is_some()];
        if sources.into_iter().filter(|is_given| *is_given).count() > 1 {
            return Err("only one of -f, --conf-server and --token-file can be given".into());
        }
        if !flags.dynamic && flags.node_keys.keys().any(|key| key != "Topology") {
            return Err("--conf needs -Z, except for Topology".into());
        }
        if flags.node_keys.contains_key("NodeName") {
            return Err("--conf cannot have NodeName: use -N".into());
        }
        Ok(Command::Run(flags))
    }
}
