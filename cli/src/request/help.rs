//! `--help` and `--usage`, from the tables of options: each option with its value and what it does, in Slurm's layout.

use muster_dialect::options::{Opt, Support, Table, Takes};

use super::plugins;

/// Column of the explanations.
const TEXT_COLUMN: usize = 30;
/// Longest line, where words allow it.
const COLUMNS: usize = 80;

/// The operands, besides options.
fn operands(command: &str) -> &'static str {
    match command {
        "sbatch" => "[SCRIPT [ARGS...]]",
        "srun" => "COMMAND [ARGS...]",
        "salloc" => "[COMMAND [ARGS...]]",
        "scancel" => "[JOB_ID[_ARRAY_ID][.STEP_ID]...]",
        "sbcast" | "sgather" => "SOURCE DEST",
        "sattach" => "JOB_ID.STEP_ID",
        "seff" => "JOB_ID[_ARRAY_ID]",
        "swait" => "[JOB_ID[_ARRAY_ID]]",
        "sacctmgr" | "scontrol" => "[COMMAND]",
        "sreport" => "[TYPE REPORT [NAME=VALUE...]]",
        _ => "",
    }
}

/// What follows the name of the command.
pub(crate) fn synopsis(table: &Table) -> String {
    format!("[OPTIONS...] {}", operands(table.command)).trim_end().to_owned()
}

/// `--help`.
pub(crate) fn help(table: &Table) -> String {
    let mut out = format!("Usage: {} {}", table.command, synopsis(table));
    let of = |names: &'static [&str]| listed(table).filter(move |opt| names.contains(&opt.long));
    let own = listed(table).filter(|opt| !["help", "usage", "version"].contains(&opt.long));
    out.push_str("\n\nOptions:\n");
    own.filter(|opt| plugins::options().all(|added| added != *opt)).for_each(|opt| line(opt, &mut out));
    if plugins::options().next().is_some() {
        out.push_str("\nOptions provided by plugins:\n");
        // Slurm shows an optional value without brackets here.
        let takes = |opt: &Opt| if opt.value.is_empty() { Takes::No } else { Takes::Required };
        plugins::options().for_each(|opt| line(&Opt { takes: takes(opt), ..*opt }, &mut out));
    }
    out.push_str("\nHelp options:\n");
    of(&["help", "usage"]).for_each(|opt| line(opt, &mut out));
    out.push_str("\nOther options:\n");
    of(&["version"]).for_each(|opt| line(opt, &mut out));
    if matches!(table.command, "sacctmgr" | "scontrol") {
        out.push_str(&format!("\nCommands are listed by \"{} help\".\n", table.command));
    }
    out
}

/// What an option does. If it is refused or has no effect, the text says so, with the reason.
pub(crate) fn explanation(opt: &Opt) -> String {
    match opt.support {
        Support::Acts => opt.about.to_owned(),
        Support::Refused(why) => format!("{} (not supported: {why})", opt.about),
        Support::Met(why) => format!("{} (no effect: {why})", opt.about),
    }
}

/// `--usage`: letters without a value first, then each option that has one. Refused options are left out.
pub(crate) fn usage(table: &Table) -> String {
    let accepted = || listed(table).filter(|opt| opt.refusal().is_none());
    let letters: String = accepted().filter(|opt| opt.takes == Takes::No).filter_map(|opt| opt.short).collect();
    let mut words = Vec::new();
    if !letters.is_empty() {
        words.push(format!("[-{letters}]"));
    }
    words.extend(accepted().filter_map(brief));
    words.extend(Some(operands(table.command)).filter(|text| !text.is_empty()).map(str::to_owned));
    let start = format!("Usage: {}", table.command);
    let indent = start.len() + 1;
    let mut out = String::new();
    fill(&start, &words, indent, &mut out);
    out
}

/// Other spellings of an option are not shown, nor is the one that only shells use.
fn listed(table: &Table) -> impl Iterator<Item = &'static Opt> {
    table.options.iter().filter(|opt| opt.means == opt.long && opt.long != "autocomplete")
}

fn brief(opt: &Opt) -> Option<String> {
    match (opt.short, opt.takes) {
        (Some(_), Takes::No) => None,
        (None, Takes::No) => Some(format!("[--{}]", opt.long)),
        (Some(letter), Takes::Required) => Some(format!("[-{letter} {}]", opt.value)),
        (None, Takes::Required) => Some(format!("[--{}={}]", opt.long, opt.value)),
        (_, Takes::Optional) => Some(format!("[--{}[={}]]", opt.long, opt.value)),
    }
}

fn line(opt: &Opt, out: &mut String) {
    let short = opt.short.map_or_else(|| "    ".to_owned(), |letter| format!("-{letter}, "));
    let value = match opt.takes {
        Takes::No => String::new(),
        Takes::Required => format!("={}", opt.value),
        Takes::Optional => format!("[={}]", opt.value),
    };
    let head = format!("  {short}--{}{value}", opt.long);
    let head = format!("{head:<width$}", width = TEXT_COLUMN - 1);
    let words: Vec<String> = explanation(opt).split(' ').map(str::to_owned).collect();
    fill(&head, &words, TEXT_COLUMN, out);
}

/// Words after `head`, on as many lines as they need.
fn fill(head: &str, words: &[String], indent: usize, out: &mut String) {
    let mut current = head.to_owned();
    for word in words {
        if current.len() + 1 + word.len() > COLUMNS && !current.trim().is_empty() && current.len() >= indent {
            out.push_str(&current);
            out.push('\n');
            current = " ".repeat(indent - 1);
        }
        current.push(' ');
        current.push_str(word);
    }
    out.push_str(current.trim_end());
    out.push('\n');
}

#[cfg(test)]
mod tests {
    use muster_dialect::options::tables::{
        OTHERS, SACCT, SBCAST, SCANCEL, SCONTROL, SDIAG, SINFO, SPRIO, SQUEUE, SREPORT, SSHARE,
    };
    use muster_fields::request::{SALLOC, SBATCH, SRUN};

    use super::*;

    #[test]
    fn every_option_of_the_built_commands_is_explained() {
        let all =
            [SACCT, *SALLOC, *SBATCH, SBCAST, SCANCEL, SCONTROL, SDIAG, SINFO, SPRIO, SQUEUE, SREPORT, *SRUN, SSHARE];
        for table in all {
            for opt in listed(&table) {
                let name = format!("{} --{}", table.command, opt.long);
                assert!(!opt.about.is_empty(), "{name}");
                assert_eq!(opt.value.is_empty(), opt.takes == Takes::No, "{name}");
            }
        }
    }

    #[test]
    fn help_marks_exactly_the_options_that_are_refused_or_have_no_effect() {
        for table in OTHERS.iter().chain([&*SALLOC, &*SBATCH, &*SRUN]) {
            let text = help(table).split_whitespace().collect::<Vec<_>>().join(" ");
            let mut marked = 0;
            for opt in listed(table) {
                let expected = match opt.support {
                    Support::Acts => continue,
                    Support::Refused(why) => format!(" {} (not supported: {why})", opt.about),
                    Support::Met(why) => format!(" {} (no effect: {why})", opt.about),
                };
                assert!(text.contains(&expected), "{} --{}", table.command, opt.long);
                marked += 1;
            }
            let marks = text.matches("(not supported: ").count() + text.matches("(no effect: ").count();
            assert_eq!(marks, marked, "{}", table.command);
        }
        assert!(!usage(&SBATCH).contains("--container-id") && usage(&SBATCH).contains("--mem-update"));
    }

    #[test]
    fn help_has_slurms_columns() {
        let text = help(&SBATCH);
        assert!(text.starts_with("Usage: sbatch [OPTIONS...] [SCRIPT [ARGS...]]\n\nOptions:\n"));
        assert!(text.contains("\n  -A, --account=name          charge the job to this account\n"), "{text}");
        assert!(text.contains("\n      --wrap=command          a command instead of a script\n"));
        assert!(text.contains("\nHelp options:\n  -h, --help "));
        for table in [*SBATCH, *SRUN, SQUEUE, SCANCEL] {
            assert!(help(&table).lines().all(|line| line.len() <= COLUMNS + 8), "{}", table.command);
        }
    }

    #[test]
    fn usage_is_brief_and_wrapped() {
        let text = usage(&SINFO);
        assert!(text.starts_with("Usage: sinfo [-a"), "{text}");
        assert!(text.contains("[-p names]") && !text.contains("\n  -"));
        assert!(usage(&SRUN).trim_end().ends_with("COMMAND [ARGS...]"));
        assert!(usage(&SBATCH).lines().all(|line| line.len() <= COLUMNS));
    }
}
