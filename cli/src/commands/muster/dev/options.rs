//! The command line of `muster dev`.

use std::path::PathBuf;

use super::super::command_line::{Arguments, Subcommand, valued};
use super::{restart, settings};

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("dev", super::run)
    .about("", "run a private cluster on this machine until Ctrl-C")
    .options(&[
        valued("dir", "DIR", "keep configuration, state and logs in this new or empty directory, or open it again"),
        valued("controllers", "N", "the number of controllers: 1, 3 or 5 (default: 1)"),
        valued("nodes", "N", "the number of nodes: 1 to 64 (default: 2). Each claims 8 CPUs and 16000 MB"),
        valued("clusters", "N", "1 or 2 (default: 1). The second cluster is called dev2, for trying -M"),
        valued("gpus", "N", "the number of stand-in GPUs of each node: 0 to 16 (default: 0)"),
        valued("set", "LINE", "a further line of slurm.conf. It may be repeated"),
    ])
    .details(
        "\
Prints the line with which another shell uses the cluster. You are in the account \"dev\". Ctrl-C, SIGTERM or SIGHUP ends
the cluster and all its jobs. Without --dir, its files are removed then. Needs munged, muster-controller and muster-noded.
The cluster serves the REST API and the web UI: run \"muster web\".",
    ),
    Subcommand::new("dev restart", restart::run)
        .about("NAME", "start a controller or node of that cluster again, such as c1 or n2")
        .options(&[valued("dir", "DIR", "the directory of the cluster (default: that of SLURM_CONF)")]),
];

/// Each node is a process with a port of its own.
const NODES_MAX: u16 = 64;
/// Few real nodes have more GPUs.
const GPUS_MAX: u8 = 16;

/// The size and place of the cluster.
pub(super) struct Options {
    pub(super) folder: Option<PathBuf>,
    pub(super) controllers: u8,
    pub(super) nodes: u16,
    pub(super) has_second_cluster: bool,
    pub(super) gpus: u8,
    /// Lines of slurm.conf.
    pub(super) settings: Vec<String>,
    /// An option other than `--dir` was given.
    pub(super) describes_cluster: bool,
}

impl Options {
    pub(super) fn read(arguments: &Arguments<'_>) -> Result<Self, String> {
        let controllers = arguments.value("controllers").unwrap_or("1").parse().ok();
        let nodes = arguments.value("nodes").unwrap_or("2").parse().ok();
        let has_second_cluster = match arguments.value("clusters") {
            None | Some("1") => false,
            Some("2") => true,
            Some(_) => return Err("--clusters is 1 or 2".to_owned()),
        };
        let gpus = arguments.value("gpus").unwrap_or("0").parse().ok();
        let settings: Vec<String> = arguments.values("set").flat_map(str::lines).map(str::to_owned).collect();
        for setting in &settings {
            settings::check(setting)?;
        }
        Ok(Self {
            settings,
            describes_cluster: arguments
                .subcommand
                .options
                .iter()
                .any(|opt| opt.long != "dir" && arguments.has(opt.long)),
            gpus: gpus.filter(|count| *count <= GPUS_MAX).ok_or(format!("--gpus is a number from 0 to {GPUS_MAX}"))?,
            has_second_cluster,
            folder: arguments.value("dir").map(PathBuf::from),
            controllers: controllers.filter(|count| matches!(count, 1 | 3 | 5)).ok_or("--controllers is 1, 3 or 5")?,
            nodes: nodes
                .filter(|count| (1..=NODES_MAX).contains(count))
                .ok_or(format!("--nodes is a number from 1 to {NODES_MAX}"))?,
        })
    }

    /// Spells out all options but `--dir`.
    pub(super) fn to_line(&self) -> String {
        let Self { controllers, nodes, gpus, .. } = self;
        let clusters = if self.has_second_cluster { 2 } else { 1 };
        let mut words =
            vec![format!("--controllers {controllers} --nodes {nodes} --clusters {clusters} --gpus {gpus}")];
        words.extend(self.settings.iter().map(|setting| format!("--set '{setting}'")));
        words.join(" ")
    }
}
