//! The output of `sacct -P`: the first line names the columns, in any order.

use std::collections::BTreeSet;

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use muster_dialect::{memory, time};
use muster_model::resources::UNLIMITED;

use super::{TraceError, TraceJob, lines};

struct Columns<'a>(Vec<&'a str>);

impl Columns<'_> {
    /// The value of the first of these columns that has one.
    fn get<'l>(&self, fields: &[&'l str], names: &[&str]) -> Option<&'l str> {
        let value = |name: &&str| {
            let at = self.0.iter().position(|column| column.eq_ignore_ascii_case(name))?;
            fields.get(at).copied().filter(|value| !value.is_empty())
        };
        names.iter().find_map(value)
    }

    /// One field for each column. Delimiters in a text belong to it, if no other column could have them.
    fn split<'l>(&self, line: &'l str, delimiter: char) -> Result<Vec<&'l str>, String> {
        let (found, expected) = (line.split(delimiter).count(), self.0.len());
        let is_text = |at: &usize| FREE_TEXTS.iter().any(|name| self.0[*at].eq_ignore_ascii_case(name));
        match (0..expected).filter(is_text).collect::<Vec<_>>()[..] {
            _ if found == expected => Ok(line.split(delimiter).collect()),
            [at] if found > expected && delimiter != ',' => {
                let mut fields: Vec<&str> = line.split(delimiter).collect();
                fields.drain(at..at + found - expected);
                Ok(fields)
            }
            _ => Err(format!(
                "{found} fields for {expected} columns: a value has a line end, or the delimiter {delimiter:?}"
            )),
        }
    }

    fn need(&self, names: &[&'static str]) -> Result<(), TraceError> {
        let has = |name: &&'static str| self.0.iter().any(|column| column.eq_ignore_ascii_case(name));
        if names.iter().any(|name| has(name)) { Ok(()) } else { Err(TraceError::Column(names[0])) }
    }
}

const CPUS: [&str; 3] = ["AllocCPUS", "NCPUS", "ReqCPUS"];
const ELAPSED: [&str; 2] = ["ElapsedRaw", "Elapsed"];
/// Columns that users fill. None of them is read.
const FREE_TEXTS: [&str; 6] = ["JobName", "Comment", "AdminComment", "Constraints", "WorkDir", "SubmitLine"];

pub(super) fn read(text: &str, zone: &TimeZone) -> Result<(Vec<TraceJob>, usize), TraceError> {
    let heading = lines(text).next().map_or("", |(_, line)| line.trim());
    let delimiter = heading.chars().find(|it| !it.is_alphanumeric()).filter(|it| *it != ' ').unwrap_or('|');
    let columns = Columns(heading.split(delimiter).collect());
    columns.need(&["Submit"])?;
    columns.need(&ELAPSED)?;
    columns.need(&CPUS)?;
    let (mut jobs, mut left_out, mut seen) = (Vec::new(), 0, BTreeSet::new());
    // Outputs that were joined have the heading again, and the jobs that ran across their border.
    for (at, line) in lines(text).filter(|(_, line)| line.trim() != heading) {
        let fields =
            columns.split(line.trim_end_matches([' ', '\r']), delimiter).map_err(|why| TraceError::Line(at, why))?;
        let id = columns.get(&fields, &["JobID", "JobIDRaw"]);
        // Steps have a dot in their id.
        if id.is_some_and(|id| id.contains('.')) {
            continue;
        }
        match job(&columns, &fields, zone) {
            Some(_) if id.is_some_and(|id| !seen.insert((id, columns.get(&fields, &["Submit"])))) => {}
            Some(job) => jobs.push(job),
            None => left_out += 1,
        }
    }
    Ok((jobs, left_out))
}

fn job(columns: &Columns, fields: &[&str], zone: &TimeZone) -> Option<TraceJob> {
    let get = |names: &[&str]| columns.get(fields, names);
    let text = |name: &str| get(&[name]).unwrap_or_default().replace(char::is_control, "?");
    let seconds_of = |text: &str| seconds_of(text, zone);
    let number = |names: &[&str]| get(names).and_then(|text| text.parse::<u32>().ok());
    let tres = get(&["ReqTRES", "AllocTRES"]).unwrap_or_default();
    let of_tres = |name: &str| tres.split(',').find_map(|entry| entry.strip_prefix(name)?.strip_prefix('='));
    // Minutes.
    let limit = |text: &str| match text.parse::<u32>() {
        Ok(minutes) => Some(minutes.saturating_mul(60)),
        Err(_) => duration_s(text),
    };
    Some(TraceJob {
        // Until it was eligible, the job was held, or waited for other jobs or for its begin time.
        submit_s: get(&["Eligible"]).and_then(seconds_of).or_else(|| seconds_of(get(&["Submit"])?))?,
        run_s: duration_s(get(&ELAPSED)?).filter(|seconds| *seconds > 0)?,
        cpus: number(&CPUS).filter(|cpus| *cpus > 0)?,
        limit_s: get(&["TimelimitRaw"]).and_then(limit).or_else(|| duration_s(get(&["Timelimit"])?)),
        nodes: number(&["AllocNodes", "NNodes", "ReqNodes"]).unwrap_or(0),
        mem_mib: of_tres("mem").and_then(|mem| memory::parse_mib(mem).ok()).unwrap_or(0),
        gpus: of_tres("gres/gpu").and_then(|count| count.parse().ok()).unwrap_or_else(|| typed_gpus(tres)),
        partition: text("Partition"),
        account: text("Account"),
        user: text("User"),
        qos: text("QOS"),
    })
}

/// The sum of entries such as `gres/gpu:a100=2`.
fn typed_gpus(tres: &str) -> u64 {
    let count = |entry: &str| entry.strip_prefix("gres/gpu:")?.rsplit_once('=')?.1.parse().ok();
    tres.split(',').filter_map(count).fold(0, u64::saturating_add)
}

/// A date, or seconds since 1970 as `SLURM_TIME_FORMAT=%s` gives them. Of an hour that comes twice, the first is meant.
fn seconds_of(text: &str, zone: &TimeZone) -> Option<u64> {
    let of_date = || zone.to_timestamp(text.parse::<DateTime>().ok()?).ok()?.as_second().try_into().ok();
    text.parse().ok().or_else(of_date)
}

/// Seconds, or `[days-]hours:minutes:seconds`, or [`UNLIMITED`].
fn duration_s(text: &str) -> Option<u32> {
    match text.parse() {
        Ok(seconds) => Some(seconds),
        Err(_) => time::parse_seconds(text).ok()?.map_or(Some(UNLIMITED), |seconds| u32::try_from(seconds).ok()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Trace;

    fn trace_of(text: &str) -> Result<Trace, TraceError> {
        Trace::read(text, &TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap())
    }

    #[test]
    fn other_ways_to_save_a_trace_give_the_same_jobs() {
        let clean = "JobID|JobName|Submit|ElapsedRaw|NCPUS|ReqTRES\n\
            1|a|2026-03-29T01:55:00|60|8|gres/gpu=2\n2|mesh|2026-03-29T03:05:00|90|4|mem=1G\n";
        let trace = trace_of(clean).unwrap();
        assert_eq!(trace.jobs[1].submit_s, 600, "the clocks went forward");
        let in_seconds = clean.replace("2026-03-29T01:55:00", "1000").replace("2026-03-29T03:05:00", "1600");
        let replaced = [("ReqTRES", "AllocTRES"), ("mesh", "mesh|v2"), ("|", ";"), ("\n", "\r\n")];
        for text in replaced.map(|(old, new)| clean.replace(old, new)).into_iter().chain([in_seconds, clean.repeat(2)])
        {
            assert_eq!(trace_of(&text).as_ref(), Ok(&trace), "{text}");
        }
        assert!(matches!(trace_of(&clean.replace("mesh", "two\nlines")), Err(TraceError::Line(3, _))));
    }

    #[test]
    fn columns_may_come_in_any_order_and_steps_are_left_out() {
        let text = "JobID|User|Submit|Elapsed|Timelimit|NNodes|NCPUS|ReqTRES|Partition|Account\n\
            12|alice|2026-12-01T10:00:10|00:01:00|1-00:00:00|2|64|billing=64,cpu=64,gres/gpu=8,mem=128G,node=2|gpu|physics\n\
            12.batch||2026-12-01T10:00:12|00:01:00||1|32||gpu|physics\n\
            13|bob|2026-12-01T10:00:00|00:00:00|UNLIMITED|1|1||cpu|\n\
            14|bob|2026-12-01T10:00:00|100|UNLIMITED|1|1||cpu|\n";
        let trace = trace_of(text).unwrap();
        assert_eq!((trace.jobs.len(), trace.left_out), (2, 1));
        let job = TraceJob {
            submit_s: 10,
            run_s: 60,
            limit_s: Some(86_400),
            nodes: 2,
            cpus: 64,
            mem_mib: 131_072,
            gpus: 8,
            partition: "gpu".into(),
            account: "physics".into(),
            user: "alice".into(),
            qos: String::new(),
        };
        assert_eq!(trace.jobs[1], job);
        assert_eq!((trace.jobs[0].run_s, trace.jobs[0].limit_s), (100, Some(UNLIMITED)));
        assert!(!trace.lacks_limits());
    }

    #[test]
    fn what_is_missing_is_named() {
        assert_eq!(trace_of("JobID|User\n1|alice\n"), Err(TraceError::Column("Submit")));
        assert_eq!(trace_of(""), Err(TraceError::Empty));
        assert_eq!(trace_of("JobID|Submit|Elapsed|NCPUS\n"), Err(TraceError::Empty));
    }
}
