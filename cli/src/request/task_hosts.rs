//! `--distribution=arbitrary` and `SLURM_HOSTFILE`: the user names the node of each task. Source: srun(1).

use muster_dialect::distribution::arbitrary;
use muster_dialect::hostlist;
use muster_fields::request::OptionError;

use super::draft::{Draft, Source};
use crate::connect::os_error;

/// The variable in which a job passes its `--nodelist` on to its steps.
pub(super) const OF_JOB: &str = "SLURM_ARBITRARY_NODELIST";

impl Draft {
    /// Derives nodes, tasks and distribution from the list of hosts, if there is one. A second call changes nothing.
    ///
    /// # Errors
    /// The list is missing or too short.
    pub(crate) fn take_task_hosts(&mut self) -> Result<(), OptionError> {
        // In the environment of srun, the options are those of the job.
        let own = if self.client.is_srun { Source::CommandLine } else { Source::Default };
        let (has_tasks, has_distribution) = (self.is_given("ntasks", own), self.is_given("distribution", own));
        let Some(mut hosts) = self.task_hosts(has_distribution)? else { return Ok(()) };
        let request = &mut self.job.request;
        if hosts.len() < if has_tasks { request.ntasks as usize } else { 1 } {
            return Err(bad_file("Too few NodeNames in Slurm Hostfile"));
        }
        if has_tasks {
            hosts.truncate(request.ntasks as usize);
        }
        let (nodes, distribution) = arbitrary::encode(&hosts);
        (request.ntasks, request.ntasks_set, request.ntasks_per_node) = (hosts.len() as u32, true, 0);
        (request.min_nodes, request.max_nodes) = (nodes.len() as u32, nodes.len() as u32);
        request.required_nodes = hostlist::fold(&nodes);
        if request.distribution == "arbitrary" || !has_distribution {
            request.distribution = distribution;
        }
        Ok(())
    }

    /// From `--nodelist`, the host file, or the job.
    fn task_hosts(&self, has_distribution: bool) -> Result<Option<Vec<String>>, OptionError> {
        let variable = |name| std::env::var(name).ok().filter(|text| !text.is_empty());
        let given = Some(self.job.request.required_nodes.clone()).filter(|list| !list.is_empty());
        if let (None, Some(path)) = (&given, variable("SLURM_HOSTFILE")) {
            return read_file(&path).map(Some).map_err(|why| bad_file(&why));
        }
        if self.job.request.distribution != "arbitrary" {
            return Ok(None);
        }
        match given.or_else(|| variable(OF_JOB)).and_then(|list| arbitrary::read_hostfile(&list)) {
            None if has_distribution => Err(OptionError::Refused(
                "With Arbitrary distribution you need to specify a nodelist or hostfile with the -w option".into(),
            )),
            hosts => Ok(hosts),
        }
    }
}

/// The error is a line for the user.
pub(super) fn read_file(path: &str) -> Result<Vec<String>, String> {
    let text = muster_channel::read_text_file(path, muster_dialect::text::after_hash)
        .map_err(|error| format!("slurm_allocate_resources error opening file {path}, {}", os_error(&error)))?;
    arbitrary::read_hostfile(&text).ok_or_else(|| format!("Invalid hostfile {path}"))
}

fn bad_file(why: &str) -> OptionError {
    OptionError::Refused(format!("{why}\nFailure getting NodeNames from hostfile"))
}
