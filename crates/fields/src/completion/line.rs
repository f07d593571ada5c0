//! `jobcomp/filetxt`: a line of its file, and what `sacct -c` reads from it.

use std::borrow::Cow;

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use muster_dialect::time;

use super::record::{Completion, iso};

/// In the order of a line.
const KEYS: &str = "JobId UserId GroupId Name JobState Partition TimeLimit StartTime EndTime NodeList NodeCnt ProcCnt WorkDir \
    ReservationName Tres Account QOS WcKey Cluster SubmitTime EligibleTime ArrayJobId ArrayTaskId HetJobId HetJobOffset \
    DerivedExitCode ExitCode";

impl Completion {
    /// As in Slurm, a blank follows each value. A user's text cannot begin another line.
    pub fn line(&self, zone: &TimeZone) -> String {
        let pairs = KEYS.split(' ').filter_map(|key| Some(format!("{key}={} ", self.in_line(key, zone)?)));
        pairs.collect::<String>().replace(char::is_control, " ") + "\n"
    }

    fn in_line(&self, key: &str, zone: &TimeZone) -> Option<String> {
        let (row, owner) = (&self.job.row, &self.job.spec.identity);
        let date = |ms| iso(ms, zone).unwrap_or_else(|| "unknown".to_owned());
        Some(match key {
            "UserId" => format!("{}({})", owner.user_name, owner.uid),
            "GroupId" => format!("{}({})", owner.group_name, owner.gid),
            "JobState" => self.state().to_owned(),
            "TimeLimit" => self.limit_s().map_or_else(|| "UNLIMITED".to_owned(), |it| it.div_ceil(60).to_string()),
            "StartTime" => date(self.start_ms()),
            "EndTime" => date(row.end_ms),
            "NodeList" if self.nodes().is_empty() => "(null)".to_owned(),
            "NodeCnt" => self.node_count().to_string(),
            "ProcCnt" => self.job.run_cpus().to_string(),
            "ReservationName" => self.job.reservation().to_owned(),
            "Tres" => self.job.info.tres.clone(),
            "SubmitTime" => date(row.submit_ms),
            "EligibleTime" => date(row.eligible_ms),
            "ArrayJobId" | "ArrayTaskId" if row.array_task.is_none() => return None,
            "HetJobId" | "HetJobOffset" if row.het_job_id == 0 => return None,
            "ExitCode" => self.column("exit_code"),
            column => self.column(column),
        })
    }
}

/// The keys and values of a line.
pub struct CompletionLine<'a>(Vec<(&'static str, &'a str)>);

impl<'a> CompletionLine<'a> {
    /// Values have no quotes, so each one reaches to the next key. `None`: the line is no record.
    pub fn parse(line: &'a str) -> Option<Self> {
        let (mut pairs, mut last, mut rest) = (Vec::new(), "JobId", line.trim_end().strip_prefix("JobId=")?);
        for key in KEYS.split(' ').skip(1) {
            if let Some((value, after)) = rest.split_once(&format!(" {key}=")) {
                pairs.push((last, value));
                (last, rest) = (key, after);
            }
        }
        pairs.push((last, rest));
        Some(Self(pairs))
    }

    /// A column of sacct. It is empty if the file does not have it.
    pub fn column(&self, name: &str, zone: &TimeZone) -> Cow<'a, str> {
        let name_and_id = |key| self.get(key).trim_end_matches(')').rsplit_once('(').unwrap_or_default();
        Cow::Borrowed(match name {
            "JobIDRaw" => self.get("JobId"),
            "UID" => name_and_id("UserId").1,
            "User" => self.get("UserId"),
            "GID" => name_and_id("GroupId").1,
            "Group" => name_and_id("GroupId").0,
            "JobName" => self.get("Name"),
            "State" => self.get("JobState"),
            "TimelimitRaw" => self.get("TimeLimit"),
            "Submit" | "Eligible" | "Start" | "End" => self.get(&format!("{name}Time")),
            "NNodes" | "AllocNodes" | "ReqNodes" => self.get("NodeCnt"),
            "NCPUS" | "AllocCPUS" => self.get("ProcCnt"),
            "Reservation" => self.get("ReservationName"),
            "Elapsed" => return self.elapsed_s(zone).map(time::long).unwrap_or_default().into(),
            "ElapsedRaw" => return self.elapsed_s(zone).map(|it| it.to_string()).unwrap_or_default().into(),
            key => self.get(key),
        })
    }

    fn get(&self, key: &str) -> &'a str {
        self.0.iter().find(|(it, _)| it.eq_ignore_ascii_case(key)).map_or("", |(_, value)| value)
    }

    fn elapsed_s(&self, zone: &TimeZone) -> Option<u64> {
        let second = |key| Some(zone.to_timestamp(self.get(key).parse::<DateTime>().ok()?).ok()?.as_second());
        (second("EndTime")? - second("StartTime")?).try_into().ok()
    }
}
