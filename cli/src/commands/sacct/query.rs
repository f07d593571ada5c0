//! The query of sacct: options, then `SACCT_FORMAT`.

use muster_dialect::date;
use muster_dialect::format::{Format, parse_widths};
use muster_dialect::jobid::JobSpec;
use muster_dialect::memory::SizeUnit;
use muster_dialect::options::Parsed;
use muster_fields::Field;
use muster_fields::records::{Run, RunQuery, history_columns, past_ms};
use muster_fields::text::Listing;

use muster_proto::wire::read_script::Stored;

use super::{completion, filter, stored};
use crate::connect::{user_id, zone};
use crate::listing::{Notation, Options, QueryError, words};

/// The fields of a job that add up its steps.
const SUMS_OF_STEPS: [&str; 3] = ["SystemCPU", "TotalCPU", "UserCPU"];

/// Which runs, and how they are shown.
pub(super) struct HistoryQuery {
    /// `--json` or `--yaml`.
    pub(super) notation: Option<Notation>,
    pub(super) runs: RunQuery,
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
        let (start_ms, end_ms) = (time_ms(parsed, "starttime", now_ms)?, time_ms(parsed, "endtime", now_ms)?);
        if let Some(unit) = options.text("units", "").filter(|unit| SizeUnit::parse(unit).is_none()) {
            return Err(QueryError::Value(format!("Invalid unit type '{unit}'. Possible options are 'KMGTP'")));
        }
        let stored = stored::wanted(parsed, !jobs.is_empty())?;
        let (notation, format) = (Notation::read(options.parsed)?, format(options));
        let needs_no_steps = notation.is_none() && format.fields().all(|field| !SUMS_OF_STEPS.contains(&field.name));
        let query = Self {
            stored,
            notation,
            runs: RunQuery {
                users: users(parsed, &list("user"), !jobs.is_empty())?,
                accounts: list("accounts"),
                partitions: list("partition"),
                names: list("name"),
                filter: filter::read(options)?,
                is_truncated: parsed.has("truncate"),
                allocations: parsed.has("allocations") || stored != Stored::None,
                needs_no_steps,
                duplicates: parsed.has("duplicates"),
                whole_het_jobs: parsed.last("whole-hetjob").map(|it| !it.is_some_and(|it| it.starts_with(['n', 'N']))),
                jobs,
                ..RunQuery::default()
            }
            .in_period(start_ms, end_ms, now_ms, &zone()),
            listing: options.table(format)?,
        };
        check_period(&query.runs, now_ms)?;
        Ok(query)
    }
}

/// A period without an end lasts until now.
fn check_period(runs: &RunQuery, now_ms: u64) -> Result<(), QueryError> {
    let end_ms = if runs.end_ms == 0 { now_ms } else { runs.end_ms };
    let [start_s, end_s] = [runs.start_ms, end_ms].map(|ms| (ms / 1_000).cast_signed());
    if start_s <= end_s {
        return Ok(());
    }
    let [start, end] = [start_s, end_s].map(|seconds| date::iso(seconds, &zone()));
    Err(QueryError::Value(format!("Start time ({start}) requested is after end time ({end}).")))
}

fn format(options: Options<'_>) -> Format<&'static Field<Run>> {
    let parsed = options.parsed;
    let given = options.joined("format");
    let [usual, brief, long] =
        if completion::is_wanted(parsed) { completion::FORMATS } else { [FORMAT, FORMAT_BRIEF, FORMAT_LONG] };
    let text = match given.as_str() {
        "" if parsed.has("long") => long,
        "" if parsed.has("brief") => brief,
        "" => options.variables.get("SACCT_FORMAT").unwrap_or(usual),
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

fn time_ms(parsed: &Parsed, option: &str, now_ms: u64) -> Result<Option<u64>, QueryError> {
    let invalid = |text| QueryError::Bare(format!("Invalid time specification (pos=0): {text}"));
    parsed.last(option).flatten().map(|text| past_ms(text, now_ms, &zone()).ok_or_else(|| invalid(text))).transpose()
}
