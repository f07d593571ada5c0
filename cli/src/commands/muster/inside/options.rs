//! The command line of `muster inside`.

use std::path::PathBuf;

use muster_dialect::memory::parse_mib;

use super::super::command_line::{Arguments, Subcommand, valued};
use super::super::told;
use super::{coordinator, proxy, starter, table};

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("inside", run)
        .about("COMMAND...", "run a command with a private cluster on the nodes of this job")
        .options(&[
            valued("controllers", "N", "the number of controllers: 1 or 3 (default: 1)"),
            valued("own-mem", "SIZE", "memory for COMMAND and the controller (default: 1G, at most half of their node's)"),
            valued("sacct", "FILE", "write the table of the inner jobs to this file (default: muster-JOB.STEP.sacct)"),
            valued("tmp", "DIR", "a directory that each node has on a disk of its own (default: /tmp)"),
            valued("job", "ID", "start no cluster, and run COMMAND against the one in this job, for example from a login host"),
        ])
        .runs_command()
        .exit_codes("that of COMMAND, or 1 if a signal or the job's time limit has ended the cluster")
        .details(
            "\
For COMMAND, sbatch, srun and the other commands use the private cluster. It ends when COMMAND has ended and none of its jobs
can still run. Outside a job, this machine is its only node. Options stand before COMMAND. Needs neither root nor munge.",
        ),
    Subcommand::new(starter::SUBCOMMAND, starter::run).about("FOLDER", ""),
    Subcommand::new(proxy::SUBCOMMAND, proxy::run).about("WORD...", "").runs_command(),
];

fn run(arguments: &Arguments<'_>) -> u8 {
    let Some(job) = arguments.value("job") else { return coordinator::run(arguments) };
    match arguments.subcommand.options.iter().find(|it| it.long != "job" && arguments.has(it.long)) {
        Some(other) => told(&format!("--job excludes --{}", other.long)),
        None => proxy::enter(job, &arguments.operands),
    }
}

pub(super) struct Options<'a> {
    /// The program and its arguments.
    pub(super) command: &'a [&'a str],
    pub(super) controllers: usize,
    pub(super) own_mib: Option<u64>,
    pub(super) sacct: Option<PathBuf>,
    pub(super) tmp: PathBuf,
}

impl<'a> Options<'a> {
    pub(super) fn read(arguments: &'a Arguments<'a>) -> Result<Self, String> {
        let controllers = match arguments.value("controllers") {
            None | Some("1") => 1,
            Some("3") => 3,
            Some(_) => return Err("--controllers is 1 or 3".to_owned()),
        };
        let own_mib = arguments.value("own-mem").map(parse_mib).transpose();
        let own_mib = own_mib.map_err(|_| "--own-mem is a size such as 500M or 4G")?;
        let sacct = arguments.value("sacct").map(PathBuf::from);
        if let Some(path) = &sacct {
            table::check(path)?;
        }
        Ok(Self {
            command: &arguments.operands,
            controllers,
            own_mib,
            sacct,
            tmp: arguments.value("tmp").unwrap_or("/tmp").into(),
        })
    }
}
