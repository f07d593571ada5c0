//! The output of `sacct -P`: the first line names the columns, in any order.

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use muster_dialect::{memory, time};
use muster_model::resources::UNLIMITED;

use super::{TraceError, TraceJob};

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

    fn need(&self, names: &[&'static str]) -> Result<(), TraceError> {
        let has = |name: &&'static str| self.0.iter().any(|column| column.eq_ignore_ascii_case(name));
        if names.iter().any(|name| has(name)) { Ok(()) } else { Err(TraceError::Column(names[0])) }
    }
}

const CPUS: [&str; 3] = ["AllocCPUS", "NCPUS", "ReqCPUS"];
const ELAPSED: [&str; 2] = ["ElapsedRaw", "Elapsed"];

pub(super) fn read(text: &str) -> Result<(Vec<TraceJob>, usize), TraceError> {
    let mut lines = text.lines().map(str::trim_end).filter(|line| !line.is_empty());
    let columns = Columns(lines.next().unwrap_or_default().split('|').collect());
    columns.need(&["Submit"])?;
    columns.need(&ELAPSED)?;
    columns.need(&CPUS)?;
    let (mut jobs, mut left_out) = (Vec::new(), 0);
    for line in lines {
        let fields: Vec<&str> = line.split('|').collect();
        // Steps have a dot in their id.
        if columns.get(&fields, &["JobID"]).is_some_and(|id| id.contains('.')) {
            continue;
        }
        match job(&columns, &fields) {
            Some(job) => jobs.push(job),
            None => left_out += 1,
        }
    }
    Ok((jobs, left_out))
}

fn job(columns: &Columns, fields: &[&str]) -> Option<TraceJob> {
    let get = |names: &[&str]| columns.get(fields, names);
    let text = |name: &str| get(&[name]).unwrap_or_default().to_owned();
    let number = |names: &[&str]| get(names).and_then(|text| text.parse::<u32>().ok());
    let tres = text("ReqTRES");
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
        gpus: of_tres("gres/gpu").and_then(|count| count.parse().ok()).unwrap_or(0),
        partition: text("Partition"),
        account: text("Account"),
        user: text("User"),
        qos: text("QOS"),
    })
}

/// Only differences matter, so the time zone does not.
fn seconds_of(text: &str) -> Option<u64> {
    let at = text.parse::<DateTime>().ok()?.to_zoned(TimeZone::UTC).ok()?;
    u64::try_from(at.timestamp().as_second()).ok()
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

    #[test]
    fn columns_may_come_in_any_order_and_steps_are_left_out() {
        let text = "JobID|User|Submit|Elapsed|Timelimit|NNodes|NCPUS|ReqTRES|Partition|Account\n\
            12|alice|2026-12-01T10:00:10|00:01:00|1-00:00:00|2|64|billing=64,cpu=64,gres/gpu=8,mem=128G,node=2|gpu|physics\n\
            12.batch||2026-12-01T10:00:12|00:01:00||1|32||gpu|physics\n\
            13|bob|2026-12-01T10:00:00|00:00:00|UNLIMITED|1|1||cpu|\n\
            14|bob|2026-12-01T10:00:00|100|UNLIMITED|1|1||cpu|\n";
        let trace = Trace::read(text).unwrap();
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
        assert_eq!(Trace::read("JobID|User\n1|alice\n"), Err(TraceError::Column("Submit")));
        assert_eq!(Trace::read(""), Err(TraceError::Empty));
        assert_eq!(Trace::read("JobID|Submit|Elapsed|NCPUS\n"), Err(TraceError::Empty));
    }
}
