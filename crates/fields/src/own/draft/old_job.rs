//! The draft that repeats a job.

use muster_proto::durable::JobSpec;
use schemars::JsonSchema;
use serde::Serialize;

use super::job::{Draft, SubmitContext};
use super::options::{Merged, Options, are_rivals, lines, replace};
use super::stored_options::STORED_OPTIONS;
use super::submit_line;
use super::wrapped::{wrapped_command, wrapped_script};
use crate::own::job_records::{JobRecords, has_ended_badly};
use crate::own::job_view::tasks;
use crate::records::Job;

/// A job as the form for submitting it again has it.
#[derive(Serialize, JsonSchema)]
pub struct OldDraft {
    pub(super) draft: Draft,
    /// What the user should check. If the script is missing, the first one says so.
    pub(super) remarks: Vec<String>,
    /// Whether the cluster still has the job's environment.
    pub has_environment: bool,
}

impl OldDraft {
    /// `read_from` is the file of a script that was not kept. `gid` is the user's primary group.
    pub fn of(
        records: &JobRecords,
        mut script: String,
        read_from: Option<&str>,
        gid: u32,
        context: &SubmitContext<'_>,
    ) -> Self {
        let spec = as_asked(records.first());
        let has_script = !script.is_empty();
        let mut remarks = Vec::from_iter(script_remark(&script, read_from));
        if !has_script
            && spec.command.is_empty()
            && !submit_line::is_cut(&spec)
            && let Some((command, remark)) = wrapped_command(&spec, context)
        {
            script = wrapped_script(&command);
            remarks = vec![remark];
        }
        let typed = submit_line::read(&spec, &script);
        let mut draft = Draft { script, options: typed.options, arguments: spec.exec.args.clone(), ..Draft::default() };
        let has_lost_arguments = draft.arguments.is_empty() && typed.operands.len() > 1;
        if has_lost_arguments {
            draft.arguments = typed.operands[1..].to_vec();
        }
        if has_lost_arguments || !typed.is_whole {
            remarks.push(format!(
                "Compare the form with its command line, which is kept without quotes: {}",
                spec.submit_line
            ));
        }
        let lines = lines(&draft).unwrap_or_default();
        let chdir = draft.options.get("chdir").or(lines.get("chdir"));
        draft.directory = submit_directory(&spec, typed.operands.first(), chdir);
        add_unexplained(&mut draft, &lines, &spec, read_from.is_some(), context);
        if spec.identity.gid != gid {
            replace(&mut draft.options, "gid", spec.identity.gid.to_string());
        }
        let mut old = Self { draft, remarks, has_environment: false };
        if records.members().iter().all(Job::is_placed) {
            old.drop_met_dependency();
        }
        if records.is_array() {
            old.choose_tasks(records, &lines);
        }
        old
    }

    /// A submit refuses `afterok` and `afternotok` once that job has left the queue.
    fn drop_met_dependency(&mut self) {
        let options = &mut self.draft.options;
        let Some(met) = options.get("dependency").filter(|it| it.contains("ok:")).cloned() else { return };
        options.remove("dependency");
        if met.split(',').any(|term| term == "singleton") {
            replace(options, "dependency", "singleton".to_owned());
        }
        self.remarks.push(format!("Its --dependency={met} was met. The new job does not wait for those jobs."));
    }

    fn choose_tasks(&mut self, records: &JobRecords, lines: &Options) {
        let options = &mut self.draft.options;
        let all = tasks(records, |_| true);
        let failed = tasks(records, has_ended_badly);
        let is_named = options.contains_key("array") || lines.contains_key("array");
        if records.first_bad_end().is_some() && failed != all {
            self.remarks.push(format!("The form has the tasks that did not complete. The whole array is {all}."));
            replace(options, "array", failed);
        } else if !records.is_group() || !is_named {
            replace(options, "array", all);
        }
    }
}

fn script_remark(script: &str, read_from: Option<&str>) -> Option<String> {
    match read_from {
        Some(path) => Some(format!("Its script was not kept. This is {path} as it is now.")),
        None if script.is_empty() => Some("Its script was not kept, and its file cannot be read.".to_owned()),
        None if script.contains(char::REPLACEMENT_CHARACTER) => {
            Some("Its script has bytes that are not UTF-8. The form has replaced them.".to_owned())
        }
        None => None,
    }
}

/// The record does not have this directory, but it has made the paths absolute that were typed.
fn submit_directory(spec: &JobSpec, script: Option<&String>, chdir: Option<&String>) -> String {
    let above = |whole: &str, typed: &str| whole.strip_suffix(&format!("/{typed}")).map(str::to_owned);
    let of_script = script.and_then(|path| above(&spec.command, path.trim_start_matches("./")));
    let found = of_script.or_else(|| above(&spec.exec.work_dir, chdir?));
    found.unwrap_or_else(|| spec.exec.work_dir.clone())
}

/// Adds the values that came from `SBATCH_*` variables, the REST API, a filter or `scontrol update`.
/// If the script `is_from_file`, a line with another value is the user's later edit.
fn add_unexplained(
    draft: &mut Draft,
    lines: &Options,
    spec: &JobSpec,
    is_from_file: bool,
    context: &SubmitContext<'_>,
) {
    let build = |draft: &Draft| {
        let merged = Merged::with_lines(lines.clone(), draft, &Draft::default());
        let mut built = draft.build(&merged, &spec.command, context).spec;
        // The record has this default as if the user had given it.
        built.requeue.get_or_insert(context.config.job_requeue);
        built
    };
    let mut explained = build(draft);
    for (name, get) in STORED_OPTIONS {
        let Some(value) = get(spec) else { continue };
        let is_in = |options: &Options| options.iter().any(|(other, its)| are_rivals((other, its), (name, &value)));
        let is_edited = is_from_file && is_in(lines) && !is_in(&draft.options);
        if !is_edited && get(&explained).as_ref() != Some(&value) {
            replace(&mut draft.options, name, value);
            explained = build(draft);
        }
    }
}

/// Without the site's defaults, and without what the scheduler has chosen for the run.
fn as_asked(job: &Job) -> JobSpec {
    let mut spec = JobSpec::clone(&job.spec);
    spec.request.restore_asked();
    if !job.info.names_memory {
        spec.request.mem_per_node_mib = None;
        spec.request.mem_per_cpu_mib = None;
    }
    if let Some(lists) = spec.alternatives.take() {
        for (list, chosen) in [(&lists.qos, &mut spec.policy.qos), (&lists.licenses, &mut spec.request.licenses)] {
            if !list.is_empty() {
                chosen.clone_from(list);
            }
        }
    }
    if let Some(limit_s @ 1..) = job.attempt().map(|attempt| attempt.asked_limit_s) {
        spec.timing.time_limit_s = Some(limit_s);
    }
    if let Some(size) = job.attempt().and_then(|attempt| attempt.asked_size.as_ref()) {
        spec.request.min_nodes = size.min_nodes;
        spec.request.max_nodes = size.max_nodes;
        spec.request.ntasks = size.ntasks;
        spec.request.required_nodes.clone_from(&size.required_nodes);
    }
    clear_defaults(&mut spec);
    spec
}

fn clear_defaults(spec: &mut JobSpec) {
    let defaults = spec.defaults.unwrap_or_default();
    let policy = &mut spec.policy;
    let texts = [
        (defaults.account, &mut policy.account),
        (defaults.partition, &mut policy.partitions),
        (defaults.qos, &mut policy.qos),
        (defaults.wckey, &mut policy.wckey),
    ];
    for (is_default, text) in texts {
        if is_default {
            text.clear();
        }
    }
    if defaults.time_limit || spec.timing.limit_is_default {
        spec.timing.time_limit_s = None;
    }
}
