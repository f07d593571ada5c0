//! The names of a step's standard files.

use muster_dialect::hostlist;
use muster_dialect::pattern::{self, PatternJob, PatternPlace};
use muster_dialect::step::StepId;
use muster_proto::durable::StepSpec;

use super::history::{Run, RunStep};
use super::job_files::Stream;
use super::step::Step;
use crate::value::{Value, made};

/// The name with its patterns, whether srun or the nodes open the file. It is empty if there is no file.
pub(super) fn given(spec: &StepSpec, stream: Stream) -> &str {
    let files = spec.srun_files.as_deref();
    let (of_srun, of_nodes) = match stream {
        Stream::In => (files.map(|it| &it.std_in), &spec.exec.std_in),
        Stream::Out => (files.map(|it| &it.std_out), &spec.exec.std_out),
        Stream::Err => (files.map(|it| &it.std_err), &spec.exec.std_err),
    };
    match of_srun.filter(|name| !name.is_empty()).unwrap_or(of_nodes).as_str() {
        "none" => "/dev/null",
        name => name,
    }
}

impl Step {
    pub(super) fn expanded_file(&self, stream: Stream) -> Value<'static> {
        let info = &self.info;
        let array = info.array_task.map(|task| (info.array_job_id, task));
        let job = PatternJob {
            job: info.job_id,
            array,
            user: &info.user_name,
            name: &info.job_name,
            restarts: info.restarts,
        };
        expanded(&self.spec, stream, &job, &hostlist::parse(&info.nodes).unwrap_or_default())
    }
}

impl RunStep {
    /// The path with its patterns, unless `--expand-patterns` is given.
    pub(super) fn file(&self, run: &Run, stream: Stream) -> Value<'static> {
        if run.job.expands_patterns {
            self.expanded_file(run, stream)
        } else {
            absolute(self.spec(), given(self.spec(), stream).to_owned())
        }
    }

    pub(super) fn expanded_file(&self, run: &Run, stream: Stream) -> Value<'static> {
        expanded(self.spec(), stream, &run.job.for_patterns(), &self.nodes)
    }
}

/// The path of the first task's file.
fn expanded(spec: &StepSpec, stream: Stream, job: &PatternJob<'_>, nodes: &[String]) -> Value<'static> {
    let node = nodes.first().map_or("", String::as_str);
    let place = PatternPlace { step: StepId(spec.step_id), node, node_index: 0, task: 0 };
    absolute(spec, pattern::expand(given(spec, stream), job, &place))
}

fn absolute(spec: &StepSpec, name: String) -> Value<'static> {
    if name.is_empty() || name.starts_with('/') { made(name) } else { made(format!("{}/{name}", spec.exec.work_dir)) }
}
