//! Fewer GPUs, in the option with which the job has requested them.

use muster_dialect::tres::{GPU, GresRequest};
use muster_proto::durable::JobSpec;
use muster_proto::wire::Advice;

use crate::own::efficiency::{gpus, profile};
use crate::own::measured::idle_gpus;
use crate::records::Job;
use crate::request::gpu_count;

/// Runs that have all left GPUs idle.
pub(super) struct UnusedGpus {
    /// The most that one run has used.
    busy: u64,
    allocated: u64,
    has_several_nodes: bool,
    /// An older stored record names no idle node, and does not tell `--gres` from `--gpus-per-node`.
    is_old: bool,
}

impl UnusedGpus {
    /// `None` unless every GPU of every run was measured.
    pub(super) fn of(runs: &[&Job]) -> Option<Self> {
        let mut busy = 0;
        for job in runs {
            busy = busy.max(gpus(job).saturating_sub(idle_gpus(job)?));
        }
        let allocated = runs.iter().map(|job| gpus(job)).min()?;
        let has_several_nodes = runs.iter().any(|job| job.info.num_nodes > 1);
        let is_old = runs.iter().any(|job| profile(job).is_none_or(|it| it.idle_nodes.is_empty()));
        (busy < allocated).then_some(Self { busy, allocated, has_several_nodes, is_old })
    }

    pub(super) fn sentence(&self) -> String {
        match self.busy {
            0 => "No GPU had load in any sample. Check that the program finds its GPUs, and that it needs them."
                .to_owned(),
            busy => format!("{} of its {} GPUs had no load in any sample.", self.allocated - busy, self.allocated),
        }
    }

    /// One node or task may have had all busy GPUs, so each gets that many. `None`: this saves nothing, or the number
    /// of GPUs is tied to another option.
    pub(super) fn advice(&self, asked: &JobSpec) -> Option<Advice> {
        let request = &asked.request;
        let is_gres = !asked.tuning.as_ref().is_some_and(|it| it.names_gpus_per_node);
        let lists = [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket];
        let (option, list) = match lists.map(|list| gpu_count(list) != 0) {
            _ if request.options().ntasks_per_gpu != 0 => return None,
            // Steps inherit a binding, which may name GPUs by their numbers.
            _ if asked.tuning.as_ref().is_some_and(|it| it.gpu_bind.contains(':')) => return None,
            [true, false, false, false] if is_gres && self.is_old => return None,
            [true, false, false, false] if is_gres => ("--gres", &request.tres_per_node),
            [true, false, false, false] => ("--gpus-per-node", &request.tres_per_node),
            [false, true, false, false] if !self.has_several_nodes => ("--gpus", &request.tres_per_job),
            [false, false, true, false] if !request.tres_per_task.contains(',') => {
                ("--gpus-per-task", &request.tres_per_task)
            }
            _ => return None,
        };
        let (of_gpus, others): (Vec<_>, Vec<_>) =
            GresRequest::parse_list(list).ok()?.into_iter().partition(|item| item.name == GPU);
        let [old] = &of_gpus[..] else { return None };
        if !(1..old.count).contains(&self.busy) {
            return None;
        }
        let new = GresRequest { count: self.busy, ..old.clone() };
        let value = match &new.kind {
            _ if option == "--gres" => others.iter().fold(new.to_string(), |list, item| format!("{list},{item}")),
            Some(kind) => format!("{kind}:{}", self.busy),
            None => self.busy.to_string(),
        };
        Some(Advice { option: option.to_owned(), value, amount: self.busy, why: self.sentence() })
    }
}
