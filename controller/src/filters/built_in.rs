//! Slurm's own submit plug-ins. `defaults` and `logging` change nothing.

use std::cmp::Reverse;

use muster_dialect::errno::{self, SlurmError};
use muster_model::config::Partition;
use muster_proto::durable::Request;

use super::objects::FilterCall;
use super::records::{all_partitions, is_open_to};

impl FilterCall<'_> {
    /// Returns the result, and a line for the user.
    pub(super) fn run_built_in(&mut self, plugin: &str) -> (SlurmError, String) {
        let job = &self.verdict.parts[self.at];
        let error = match (plugin, job.spec.timing.time_limit_s) {
            ("require_timelimit", None) if job.is_new() => errno::ESLURM_MISSING_TIME_LIMIT,
            ("require_timelimit", _) if job.is_unlimited() => errno::ESLURM_INVALID_TIME_LIMIT,
            ("throttle", _) if job.is_new() && self.is_throttled() => {
                return (errno::ESLURM_ACCOUNTING_POLICY, "Reached jobs per hour limit".to_owned());
            }
            ("all_partitions" | "partition", _) if job.is_new() && job.spec.policy.partitions.is_empty() => {
                let names = self.partitions_for(&job.spec.request, plugin == "partition");
                let written = self.verdict.parts[self.at].write("partition", &names.as_str().into());
                written.map_or(errno::ESLURM_INVALID_PARTITION_NAME, |()| errno::SLURM_SUCCESS)
            }
            _ => errno::SLURM_SUCCESS,
        };
        (error, String::new())
    }

    fn is_throttled(&self) -> bool {
        let most = self
            .chain
            .config
            .conf
            .word_number::<u64>(&muster_dialect::conf::parameters::JOBS_PER_HOUR)
            .filter(|most| *most != 0);
        most.is_some_and(|most| self.chain.member.filter_memory.count_job(self.subject.owner.uid) > most)
    }

    /// All partitions that take jobs, or the best one that takes this job.
    fn partitions_for(&self, request: &Request, only_best: bool) -> String {
        let mut all = all_partitions(&self.chain.member);
        all.retain(|it| it.state.accepts_jobs());
        if only_best {
            all.retain(|it| is_open_to(it, &self.subject.owner) && allows_memory(it, request));
            all.sort_by_key(|it| Reverse(it.priority_tier));
            all.truncate(1);
        }
        Vec::from_iter(all.iter().map(|it| it.name.as_str())).join(",")
    }
}

fn allows_memory(partition: &Partition, request: &Request) -> bool {
    let fits = |asked: Option<u64>, most: u64| most == 0 || asked <= Some(most);
    fits(request.mem_per_node_mib.or(request.mem_per_cpu_mib), partition.max_mem_per_node_mib)
        && fits(request.mem_per_cpu_mib, partition.max_mem_per_cpu_mib)
}
