//! `muster --help`, and the help of a group of subcommands.

use muster_dialect::options::Support;

use super::Subcommand;
use super::subcommand::spelling;

/// Width of the first column of the overview.
const HEAD_WIDTH: usize = 34;
/// Width of the first column of a list of options.
const OPTION_WIDTH: usize = 18;

/// A line for each subcommand.
pub(in super::super) fn overview() -> String {
    let rows = Subcommand::listed().map(|it| (it.head(), it.about));
    let rows =
        rows.chain([("sbatch, srun, salloc, scancel, …".to_owned(), "Slurm's commands, as under their own names")]);
    let lines: String = rows.map(|(head, about)| format!("  {head:HEAD_WIDTH$}  {about}\n")).collect();
    format!("Usage: muster COMMAND\n\n{lines}\n\"muster COMMAND --help\" has the options of a command.\n")
}

/// The subcommands that begin with this word, each with its options.
pub(in super::super) fn of_group(group: &str) -> Option<String> {
    let parts: Vec<String> = Subcommand::listed().filter(|it| it.group() == group).map(of_subcommand).collect();
    (!parts.is_empty()).then(|| parts.join("\n"))
}

fn of_subcommand(subcommand: &Subcommand) -> String {
    let mut text = format!("Usage: muster {}\n  {}\n", subcommand.synopsis(), subcommand.about);
    text.extend(subcommand.acting().map(|opt| format!("    {:OPTION_WIDTH$}  {}\n", spelling(opt), opt.about)));
    let idle = subcommand.options.iter().filter(|opt| opt.support != Support::Acts);
    let idle: Vec<String> = idle.map(|opt| format!("--{}", opt.long)).collect();
    if !idle.is_empty() {
        text += &format!("    {:OPTION_WIDTH$}  {}\n", "without effect:", idle.join(", "));
    }
    if !subcommand.exit_codes.is_empty() {
        text += &format!("    {:OPTION_WIDTH$}  {}\n", "exit code:", subcommand.exit_codes);
    }
    if !subcommand.details.is_empty() {
        text.push('\n');
        text.extend(subcommand.details.lines().map(|line| format!("  {line}").trim_end().to_owned() + "\n"));
    }
    text
}
