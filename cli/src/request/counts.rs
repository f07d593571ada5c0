//! The numbers of nodes, tasks and CPUs of a job that follow from other options. Rules and texts are those of Slurm 22.05.

use muster_proto::durable::JobKind;

use super::draft::{Draft, Source};
use super::option_error::OptionError;
use super::{gpu_counts, gres};
use crate::connect::{Reporter, Site};

impl Draft {
    /// # Errors
    /// The options contradict each other.
    pub(super) fn complete_counts(&mut self, site: &Site, kind: JobKind) -> Result<(), OptionError> {
        let reporter = Reporter::new(match kind {
            JobKind::Run => "srun",
            JobKind::Alloc => "salloc",
            JobKind::Batch | JobKind::Unspecified => "sbatch",
        });
        self.take_task_hosts()?;
        if self.request.core_spec != 0 && !site.config.allows_core_spec() {
            reporter.error("Ignoring -S since it's not allowed by configuration (AllowSpecResourcesUsage = No)");
        }
        gres::check_names(&self.request, site)?;
        self.choose_cpus()?;
        self.limit_nodes(reporter);
        gpu_counts::complete(&mut self.request)?;
        self.count_tasks_by_shape();
        Ok(())
    }

    /// Of `--cpus-per-task` and `--cpus-per-gpu`, one on the command line wins.
    pub(crate) fn choose_cpus(&mut self) -> Result<(), OptionError> {
        let given = ["cpus-per-task", "cpus-per-gpu"].map(|name| self.is_given(name, Source::CommandLine));
        let request = &mut self.request;
        match given {
            _ if !request.cpus_per_task_set || request.options().cpus_per_gpu == 0 => {}
            [true, false] => request.options_mut().cpus_per_gpu = 0,
            [false, true] => (request.cpus_per_task, request.cpus_per_task_set) = (0, false),
            _ => return gpu_counts::refuse("--cpus-per-gpu is mutually exclusive with --cpus-per-task"),
        }
        Ok(())
    }

    /// Each node has a task. srun warns when it makes its step.
    fn limit_nodes(&mut self, reporter: Reporter) {
        let request = &mut self.request;
        let (tasks, nodes) = (request.ntasks, request.min_nodes);
        if !request.ntasks_set || !request.required_nodes.is_empty() {
            return;
        }
        if tasks < nodes && !self.client.is_srun {
            reporter.info(&format!("Warning: can't run {tasks} processes on {nodes} nodes, setting nnodes to {tasks}"));
        }
        (request.min_nodes, request.max_nodes) = (nodes.min(tasks), request.max_nodes.min(tasks));
    }

    /// Without a number of tasks, sbatch and salloc count one for each socket, core and thread that is requested.
    fn count_tasks_by_shape(&mut self) {
        let has_nodes = ["nodes", "extra-node-info"].into_iter().any(|name| self.is_given(name, Source::Script));
        let request = &mut self.request;
        let shape = [request.sockets_per_node, request.cores_per_socket, request.threads_per_core];
        let each = shape.into_iter().fold(1_u32, |product, count| product.saturating_mul(count.max(1)));
        if has_nodes && each > 1 && !self.client.is_srun && !request.ntasks_set && request.ntasks_per_node == 0 {
            (request.ntasks, request.ntasks_set) = (each.saturating_mul(request.min_nodes.max(1)), true);
        }
    }
}
