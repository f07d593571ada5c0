//! The tables of docs/reference/compatibility.md that follow from the code: options that are refused or change
//! nothing, and fields without a value. `deploy/renew` writes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use muster_dialect::options::tables::{
    SACCT, SATTACH, SBCAST, SCANCEL, SCONTROL, SCRONTAB, SDIAG, SINFO, SPRIO, SQUEUE, SREPORT, SSHARE, SSTAT, STRIGGER,
};
use muster_dialect::options::{Opt, Support, Table};
use muster_fields::records::{HISTORY, JOBS, STEPS};
use muster_fields::request::{SALLOC, SBATCH, SRUN};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/compatibility.md");
static COMMANDS: LazyLock<[Table; 17]> = LazyLock::new(|| {
    [
        *SBATCH, *SRUN, *SALLOC, SBCAST, SCANCEL, SQUEUE, SINFO, SACCT, SCONTROL, SDIAG, SPRIO, SSHARE, SREPORT,
        STRIGGER, SATTACH, SCRONTAB, SSTAT,
    ]
});

#[test]
fn the_page_lists_the_options_and_fields_of_the_code() {
    let known = std::fs::read_to_string(PAGE).expect("a file of this repository");
    let page = [("refused options", refused()), ("options without effect", met()), ("fields without a value", empty())]
        .iter()
        .fold(known, |page, (name, table)| with_table(&page, name, table));
    muster_golden::expect_file(PAGE, &page);
}

/// `table` between the marks of its name.
fn with_table(page: &str, name: &str, table: &str) -> String {
    let mark = format!("<!-- {name}: written by a test of cli/ -->\n");
    let (before, rest) = page.split_once(&mark).unwrap_or_else(|| panic!("the page has no mark {mark}"));
    let (_, after) = rest.split_once("<!-- end -->").expect("each mark has its end");
    format!("{before}{mark}{table}<!-- end -->{after}")
}

/// Options of their own names in a table, not other spellings.
fn options(table: &Table) -> impl Iterator<Item = &'static Opt> {
    table.options.iter().filter(|opt| opt.means == opt.long)
}

/// A line for each option, or for several that the same commands refuse for one reason.
fn refused() -> String {
    let mut commands: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for table in &*COMMANDS {
        for (opt, why) in options(table).filter_map(|opt| Some((opt, opt.refusal()?))) {
            commands.entry((opt.long, why)).or_default().push(table.command);
        }
    }
    let mut groups: BTreeMap<(Vec<&str>, &str), BTreeSet<&str>> = BTreeMap::new();
    for ((option, why), commands) in commands {
        groups.entry((commands, why)).or_default().insert(option);
    }
    let line = |((commands, why), options)| format!("| {} | {} | {why} |\n", code("", commands), code("--", options));
    "| command | options | why |\n|---|---|---|\n".to_owned() + &groups.into_iter().map(line).collect::<String>()
}

/// A line for each reason why options change nothing.
fn met() -> String {
    let mut reasons: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for table in &*COMMANDS {
        for opt in options(table) {
            if let Support::Met(why) = opt.support {
                reasons.entry(why).or_default().push(format!("{} --{}", table.command, opt.long));
            }
        }
    }
    let line =
        |(why, options): (&str, Vec<String>)| format!("| {} | {why} |\n", code("", options.iter().map(String::as_str)));
    "| option | why |\n|---|---|\n".to_owned() + &reasons.into_iter().map(line).collect::<String>()
}

fn empty() -> String {
    let jobs = JOBS.fields.iter().filter(|field| field.take.is_none()).map(|field| field.name);
    let steps = STEPS.fields.iter().filter(|field| field.take.is_none()).map(|field| field.name);
    let runs = HISTORY.iter().filter(|field| field.take.job.is_none() && field.take.step.is_none());
    let lines = [
        ("squeue -O", code("", jobs)),
        ("squeue -s -O", code("", steps)),
        ("sacct --format", code("", runs.map(|field| field.name))),
    ];
    let lines = lines.map(|(command, fields)| format!("| `{command}` | {fields} |\n"));
    "| command | fields |\n|---|---|\n".to_owned() + &lines.concat()
}

fn code<'a>(prefix: &str, words: impl IntoIterator<Item = &'a str>) -> String {
    words.into_iter().map(|word| format!("`{prefix}{word}`")).collect::<Vec<_>>().join(", ")
}
