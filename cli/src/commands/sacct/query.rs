//! The query of sacct: options, then `SACCT_FORMAT`.

use muster_dialect::date;
use muster_dialect::format::{Format, parse_widths};
use muster_dialect::jobid::JobSpec;
use muster_dialect::memory::SizeUnit;
use muster_dialect::options::Parsed;
use muster_fields::Field;
use muster_fields::records::{Run, history_columns};
use muster_fields::text::Listing;

use muster_proto::wire::read_script::Stored;

use super::filter::RunFilter;
use super::stored;
use crate::connect::{user_id, zone};
use crate::listing::{Notation, Options, QueryError, words};

/// Which runs, and how they are shown.
pub(super) struct HistoryQuery {
    /// `--json` or `--yaml`.
    pub(super) notation: Option<Notation>,
    pub(super) jobs: Vec<JobSpec>,
    /// Empty: all users.
    pub(super) users: Vec<u32>,
    pub(super) accounts: Vec<String>,
    pub(super) partitions: Vec<String>,
    pub(super) names: Vec<String>,
    /// Filters that the request does not have.
    pub(super) filter: RunFilter,
    /// ms; 0: open.
    pub(super) start_ms: u64,
    pub(super) end_ms: u64,
    /// `-T`: times outside of the period are shown as its limits.
    pub(super) is_truncated: bool,
    /// `-X`: no steps.
    pub(super) allocations: bool,
    /// `-D`: earlier runs of requeued jobs too.
    pub(super) duplicates: bool,
    pub(super) listing: Listing<Run>,
    /// What is printed in place of the listing.
    pub(super) stored: Stored,
}

/// The default formats: without options, with `-b`, and with `-l`.
const FORMAT: &str = "jobid%-12,jobname,partition,account,alloccpus,state,exitcode";
const FORMAT_BRIEF: &str = "jobid%-12,state,exitcode";
const FORMAT_LONG: &str = "jobid,jobidraw,jobname,partition,maxvmsize,maxvmsizenode,maxvmsizetask,avevmsize,maxrss,\
    maxrssnode,maxrsstask,averss,maxpages,maxpagesnode,maxpagestask,avepages,mincpu,mincpunode,mincputask,avecpu,ntasks,\
    alloccpus,elapsed,state,exitcode,avecpufreq,reqcpufreqmin,reqcpufreqmax,reqcpufreqgov,reqmem,consumedenergy,\
    maxdiskread,maxdiskreadnode,maxdiskreadtask,avediskread,maxdiskwrite,maxdiskwritenode,maxdiskwritetask,avediskwrite,\
    reqtres,alloctres,tresusageinave,tresusageinmax,tresusageinmaxnode,tresusageinmaxtask,tresusageinmin,\
    tresusageinminnode,tresusageinmintask,tresusageintot,tresusageoutmax,tresusageoutmaxnode,tresusageoutmaxtask,\
    tresusageoutave,tresusageouttot";

impl HistoryQuery {
    pub(super) fn read(options: Options<'_>, now_ms: u64) -> Result<Self, QueryError> {
        let parsed = options.parsed;
        let list = |option| words(&options.joined(option));
        let jobs = Some(options.joined("jobs")).filter(|text| !text.is_empty());
        let jobs = jobs.as_deref().map(ids).transpose()?.unwrap_or_default();
        let (start_ms, end_ms) = window(parsed, !jobs.is_empty(), !list("state").is_empty(), now_ms)?;
        if let Some(unit) = options.text("units", "").filter(|unit| SizeUnit::parse(unit).is_none()) {
            return Err(QueryError::Value(format!("Invalid unit type '{unit}'. Possible options are 'KMGTP'")));
        }
        // With accounting, names of accounts are in lower case. Without it, they are as the job gave them.
        let mut accounts: Vec<String> =
            list("accounts").into_iter().flat_map(|name| [name.to_lowercase(), name]).collect();
        accounts.dedup();
        Ok(Self {
            stored: stored::wanted(parsed, !jobs.is_empty())?,
            notation: Notation::read(options.parsed)?,
            users: users(parsed, &list("user"), !jobs.is_empty())?,
            accounts,
            partitions: list("partition"),
            names: list("name"),
            filter: RunFilter::read(options)?,
            start_ms,
            end_ms,
            is_truncated: parsed.has("truncate"),
            allocations: parsed.has("allocations"),
            duplicates: parsed.has("duplicates"),
            listing: options.table(format(options))?,
            jobs,
        })
    }
}

fn format(options: Options<'_>) -> Format<&'static Field<Run>> {
    let parsed = options.parsed;
    let given = options.joined("format");
    let text = match given.as_str() {
        "" if parsed.has("long") => FORMAT_LONG,
        "" if parsed.has("brief") => FORMAT_BRIEF,
        "" => options.variables.get("SACCT_FORMAT").unwrap_or(FORMAT),
        given => given,
    };
    parse_widths(text, history_columns)
}

fn ids(text: &str) -> Result<Vec<JobSpec>, QueryError> {
    JobSpec::parse_list(text).map_err(|_| QueryError::Fatal(format!("Bad job/step specified: {text}")))
}

/// The users whose jobs are listed. Default: the caller; for root or with job ids, all users.
fn users(parsed: &Parsed, names: &[String], by_id: bool) -> Result<Vec<u32>, QueryError> {
    if !names.is_empty() {
        let id = |name: &String| user_id(name).map_err(|_| QueryError::Value(format!("Invalid user id: {name}")));
        return names.iter().map(id).collect();
    }
    let own = rustix::process::getuid();
    let everyone = parsed.has("allusers") || by_id || own.is_root() || parsed.has("accounts");
    Ok(if everyone { Vec::new() } else { vec![own.as_raw()] })
}

/// From when to when: today's jobs; with ids all of them; with states those of now.
fn window(parsed: &Parsed, by_id: bool, by_state: bool, now_ms: u64) -> Result<(u64, u64), QueryError> {
    let now = i64::try_from(now_ms / 1000).unwrap_or(i64::MAX);
    let at = |option: &str| {
        let Some(text) = parsed.last(option).flatten() else { return Ok(None) };
        let seconds = date::parse_past(text, now, &zone());
        let seconds = seconds.map_err(|_| QueryError::Bare(format!("Invalid time specification (pos=0): {text}")))?;
        Ok(Some(u64::try_from(seconds).unwrap_or(0) * 1000))
    };
    let (start, end) = (at("starttime")?, at("endtime")?);
    let midnight =
        date::parse_past("00:00", now, &zone()).ok().and_then(|s| u64::try_from(s).ok()).map_or(0, |s| s * 1000);
    let from = match (start, by_id, by_state) {
        (Some(start), ..) => start,
        (None, true, _) => 0,
        (None, _, true) => now_ms,
        _ => midnight,
    };
    // sacct(1), DEFAULT TIME WINDOW: states with a start alone are those of that second.
    Ok((from, end.or(start.filter(|_| by_state).map(|start| start + 999)).unwrap_or(0)))
}
