//! Completes the numbers of nodes, tasks and CPUs, as far as that depends on where an option was given.

use muster_fields::request::OptionError;
use muster_fields::request::{complete, count_required_nodes, count_tasks_by_shape, gpu_count};
use muster_proto::durable::JobKind;

use super::draft::{Draft, Source};
use crate::connect::{Reporter, Site};

impl Draft {
    /// Replaces functions in `--nodelist` and `--exclude`, so that their nodes can be counted. Call it outside of `block_on`.
    pub(crate) fn expand_host_lists(&mut self, site: &Site, reporter: Reporter) {
        // With `-M`, the leader of the chosen cluster does it.
        if self.client.cluster.is_some() {
            return;
        }
        for list in [&mut self.job.request.required_nodes, &mut self.job.request.excluded_nodes] {
            if let Some(names) = site.expand_functions(list, reporter) {
                *list = names;
            }
        }
    }

    /// # Errors
    /// The options contradict each other.
    pub(super) fn complete_counts(&mut self, site: &Site, kind: JobKind) -> Result<(), OptionError> {
        let reporter = Reporter::new(match kind {
            JobKind::Run => "srun",
            JobKind::Alloc => "salloc",
            JobKind::Batch | JobKind::Unspecified => "sbatch",
        });
        let reporter = Reporter { verbosity: -i8::from(self.client.quiet), ..reporter };
        self.take_task_hosts()?;
        self.warn_of_job_options(site, reporter);
        self.hints_without_effect().for_each(|hint| reporter.info(&format!("warning: {hint} has no effect")));
        self.check_spec_resources(site, reporter);
        if !self.client.gpus_per_node.is_empty() && gpu_count(&self.client.gres) != 0 {
            return Err(OptionError::Fatal("--gpus-per-node and --gres=gpu are mutually exclusive.".into()));
        }
        self.choose_cpus()?;
        // srun warns when it makes its step.
        let warning = complete(&mut self.job.request, &site.config.gres_types)?;
        warning.iter().filter(|_| !self.client.is_srun).for_each(|warning| reporter.info(warning));
        if !self.client.is_srun && ["nodes", "extra-node-info"].iter().any(|name| self.is_given(name, Source::Default))
        {
            count_tasks_by_shape(&mut self.job.request);
        }
        count_required_nodes(&mut self.job.request)?.iter().for_each(|warning| reporter.info(warning));
        Ok(())
    }

    /// Values of options that ask for a binding which Muster does not make. The job runs without it.
    fn hints_without_effect(&self) -> impl Iterator<Item = String> {
        let value = |name: &str| self.values.get(name).and_then(Option::as_deref).unwrap_or_default();
        let sharing = value("gres-flags").split(',').filter(|flag| flag.eq_ignore_ascii_case("one-task-per-sharing"));
        let is_other = |item: &&str| !item.is_empty() && !item.starts_with("gres/gpu:") && !item.ends_with(":none");
        let others = value("tres-bind").split('+').filter(is_other);
        sharing.map(|flag| format!("--gres-flags={flag}")).chain(others.map(|item| format!("--tres-bind={item}")))
    }

    /// Says so if `--core-spec` or `--thread-spec` has no effect.
    fn check_spec_resources(&mut self, site: &Site, reporter: Reporter) {
        let request = &mut self.job.request;
        if request.spec_cores().is_some() && request.options().thread_spec != 0 {
            reporter.error("Ignoring --thread-spec: it and -S/--core-spec are mutually exclusive");
            request.options_mut().thread_spec = 0;
        }
        if request.has_spec_resources() && !site.config.allows_core_spec() {
            let option = if request.spec_cores().is_some() { "-S" } else { "--thread-spec" };
            reporter.error(&format!(
                "Ignoring {option} since it's not allowed by configuration (AllowSpecResourcesUsage = No)"
            ));
        }
    }

    /// Of `--cpus-per-task` and `--cpus-per-gpu`, a filter's wins, then one on the command line. A default loses.
    pub(crate) fn choose_cpus(&mut self) -> Result<(), OptionError> {
        let given_in = |source| ["cpus-per-task", "cpus-per-gpu"].map(|name| self.is_given(name, source));
        let ranks = [Source::Filter, Source::CommandLine, Source::Script].map(given_in);
        let given = ranks.into_iter().find(|given| given.contains(&true)).unwrap_or_default();
        let request = &mut self.job.request;
        match given {
            _ if !request.cpus_per_task_set || request.options().cpus_per_gpu == 0 => {}
            [true, false] => request.options_mut().cpus_per_gpu = 0,
            [false, true] => (request.cpus_per_task, request.cpus_per_task_set) = (0, false),
            _ => {
                let text = "--cpus-per-task, --tres-per-task=cpu:#, and --cpus-per-gpu are mutually exclusive";
                return Err(OptionError::Fatal(text.into()));
            }
        }
        Ok(())
    }
}
