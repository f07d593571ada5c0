//! `muster simulate`: how long would the jobs of a trace have waited with another configuration? Contacts no cluster.

use std::io::{self, IsTerminal, Read};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use muster_channel::{read_text, time_zone};
use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_simulate::{Progress, Report, Setting, Trace, page, simulate_all, table, unmatched_names};

use super::command_line::{Arguments, JSON, Subcommand, valued};
use super::{REPORTER, power, print, told};
use crate::commands::sacctmgr::rehearse;
use crate::connect::{Site, show_progress};

/// Largest trace, bytes: about five million jobs.
const TRACE_BYTES_MAX: usize = 1 << 30;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("simulate", run)
    .about("TRACE", "estimate how long the jobs of a trace would wait with another configuration")
    .options(&[
        valued("conf", "FILE", "use this slurm.conf instead of the usual one"),
        valued("with", "CHANGES", "compare with a configuration that has these changes. May be repeated"),
        valued("sacctmgr", "COMMAND", "run this sacctmgr command in every simulation, for example \"load FILE\". May be repeated"),
        valued("power", "COMMAND", "run this \"muster power\" command in every simulation. May be repeated"),
        valued("html", "FILE", "also write a page with charts"),
        JSON,
    ])
    .details(
        "\
Runs the jobs through the scheduler in virtual time: with slurm.conf as it is, and with each group of changes. No cluster
is contacted. TRACE is output of sacct, or a trace in the Standard Workload Format (SWF); - is standard input.

CHANGES are lines of slurm.conf, separated by \";\". A line for a node or partition that exists changes only the keys that
it names. Any other line replaces those with the same key. A change that begins with \"sacctmgr\" is a command for the
simulated cluster. Accounts, users and QOS that only the trace names get equal shares and no limits.

A change may also begin with \"power set\". With such rules, the report estimates energy and peak power. In their periods,
\"now\" is the first submit.

sacct -a -X -P -S now-30days \\
  --format=JobID,User,Account,QOS,Partition,Submit,Eligible,ElapsedRaw,TimelimitRaw,AllocNodes,AllocCPUS,ReqTRES > jobs
muster simulate jobs --with \"PriorityWeightFairshare=10000\" --with \"sacctmgr modify account a set GrpJobs=50\" \\
  --with \"NodeName=new[1-20] CPUs=64 RealMemory=256000; PartitionName=batch Nodes=n[1-100],new[1-20]\"",
    ),
    super::simulate_faults::SUBCOMMAND,
];

/// Settings that are compared at most.
const SETTINGS_MAX: usize = 20;
/// How often the progress is written to a terminal.
const PROGRESS_EVERY: Duration = Duration::from_millis(500);

struct Asked<'a> {
    trace: &'a str,
    conf: Option<&'a str>,
    changes: Vec<&'a str>,
    /// Commands of sacctmgr for all settings.
    accounts: Vec<&'a str>,
    /// Commands of `muster power` for all settings.
    power: Vec<&'a str>,
    html: Option<&'a str>,
}

fn run(arguments: &Arguments<'_>) -> u8 {
    match read(arguments).and_then(|asked| answer(&asked, arguments.json())) {
        Ok(text) => print(&text),
        Err(why) => told(&why),
    }
}

fn read<'a>(arguments: &Arguments<'a>) -> Result<Asked<'a>, String> {
    let changes: Vec<&str> = std::iter::once("").chain(arguments.values("with")).collect();
    if changes.len() > SETTINGS_MAX {
        return Err(format!("--with: at most {} of them", SETTINGS_MAX - 1));
    }
    let (conf, html, accounts) =
        (arguments.value("conf"), arguments.value("html"), arguments.values("sacctmgr").collect());
    Ok(Asked { trace: arguments.operand(), conf, changes, accounts, power: arguments.values("power").collect(), html })
}

fn answer(asked: &Asked, json: bool) -> Result<String, String> {
    let trace =
        Trace::read(&text_of(asked.trace)?, &time_zone()).map_err(|error| format!("{}: {error}", asked.trace))?;
    warn(asked.trace, &trace.warnings);
    let site = asked.conf.map_or_else(Site::read_all, Site::read_all_from).map_err(|error| error.to_string())?;
    let settings = asked.changes.iter().map(|changes| setting(&site, &trace, asked, changes));
    let settings = settings.collect::<Result<Vec<_>, _>>()?;
    warn(asked.trace, &unmatched_names(&trace, &settings));
    let runs =
        with_progress(settings.len() * trace.jobs.len(), "jobs", |progress| simulate_all(&settings, &trace, progress));
    let report = Report::new(&trace, &settings, &runs);
    if let Some(path) = asked.html {
        let page = page(&trace, &report, &runs).ok_or("the charts could not be drawn")?;
        std::fs::write(path, page).map_err(|error| format!("{path}: {error}"))?;
    }
    if !json {
        return Ok(table(&report));
    }
    serde_json::to_string_pretty(&report).map(|text| text + "\n").map_err(|error| error.to_string())
}

/// The site with its accounts, and then with one group of changes.
fn setting(site: &Site, trace: &Trace, asked: &Asked, changes: &str) -> Result<Setting, String> {
    let files =
        ConfigFiles { files: site.files.iter().cloned().map(|(path, text)| ConfigFile { path, text }).collect() };
    let mut setting = Setting::new(&files, changes).map_err(|error| error.to_string())?;
    for words in asked.power.iter().copied().chain(Setting::power_commands(changes)) {
        let line = format!("power {words}");
        power::rehearse(&line, &mut setting.cluster).map_err(|why| format!("{line}: {why}"))?;
    }
    let manage = |mut setting: Setting, line: &str| {
        if !setting.has_accounting() {
            return Err(format!("sacctmgr {line}: this needs AccountingStorageType=accounting_storage/slurmdbd"));
        }
        setting.cluster = rehearse(line, site, setting.cluster).ok_or_else(|| format!("sacctmgr {line}: failed"))?;
        Ok(setting)
    };
    setting = asked.accounts.iter().copied().try_fold(setting, manage)?;
    setting.add_accounts(trace).map_err(|error| error.to_string())?;
    Setting::sacctmgr_commands(changes).try_fold(setting, manage)
}

/// Warnings go to standard error, so that a reader of the JSON sees them too.
pub(super) fn warn(path: &str, warnings: &[String]) {
    for warning in warnings {
        REPORTER.info(&format!("warning: {path}: {warning}"));
    }
}

pub(super) fn text_of(path: &str) -> Result<String, String> {
    let read = |from: &mut dyn Read| read_text(from, TRACE_BYTES_MAX, muster_dialect::text::anywhere);
    let text = match path {
        "-" => read(&mut io::stdin()),
        _ => std::fs::File::open(path).and_then(|mut file| read(&mut file)),
    };
    text.map_err(|error| format!("{path}: {error}"))
}

/// Shows on a terminal how many of `all` are done.
pub(super) fn with_progress<T>(all: usize, unit: &str, work: impl FnOnce(&Progress) -> T) -> T {
    let (progress, (done, is_done)) = (Progress::default(), channel());
    thread::scope(|scope| {
        let progress = &progress;
        if io::stderr().is_terminal() {
            scope.spawn(move || {
                while is_done.recv_timeout(PROGRESS_EVERY) == Err(RecvTimeoutError::Timeout) {
                    show_progress(&format!("{} of {all} {unit}", progress.jobs()));
                }
                show_progress("");
            });
        }
        let result = work(progress);
        drop::<std::sync::mpsc::Sender<()>>(done);
        result
    })
}
