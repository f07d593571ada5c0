//! The output of `sacct -P`: the first line names the columns, in any order.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;

use super::row::{CPUS, Columns, ELAPSED, Row};
use super::{TraceError, TraceJob, lines};
use crate::sheet::{has_values, is_same_name};
use crate::warnings::Warnings;

const ID: [&str; 2] = ["JobID", "JobIDRaw"];

pub(super) fn read(text: &str, zone: &TimeZone, warnings: &mut Warnings) -> Result<(Vec<TraceJob>, usize), TraceError> {
    let mut rows = lines(text).filter(|(_, line)| has_values(line));
    let (_, heading) = rows.next().ok_or(TraceError::Empty)?;
    let columns = Columns::new(heading)?;
    columns.need(&["Submit"])?;
    columns.need(&ELAPSED)?;
    columns.need(&CPUS)?;
    // Outputs that were joined have the heading again.
    let rows = rows.filter(|(_, line)| !is_same_name(line, heading));
    let mut jobs = Jobs { ids: job_ids(&columns, rows.clone())?, ..Jobs::default() };
    for (line, text) in rows {
        let cells = columns.split(line, text)?;
        columns.check_names(line, &cells)?;
        jobs.add(&mut Row { columns: &columns, line, cells, warnings }, zone);
    }
    Ok((jobs.list, jobs.left_out))
}

/// The ids without a dot. Steps have one.
fn job_ids<'l>(
    columns: &Columns,
    rows: impl Iterator<Item = (usize, &'l str)>,
) -> Result<BTreeSet<&'l str>, TraceError> {
    let mut ids = BTreeSet::new();
    for (line, text) in rows {
        let cells = columns.split(line, text)?;
        ids.extend(columns.first(&cells, &ID).map(|cell| cell.text).filter(|id| !id.contains('.')));
    }
    Ok(ids)
}

/// The jobs of the rows so far.
#[derive(Default)]
struct Jobs<'l> {
    list: Vec<TraceJob>,
    left_out: usize,
    /// The ids of all jobs in the file.
    ids: BTreeSet<&'l str>,
    /// The position in `list`, by cluster, id and submit time.
    positions: BTreeMap<[&'l str; 3], usize>,
    /// The cluster of the first job.
    cluster: Option<&'l str>,
}

impl<'l> Jobs<'l> {
    fn add(&mut self, row: &mut Row<'_, 'l>, zone: &TimeZone) {
        if self.is_step(row) {
            return;
        }
        let Some(job) = row.job(zone) else {
            self.left_out += 1;
            return;
        };
        self.check_cluster(row);
        let Some(id) = row.first(&ID) else {
            self.list.push(job);
            return;
        };
        if id.text.contains('[') {
            row.warn(id, "stands for several tasks, and counts as one job: use sacct --array");
        } else if id.text.trim_end_matches('+').contains('+') {
            row.warn(id, "is a component of a heterogeneous job, and starts without the other components");
        }
        // A job that ran across the border of two joined outputs is in both, and had not ended in the first.
        let key = [row.text("Cluster"), id.text, row.text("Submit")];
        let at = *self.positions.entry(key).or_insert(self.list.len());
        match self.list.get_mut(at) {
            Some(known) if known.run_s < job.run_s => *known = job,
            Some(_) => {}
            None => self.list.push(job),
        }
    }

    fn is_step(&self, row: &mut Row) -> bool {
        let Some(id) = row.first(&ID) else { return false };
        let Some((job, step)) = id.text.split_once('.') else { return false };
        // Programs that take the ids for numbers write each of them as 12.0.
        if self.ids.is_empty() && step == "0" {
            return false;
        }
        if !self.ids.contains(job) {
            row.warn(id, "is a step of a job that the trace lacks, so it is left out");
        }
        true
    }

    fn check_cluster(&mut self, row: &mut Row<'_, 'l>) {
        let Some(cluster) = row.first(&["Cluster"]) else { return };
        if *self.cluster.get_or_insert(cluster.text) != cluster.text {
            row.warn(cluster, "is not that of the first job, but all jobs run on one simulated cluster");
        }
    }
}

#[cfg(test)]
mod tests {
    use muster_model::resources::UNLIMITED;

    use super::*;
    use crate::{Trace, TraceGres, TraceMemory};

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
            memory: Some(TraceMemory::Total(131_072)),
            gres: vec![gres("gpu", "", 8)],
            partition: "gpu".into(),
            account: "physics".into(),
            user: "alice".into(),
            ..TraceJob::default()
        };
        assert_eq!(trace.jobs[1], job);
        assert_eq!((trace.jobs[0].run_s, trace.jobs[0].limit_s), (100, Some(UNLIMITED)));
        assert!(!trace.lacks_limits());
    }

    #[test]
    fn only_a_column_that_is_not_used_may_have_a_byte_that_was_no_text() {
        let with = |column: &str| trace_of(&format!("{column}|Submit|Elapsed|NCPUS\nm\u{fffd}ller|1000|01:00|8\n"));
        assert!(with("JobName").is_ok());
        assert!(with("User").unwrap_err().to_string().starts_with("line 2: User has a byte that is not UTF-8"));
    }

    #[test]
    fn what_is_missing_is_named() {
        assert_eq!(trace_of("JobID|User\n1|alice\n"), Err(TraceError::Column("Submit")));
        assert_eq!(trace_of(""), Err(TraceError::Empty));
        assert_eq!(trace_of("JobID|Submit|Elapsed|NCPUS\n"), Err(TraceError::Empty));
    }

    fn gres(name: &str, kind: &str, count: u64) -> TraceGres {
        TraceGres { name: name.into(), kind: kind.into(), count }
    }

    /// A job of one minute on eight CPUs, with further columns. These come first, so they outweigh the usual ones.
    fn one_job(columns: &str, values: &str) -> (TraceJob, Vec<String>) {
        let mut trace = trace_of(&format!("{columns}|Submit|Elapsed|NCPUS\n{values}|1000|01:00|8\n")).unwrap();
        (trace.jobs.remove(0), trace.warnings)
    }

    #[test]
    fn a_trace_that_a_spreadsheet_has_saved_gives_the_same_jobs() {
        let clean = "JobID|Account|QOS|Submit|ElapsedRaw|TimelimitRaw|AllocNodes|NCPUS|ReqTRES\n\
            1|lab|q|2026-12-01T10:00:00|7200|1440|1|8|cpu=8,mem=1G\n2|lab|q|2026-12-02T09:00:00|60|5|2|4|\n";
        let quoted: String = clean.lines().map(|line| format!("\"{}\"\r\n", line.replace('|', "\",\""))).collect();
        let mut texts = vec![quoted, format!("sep=;\n{};;;\n", clean.replace('|', ";"))];
        for (old, new) in [
            ("|", " | "),
            ("|", "::"),
            ("|", "\t"),
            ("\n", "|\n"),
            ("2|lab|q", "2|LAB|Q"),
            ("AllocNodes", "Alloc nodes"),
            ("7200|1440|1|8", "7200.0|1,440.00|1.0|8,0"),
            ("7200", "7.2e3"),
        ] {
            texts.push(clean.replace(old, new));
        }
        texts.push(clean.replace("\n1|", "\n1.0|").replace("\n2|", "\n2.0|"));
        for text in texts {
            assert_eq!(trace_of(&text), Ok(trace_of(clean).unwrap()), "{text}");
        }
    }

    #[test]
    fn a_job_that_is_in_two_outputs_has_its_longer_run_time() {
        let trace = trace_of(&["60", "90"].map(|run| format!("JobID|Submit|ElapsedRaw|NCPUS\n1|5|{run}|1\n")).concat());
        assert_eq!(Vec::from_iter(trace.unwrap().jobs.iter().map(|job| job.run_s)), [90]);
    }

    #[test]
    fn each_form_that_sacct_prints_is_understood() {
        use TraceMemory::{PerCpu, PerNode, Total};
        let plain = TraceJob { run_s: 60, cpus: 8, ..TraceJob::default() };
        let memory = |memory| TraceJob { memory: Some(memory), ..plain.clone() };
        let devices = |gres| TraceJob { gres, ..plain.clone() };
        let limit = |seconds| TraceJob { limit_s: Some(seconds), ..plain.clone() };
        let licensed = TraceJob { licenses: [("matlab".to_owned(), 2)].into(), ..plain.clone() };
        for (columns, values, job) in [
            ("ReqTRES", "billing=8,mem=1.50G", memory(Total(1_536))),
            ("ReqTRES", "mem=1572864K", memory(Total(1_536))),
            ("AllocTRES", "energy=70,mem=1P", memory(Total(1 << 30))),
            ("ReqTRES|AllocTRES", "mem=100M|mem=2400M", memory(Total(2_400))),
            ("ReqMem", "2.50T", memory(Total(2_621_440))),
            ("ReqMem", "4Gn", memory(PerNode(4_096))),
            ("ReqMem", "500Mc", memory(PerCpu(500))),
            ("ReqMem", "0?", plain.clone()),
            ("ReqTRES", "gres/gpu:a100=2,gres/gpu=2", devices(vec![gres("gpu", "a100", 2)])),
            ("ReqTRES|AllocTRES", "gres/gpu=1|gres/gpu:a100=2", devices(vec![gres("gpu", "", 2)])),
            ("ReqTRES", "gres/shard=2,gres/tmp=1K", devices(vec![gres("shard", "", 2), gres("tmp", "", 1_024)])),
            ("AllocTRES", "gres/gpu=2,gres/shard=8", devices(vec![gres("gpu", "", 2)])),
            ("ReqTRES", "license/matlab=2", licensed.clone()),
            ("Licenses", "matlab:2", licensed),
            ("NNodes|AllocCPUS", "1.50K|2K", TraceJob { nodes: 1_536, cpus: 2_048, ..plain.clone() }),
            ("AllocTRES", "cpu=8,node=2", TraceJob { nodes: 2, ..plain.clone() }),
            ("ReqNodes|ReqTRES", "0.00K|node=2", TraceJob { min_nodes: 2, ..plain.clone() }),
            ("Timelimit", "365-00:00:00", limit(31_536_000)),
            ("TimelimitRaw", "UNLIMITED", limit(UNLIMITED)),
            ("TimelimitRaw", "0", limit(UNLIMITED)),
            ("TimelimitRaw", "Partition_Limit", TraceJob { has_partition_limit: true, ..plain.clone() }),
            ("Eligible", "Unknown", plain.clone()),
            ("Eligible", "None", plain.clone()),
            ("JobID|Partition", "7_2|a,b", TraceJob { partition: "a,b".into(), ..plain.clone() }),
        ] {
            assert_eq!(one_job(columns, values), (job, vec![]), "{columns} {values}");
        }
    }

    #[test]
    fn a_part_that_is_not_understood_or_not_simulated_is_named() {
        for (column, value, named) in [
            ("ReqTRES", "cpu=8,mem=0.98G", "\"mem=0.98G\" is rounded"),
            ("ReqTRES", "mem=0.00P", "\"mem=0.00P\" is rounded"),
            ("ReqTRES", "cpu=8,gres/g+", "\"gres/g+\" cannot be read"),
            ("ReqTRES", "bb/lua=5G", "\"bb/lua=5G\" is ignored: bb/lua is not simulated"),
            ("ReqTRES", "gres/gpu:a=1,gres/gpu:b=1", "\"gres/gpu:a=1,gres/gpu:b=1\" has several types"),
            ("ReqMem", "0n", "\"0n\" does not say how much"),
            ("ReqMem", "lots", "\"lots\" cannot be read"),
            ("AllocNodes", "1.02K", "\"1.02K\" is rounded"),
            ("AllocNodes", "2-4", "\"2-4\" cannot be read"),
            ("AllocNodes", "1,000", "\"1,000\" is ambiguous"),
            ("Timelimit", "365-00:00+", "\"365-00:00+\" cannot be read"),
            ("Timelimit", "INVALID", "\"INVALID\" cannot be read"),
            ("Eligible", "Ystday 10:00", "\"Ystday 10:00\" is not a date"),
            ("Eligible", "2026-12-01", "\"2026-12-01\" has no time of day"),
            ("Account", "astrophys+", "\"astrophys+\" seems to be cut off"),
            ("User", "#N/A", "\"#N/A\" is an error value"),
            ("JobID", "7+1", "\"7+1\" is a component"),
            ("JobID", "7_[1-4]", "\"7_[1-4]\" stands for several tasks"),
            ("Constraints", "fast", "\"fast\" is not simulated"),
        ] {
            let (_, warnings) = one_job(column, value);
            let begins = format!("line 2: {column} {named}");
            assert!(warnings.len() == 1 && warnings[0].starts_with(&begins), "{begins}: {warnings:?}");
        }
    }

    #[test]
    fn rows_that_are_left_out_or_changed_are_named_unless_they_never_ran() {
        let text = "JobID|Cluster|Submit|ElapsedRaw|TimelimitRaw|NCPUS\n1|a|5|60|1|1\n1.0|a|5|60||1\n\
            2_[1-9%2]|a|5|0|Partition_Limit|0\n3.0|a|5|60||1\n4|a|5|n/a|1|1\n5|a|5||1|1\n1|b|5|900|1|1\n";
        let trace = trace_of(text).unwrap();
        assert_eq!((trace.jobs.len(), trace.left_out), (2, 3));
        let expected = [
            "line 5: JobID \"3.0\" is a step of a job that the trace lacks, so it is left out",
            "line 6 (and 1 more): ElapsedRaw \"n/a\" is not a duration, so the job is left out",
            "line 8: Cluster \"b\" is not that of the first job, but all jobs run on one simulated cluster",
            "line 8: TimelimitRaw \"1\" is shorter than the run time, so the job ends at this limit",
        ];
        assert_eq!(trace.warnings, expected);
    }

    #[test]
    fn a_trace_without_a_job_names_the_cause() {
        let error = |text: &str| trace_of(text).unwrap_err().to_string();
        assert_eq!(
            error("Submit|ElapsedRaw|NCPUS\n01/12/2026 10:00|60|1\n"),
            "no job can be read:\nline 2: Submit \"01/12/2026 10:00\" is not a date such as 2026-12-31T23:59:00, \
             so the job is left out: use SLURM_TIME_FORMAT=standard"
        );
        assert_eq!(trace_of("Submit|ElapsedRaw|NCPUS\n5|0|0\n"), Err(TraceError::NeverRan(1)));
        assert_eq!(trace_of("JobID    Submit  Elapsed NCPUS \n------ ------\n"), Err(TraceError::NoDelimiter));
        assert_eq!(trace_of("1|5|60|8\n"), Err(TraceError::Column("Submit")));
    }
}
