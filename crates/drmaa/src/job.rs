//! What the cluster knows about jobs, in the terms of the standard.

use std::collections::BTreeMap;
use std::ffi::c_int;

use crate::commands::run_in;
use crate::error::{Code, Outcome};
use crate::job_id::JobId;

/// Ids in one command line.
const IDS_MAX: usize = 2_000;
/// The status of a job that never ran. No status of wait(2) is negative.
pub(crate) const ABORTED: c_int = -1;
const SIGKILL: c_int = 9;

/// With the numbers of the C binding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Queued = 0x10,
    SystemOnHold = 0x11,
    UserOnHold = 0x12,
    Running = 0x20,
    Suspended = 0x22,
    Done = 0x30,
    Failed = 0x40,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Job {
    pub(crate) state: State,
    /// As in wait(2), or [`ABORTED`].
    pub(crate) status: c_int,
    /// `name=value`.
    pub(crate) usage: Vec<String>,
}

impl Job {
    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.state, State::Done | State::Failed)
    }
}

pub(crate) fn find(id: &str) -> Outcome<Job> {
    find_all(&[id.to_owned()]).map(|mut found| found.remove(0))
}

/// In the order of `ids`.
pub(crate) fn find_all(ids: &[String]) -> Outcome<Vec<Job>> {
    let ids: Vec<JobId<'_>> = ids.iter().map(|id| JobId::parse(id)).collect::<Outcome<_>>()?;
    let mut numbers: BTreeMap<Option<&str>, Vec<&str>> = BTreeMap::new();
    for id in &ids {
        numbers.entry(id.cluster).or_default().push(id.number);
    }
    let mut known = BTreeMap::new();
    for (cluster, numbers) in numbers {
        known.insert(cluster, find_in(cluster, &numbers)?);
    }
    let missing = |id: &JobId<'_>| Code::InvalidJob.because(format!("there is no job {id}"));
    ids.iter().map(|id| known[&id.cluster].get(id.number).cloned().ok_or_else(|| missing(id))).collect()
}

/// The jobs of one cluster, by their numbers. A job that has left the queue is looked up in the accounting records.
fn find_in(cluster: Option<&str>, numbers: &[&str]) -> Outcome<BTreeMap<String, Job>> {
    let mut known = BTreeMap::new();
    for part in numbers.chunks(IDS_MAX) {
        let format = "--Format=JobArrayID:|,State:|,Reason:|,exit_code:|,NodeList:|,SubmitTime:|,StartTime:|,EndTime:";
        match run_in(
            cluster,
            "squeue",
            &["-h", "-r", "-a", "--states=all", format, "-j", &part.join(",")],
            Code::Internal,
        ) {
            Err(error) if error.code == Code::InvalidJob => {}
            listed => known.extend(listed?.lines().filter_map(read_line)),
        }
        let gone: Vec<&str> = part.iter().copied().filter(|id| !known.contains_key(*id)).collect();
        if !gone.is_empty() {
            let format = "--format=JobID,State,Reason,ExitCode,NodeList,Submit,Start,End";
            let listed =
                run_in(cluster, "sacct", &["-nXP", "--array", format, "-j", &gone.join(",")], Code::InvalidJob)?;
            known.extend(listed.lines().filter_map(read_line));
        }
    }
    Ok(known)
}

fn read_line(line: &str) -> Option<(String, Job)> {
    let fields: Vec<&str> = line.split('|').map(str::trim).collect();
    let [id, state, reason, exit, nodes, submitted, started, ended, ..] = fields[..] else { return None };
    let status = match exit.split_once(':') {
        Some((code, signal)) => code.parse::<c_int>().ok()? << 8 | signal.parse::<c_int>().ok()?,
        None => exit.parse().unwrap_or(0),
    };
    let (state, status) = match (state.split(' ').next()?, reason) {
        ("PENDING", "JobHeldUser") => (State::UserOnHold, 0),
        ("PENDING", "JobHeldAdmin") | ("REQUEUE_HOLD" | "SPECIAL_EXIT" | "RESV_DEL_HOLD", _) => {
            (State::SystemOnHold, 0)
        }
        ("PENDING" | "REQUEUED" | "CONFIGURING", _) => (State::Queued, 0),
        ("RUNNING" | "COMPLETING" | "RESIZING" | "SIGNALING" | "STAGE_OUT", _) => (State::Running, 0),
        ("SUSPENDED" | "STOPPED", _) => (State::Suspended, 0),
        ("COMPLETED", _) => (State::Done, 0),
        _ if ["", "None assigned"].contains(&nodes) => (State::Failed, ABORTED),
        ("FAILED", _) => (State::Failed, status),
        // The cluster has ended it, whatever its script then returned.
        _ => (State::Failed, Some(status & 0x7f).filter(|signal| (1..64).contains(signal)).unwrap_or(SIGKILL)),
    };
    let [submitted, started, ended] = [submitted, started, ended].map(|time| time.parse::<u64>().unwrap_or(0));
    let run_s = if started == 0 { 0 } else { ended.saturating_sub(started) };
    let times = [("submission_time", submitted), ("start_time", started), ("end_time", ended), ("walltime", run_s)];
    let usage = times.iter().map(|(name, seconds)| format!("{name}={seconds}")).chain([format!("hosts={nodes}")]);
    Some((id.to_owned(), Job { state, status, usage: usage.collect() }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_of_squeue_and_sacct_give_the_same_end() {
        let end = |line: &str| read_line(line).map(|(_, job)| (job.state, job.status));
        assert_eq!(end("7|FAILED|NonZeroExitCode|768|n1|1|2|5"), Some((State::Failed, 768)));
        assert_eq!(end("7|FAILED|None|3:0|n1|1|2|5"), Some((State::Failed, 768)));
        assert_eq!(end("7|CANCELLED by 5|None|0:0|None assigned|1|None|5"), Some((State::Failed, ABORTED)));
        assert_eq!(end("7_2|TIMEOUT|None|0:0|n1|1|2|5"), Some((State::Failed, SIGKILL)));
    }
}
