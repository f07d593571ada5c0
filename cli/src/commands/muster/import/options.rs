//! The command line of `muster import slurm`.

use std::path::PathBuf;

use muster_dialect::conf::clusters::is_valid_name;
use muster_dialect::date;

use super::super::command_line::{Arguments, Subcommand, flag, valued};
use crate::connect::{now_ms, zone};
use crate::request::split_line;

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("import slurm", super::run)
    .about("", "take over accounts, usage and job history of a Slurm site")
    .options(&[
        valued("via", "PREFIX", "put this before Slurm's commands, for example \"ssh root@old\""),
        valued("bin", "DIR", "the directory that has Slurm's commands, on the host where they run"),
        valued(
            "cluster",
            "NAME",
            "the cluster to read, if slurmdbd has several (default: that of the host where the commands run)",
        ),
        valued("export", "DIR", "write what the commands print into a new directory. This needs no Muster cluster"),
        valued("from", "DIR", "import from a directory that --export has written"),
        valued(
            "since",
            "TIME",
            "import only jobs that ended since then (default: all, or from a week before the last import)",
        ),
        valued("accept", "NAMES", "go on although these limits and restrictions are lost. The import prints their names"),
        flag("delete", "delete accounts, associations and QOS that Slurm does not have"),
        flag("last", "end the move: also take crontabs, triggers and remote licenses, and save waiting jobs in a new directory here"),
        flag("dry-run", "change nothing, and print the summary"),
    ])
    .details(
        "\
Takes over accounts, users, QOS, limits, usage, the history of jobs, drains and reservations. It only reads from Slurm.
It changes nothing while it would lose a limit or a restriction that --accept does not name.
Repeat it while nodes move: nothing counts twice. End with --last. Give --via or --bin, or else --from.",
    )];

const HINT: &str = ". Try \"muster import --help\"";

/// See the module.
#[derive(Debug, Default)]
pub(super) struct ImportOptions {
    pub(super) via: Vec<String>,
    pub(super) bin: Option<PathBuf>,
    pub(super) cluster: Option<String>,
    pub(super) export: Option<PathBuf>,
    pub(super) from: Option<PathBuf>,
    pub(super) since_s: Option<u64>,
    pub(super) accepted: Vec<String>,
    pub(super) delete: bool,
    pub(super) is_last: bool,
    pub(super) dry_run: bool,
}

impl ImportOptions {
    pub(super) fn read(arguments: &Arguments<'_>) -> Result<Self, String> {
        let options = Self {
            via: arguments.value("via").map(split_line).unwrap_or_default(),
            bin: arguments.value("bin").map(PathBuf::from),
            cluster: arguments.value("cluster").map(str::to_ascii_lowercase),
            export: arguments.value("export").map(PathBuf::from),
            from: arguments.value("from").map(PathBuf::from),
            since_s: arguments.value("since").map(time_s).transpose()?,
            accepted: arguments.value("accept").unwrap_or_default().split_terminator(',').map(str::to_owned).collect(),
            delete: arguments.has("delete"),
            is_last: arguments.has("last"),
            dry_run: arguments.has("dry-run"),
        };
        options.conflict().map_or(Ok(()), |why| Err(format!("{why}{HINT}")))?;
        Ok(options)
    }

    fn conflict(&self) -> Option<&'static str> {
        let has_commands = !self.via.is_empty() || self.bin.is_some();
        Some(match self.from {
            None if !has_commands => {
                "say where Slurm's commands are, with --via or --bin. Those in PATH may be Muster's"
            }
            _ if self.cluster.as_deref().is_some_and(|name| !is_valid_name(name)) => {
                "--cluster takes the name of one cluster"
            }
            Some(_) if self.cluster.is_some() => "--from excludes --cluster: an export has one cluster",
            Some(_) if has_commands || self.export.is_some() || self.since_s.is_some() => {
                "--from excludes --via, --bin, --export and --since"
            }
            _ if self.export.is_some() && (self.delete || self.dry_run || !self.accepted.is_empty()) => {
                "--export excludes --accept, --delete and --dry-run"
            }
            _ => return None,
        })
    }
}

fn time_s(text: &str) -> Result<u64, String> {
    let time = date::parse_past(text, (now_ms() / 1_000).cast_signed(), &zone()).ok();
    time.and_then(|time| u64::try_from(time).ok()).ok_or(format!("--since: not a time: {text}"))
}
