//! What man pages and completions say about a command.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::options::{Opt, Table, tables};
use muster_fields::request::{SALLOC, SBATCH, SRUN};

use super::super::command_line::Subcommand;
use crate::commands::{sacctmgr, scontrol};
use crate::request::synopsis;

/// The column at which the texts of `help` explain a verb.
const ABOUT_COLUMN: usize = 38;

/// The first line of each man page.
const SUMMARIES: &[(&str, &str)] = &[
    ("sacct", "show the accounting records of jobs and steps"),
    ("sacctmgr", "show and change accounts, users and limits"),
    ("salloc", "allocate nodes, and run a command while they are held"),
    ("sattach", "attach to the input and output of a running step"),
    ("sbatch", "submit a batch script"),
    ("sbcast", "copy a file to the nodes of a job"),
    ("scancel", "cancel or signal jobs and steps"),
    ("scontrol", "show and change jobs, nodes, partitions and the configuration"),
    ("scrontab", "edit the table of a user's periodic jobs"),
    ("sdiag", "show statistics of the scheduler"),
    ("seff", "show what a job has used of what it requested"),
    ("sgather", "move a file from each node of a job to this host"),
    ("sinfo", "show nodes and partitions"),
    ("sprio", "show the parts of the priorities of jobs"),
    ("squeue", "show jobs in the queue"),
    ("sreport", "report the usage of the cluster"),
    ("srun", "run parallel tasks"),
    ("sshare", "show the fair shares of accounts and users"),
    ("sstat", "show what running steps use"),
    ("strigger", "set, show and clear triggers"),
    ("swait", "wait until the steps of a job have ended"),
];

/// One of Slurm's commands, or `muster`.
pub(super) struct Command {
    pub(super) name: &'static str,
    pub(super) summary: &'static str,
    /// What follows the name.
    pub(super) synopsis: String,
    options: &'static [Opt],
    pub(super) verbs: Vec<Verb>,
}

/// An entry of a `help` text, such as `replica add NAME`.
pub(super) struct Verb {
    pub(super) usage: String,
    pub(super) about: String,
    pub(super) options: Vec<&'static Opt>,
}

/// What may follow a verb.
#[derive(Default)]
pub(super) struct Following<'a> {
    pub(super) words: BTreeSet<&'a str>,
    /// Without dashes.
    pub(super) options: BTreeSet<&'a str>,
}

impl Command {
    pub(super) fn all() -> Vec<Self> {
        let own = Self {
            name: "muster",
            summary: "create, inspect and operate a Muster cluster",
            synopsis: "COMMAND".to_owned(),
            options: &[],
            verbs: Subcommand::listed().map(Verb::of).collect(),
        };
        let mut all: Vec<_> = tables::OTHERS.iter().chain([&*SALLOC, &*SBATCH, &*SRUN]).map(Self::of).collect();
        all.sort_by_key(|command| command.name);
        all.into_iter().chain([own]).collect()
    }

    fn of(table: &Table) -> Self {
        let summary = SUMMARIES.iter().find(|(name, _)| *name == table.command).map_or("", |(_, text)| text);
        let verbs = match table.command {
            "scontrol" => verbs(&scontrol::help()),
            "sacctmgr" => verbs(sacctmgr::HELP),
            _ => Vec::new(),
        };
        Self { name: table.command, summary, synopsis: synopsis(table), options: table.options, verbs }
    }

    /// The options that work, without their other spellings.
    pub(super) fn options(&self) -> impl Iterator<Item = &'static Opt> {
        self.options.iter().filter(|opt| opt.means == opt.long && opt.refusal().is_none())
    }

    pub(super) fn refused(&self) -> impl Iterator<Item = &'static Opt> {
        self.options.iter().filter(|opt| opt.refusal().is_some())
    }

    /// The first words of the verbs.
    pub(super) fn tree(&self) -> BTreeMap<&str, Following<'_>> {
        let is_word = |word: &&str| word.starts_with(char::is_lowercase) && word.chars().all(is_of_name);
        let mut tree: BTreeMap<&str, Following> = BTreeMap::new();
        for verb in &self.verbs {
            let mut words = verb.usage.split(' ');
            let Some(first) = words.next().filter(is_word) else { continue };
            let following = tree.entry(first).or_default();
            following.words.extend(words.next().unwrap_or_default().split('|').filter(is_word));
            let names = verb.usage.split(|letter| !is_of_name(letter));
            following.options.extend(names.filter_map(|name| name.strip_prefix("--")));
        }
        tree
    }
}

impl Verb {
    fn of(subcommand: &Subcommand) -> Self {
        let about = match subcommand.exit_codes {
            "" => subcommand.about.to_owned(),
            codes => format!("{}. Exit code: {codes}", subcommand.about),
        };
        Self { usage: subcommand.synopsis(), about, options: subcommand.options.iter().collect() }
    }
}

fn is_of_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "-_".contains(letter)
}

/// `-p` and `--partition`.
pub(super) fn spellings(opt: &Opt) -> Vec<String> {
    let long = (!opt.long.is_empty()).then(|| format!("--{}", opt.long));
    opt.short.map(|letter| format!("-{letter}")).into_iter().chain(long).collect()
}

/// A command line that prints the values of an option, one a line.
pub(super) fn lister(opt: &Opt) -> Option<&'static str> {
    Some(match opt.long {
        "partition" => "sinfo -ho %R 2>/dev/null",
        "nodelist" | "exclude" => "sinfo -hNo %N 2>/dev/null",
        "jobid" | "jobs" => "squeue --me -ho %A 2>/dev/null",
        "qos" => "sacctmgr -nP list qos format=name 2>/dev/null",
        "account" => "sacctmgr -nP list account format=account 2>/dev/null",
        _ => return None,
    })
}

/// An entry is indented by two blanks, and more blanks continue its explanation.
fn verbs(help: &str) -> Vec<Verb> {
    let built = help.split("\nKnown to Slurm").next().unwrap_or_default();
    let mut lines = built.lines().filter_map(|line| line.strip_prefix("  ")).peekable();
    let mut verbs = Vec::new();
    while let Some(line) = lines.next() {
        let more: Vec<&str> =
            std::iter::from_fn(|| lines.next_if(|line| line.starts_with(' '))).map(str::trim).collect();
        let by_column =
            || line.split_at_checked(ABOUT_COLUMN - 2).filter(|(usage, _)| more.is_empty() && usage.ends_with(' '));
        let (usage, about) = line.split_once("  ").or_else(by_column).unwrap_or((line, ""));
        let about = format!("{} {}", about.trim(), more.join(" "));
        verbs.push(Verb { usage: usage.trim().to_owned(), about: about.trim().to_owned(), options: Vec::new() });
    }
    verbs
}
