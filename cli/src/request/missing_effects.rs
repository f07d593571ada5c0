//! Warns of the options that Slurm would carry out on this site, and Muster does not.

use muster_fields::request::{gpu_count, missing_effect};

use super::draft::{Draft, Source};
use crate::connect::{Reporter, Site};

impl Draft {
    /// Warns of the options of a new job.
    pub(super) fn warn_of_job_options(&self, site: &Site, reporter: Reporter) {
        let request = &self.job.request;
        let lists = [&request.tres_per_job, &request.tres_per_node, &request.tres_per_socket, &request.tres_per_task];
        let has_gpus = lists.iter().any(|list| gpu_count(list) != 0);
        self.warn_of_options(site, reporter, |name| name != "gpu-freq" || has_gpus);
    }

    /// Warns of the options of a step in a job. The submit has warned of those that the step inherits.
    pub(crate) fn warn_of_step_options(&self, site: &Site) {
        let reporter = self.client.reporter(Reporter::new("srun"));
        self.warn_of_options(site, reporter, |name| self.is_given(name, Source::CommandLine));
    }

    fn warn_of_options(&self, site: &Site, reporter: Reporter, matters: impl Fn(&str) -> bool) {
        for (name, value) in &self.values {
            let value = value.as_deref().unwrap_or_default();
            if let Some(why) = missing_effect(name, value, &site.config)
                && matters(name)
            {
                reporter.info(&format!("warning: --{name}={value} is not carried out: {why}"));
            }
        }
    }
}
