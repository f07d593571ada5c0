//! `muster --help`, and the help of a group of subcommands.

use super::super::SECTIONS;
use super::Subcommand;
use super::subcommand::spelling;

/// Width of the first column of the overview.
const HEAD_WIDTH: usize = 34;
/// Width of the first column of a list of options.
const OPTION_WIDTH: usize = 18;
const FOOTER: &str = "\
Slurm's commands work under their own names, and as \"muster sbatch\", \"muster squeue\" and so on.
\"muster help COMMAND\" shows the options of a command.
";

/// A line for each subcommand, grouped by role and subject.
pub(in super::super) fn overview() -> String {
    let mut text = "Usage: muster COMMAND\n".to_owned();
    for (heading, tables) in SECTIONS {
        text += &format!("\n{heading}:\n");
        for subcommand in tables.iter().copied().flatten().filter(|it| it.is_listed()) {
            text += &format!("  {:HEAD_WIDTH$}  {}\n", subcommand.shortest_form(), subcommand.about);
        }
    }
    text + "\n" + FOOTER
}

/// The subcommands that begin with this word, each with its options.
pub(in super::super) fn of_group(group: &str) -> Option<String> {
    let parts: Vec<String> = Subcommand::listed().filter(|it| it.group() == group).map(of_subcommand).collect();
    (!parts.is_empty()).then(|| parts.join("\n"))
}

fn of_subcommand(subcommand: &Subcommand) -> String {
    let mut text = format!("Usage: muster {}\n  {}\n", subcommand.synopsis(), subcommand.about);
    for opt in subcommand.options {
        text += &format!("    {:OPTION_WIDTH$}  {}\n", spelling(opt), opt.about);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_overview_has_each_subcommand_once_under_a_heading() {
        let text = overview();
        assert!(text.starts_with("Usage: muster COMMAND\n\nFor users:\n  why JOBID "), "{text}");
        assert!(text.contains("\n\nFor administrators, backup:\n  snapshot save FILE "), "{text}");
        assert!(text.contains("\n  simulate --faults FILE "), "{text}");
        let rows: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("  ")).collect();
        let heads: Vec<&str> = rows.iter().filter_map(|row| row.split("  ").next()).collect();
        assert_eq!(heads, Subcommand::listed().map(Subcommand::shortest_form).collect::<Vec<_>>());
    }
}
