//! `jobcomp/elasticsearch`: its JSON document. Times are in UTC, as Elasticsearch assumes for those without a zone.

use jiff::tz::TimeZone;
use serde_json::{Map, Value as Json};

use super::record::{Completion, iso};
use crate::json::shape;

/// As `member:column`.
const TEXTS: &str = "account:Account alloc_node:AllocNodes cluster:Cluster container:Container derived_ec:DerivedEC \
    exit_code:exit_code failed_node:FailedNode groupname:GroupName job_name:Name orig_dependency:Dependency original_sluid:SLUID \
    partition:Partition qos:QOS reservation_name:Reservation sluid:SLUID std_err:StdErr std_in:StdIn std_out:StdOut \
    username:UserName wc_key:WCKey work_dir:WorkDir";
const NUMBERS: &str = "cpus_per_task:CPUsPerTask group_id:GroupID het_job_id:HetJobID het_job_offset:HetJobOffset jobid:JobID \
    ntasks:NumTasks ntasks_per_node:NTPerNode pack_job_id:HetJobID pack_job_offset:HetJobOffset priority:PriorityLong user_id:UserID";
/// Without a value these are null, and all others are left out.
const NULLABLE: [&str; 3] = ["container", "failed_node", "nodes"];

impl Completion {
    pub fn document(&self) -> String {
        let texts = self.columns(TEXTS).map(|(name, value)| (name, text(&value)));
        let numbers = self.columns(NUMBERS).map(|(name, value)| (name, value.parse().unwrap_or(0_u64).into()));
        let all = texts.chain(numbers).chain(self.progress()).chain(self.resources());
        let set = all.filter(|(name, value)| !value.is_null() || NULLABLE.contains(name));
        Json::Object(set.map(|(name, value)| (name.to_owned(), value)).collect::<Map<_, _>>()).to_string()
    }

    fn progress(&self) -> Vec<(&'static str, Json)> {
        let (row, date) = (&self.job.row, |ms| Json::from(iso(ms, &TimeZone::UTC)));
        // As in sacct, without the time in suspension.
        let elapsed_s = self.job.info.run_ms / 1_000;
        vec![
            ("@eligible", date(row.eligible_ms)),
            ("@end", date(row.end_ms)),
            ("@queue_wait", (row.eligible_ms != 0).then(|| self.job.planned_s()).into()),
            ("@start", date(self.start_ms())),
            ("@submit", date(row.submit_ms)),
            ("array_job_id", row.array_task.map(|_| row.array_job_id).into()),
            ("array_task_id", row.array_task.into()),
            ("cpu_hours", (elapsed_s as f64 * f64::from(self.job.run_cpus()) / 3_600.0).into()),
            ("elapsed", elapsed_s.into()),
            ("parent_accounts", text(&self.parent_accounts)),
            ("restart_cnt", (row.restarts != 0).then_some(row.restarts).into()),
            ("script", text(&self.job.stored_script)),
            ("state", self.state().into()),
            ("time_limit", self.limit_s().into()),
        ]
    }

    fn resources(&self) -> Vec<(&'static str, Json)> {
        let (info, requested) = (&self.job.info, self.job.info.requested.clone().unwrap_or_default());
        let allocated = if self.nodes().is_empty() { "" } else { &info.tres };
        vec![
            ("nodes", text(self.nodes())),
            ("ntasks_per_tres", self.job.spec.request.options().ntasks_per_gpu.into()),
            ("total_cpus", self.job.run_cpus().into()),
            ("total_nodes", self.node_count().into()),
            ("tres_alloc", text(allocated)),
            ("tres_alloc_raw", self.by_id(allocated, info.mem_mib)),
            ("tres_req", text(&requested.tres)),
            ("tres_req_raw", self.by_id(&requested.tres, requested.mem_mib)),
        ]
    }

    /// `1=2,2=200` for `cpu=2,mem=200M`.
    fn by_id(&self, list: &str, mem_mib: u64) -> Json {
        let amounts = list.split(',').filter_map(|item| match item.split_once('=')? {
            ("mem", _) => Some(("mem", mem_mib.cast_signed())),
            (name, count) => Some((name, count.parse().ok()?)),
        });
        let items = shape::tres(&self.tracked_tres, amounts);
        let items = items.as_array().into_iter().flatten().map(|it| format!("{}={}", it["id"], it["count"]));
        text(&items.collect::<Vec<_>>().join(","))
    }
}

fn text(text: &str) -> Json {
    if text.is_empty() { Json::Null } else { String::from_utf8_lossy(&muster_dialect::raw::bytes(text)).into() }
}
