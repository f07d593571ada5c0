//! From srun's options and surroundings to the step that is wanted.

use muster_dialect::options::Parsed;
use muster_dialect::tres::GresRequest;
use muster_fields::request::{OptionError, SRUN, gpu_count, too_few_tasks};
use muster_proto::durable::{Request, StepSpec};

use super::launch::{self, Launch};
use super::sizing::{self, TaskRule};
use super::streams::{Streams, StreamsError};
use super::terminal;
use super::{background, inherited};
use crate::connect::{Here, Propagate, Reach, Reporter, Site, Variables, captured, os_error};
use crate::request::{Draft, Granted, Source, directory, filter, forget_memory, from_environment, name_memory};

/// The step's id is the cluster's to give.
const STEP_ID_NEXT: u32 = u32::MAX;

/// Whether srun runs in a job that is there already.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Inside {
    Nothing,
    Job { id: String, nodes: Option<u32> },
}

impl Inside {
    /// A job must not fail because of the controllers, or of a change of the key. So its `srun` waits until the job ends it.
    pub(super) fn reach(&self, site: &Site, reporter: Reporter) -> Result<Reach, u8> {
        let reach = site.reach(reporter).map_err(|error| error.report(reporter))?;
        if matches!(self, Self::Nothing) {
            return Ok(reach);
        }
        let mut client = reach.client.without_giving_up();
        // A token that is refused does not become valid again.
        if reach.credentials.name() != "auth/jwt" {
            client = client.retrying_refused_credentials(reporter);
        }
        Ok(Reach { client, ..reach })
    }

    /// `--jobid`, or the variables that a job sets.
    pub(super) fn of(parsed: &Parsed, variables: &Variables) -> Self {
        let option = parsed.last("jobid").flatten();
        let id = option.or_else(|| variables.get("SLURM_JOB_ID")).or_else(|| variables.get("SLURM_JOBID"));
        let nodes = variables.get("SLURM_JOB_NUM_NODES").and_then(|count| count.parse().ok());
        match id.filter(|id| !id.is_empty()) {
            Some(id) => Self::Job { id: id.to_owned(), nodes: if option.is_some() { None } else { nodes } },
            None => Self::Nothing,
        }
    }
}

/// The options of environment and command line.
///
/// # Errors
/// The first that cannot be taken.
pub(super) fn draft(parsed: &Parsed, variables: &Variables, inside: &Inside) -> Result<Draft, OptionError> {
    let mut draft = Draft::new(crate::connect::now_ms());
    draft.client.is_srun = true;
    let mut variables = variables.clone();
    if let Inside::Job { id, .. } = inside {
        id.parse::<u32>().map_err(|_| OptionError::number("jobid", id))?;
        inherited::warn_of_wider_tasks(parsed, &variables);
        // These variables describe the job and its resources, not the request of a step.
        for of_the_job in ["SLURM_JOB_NAME", "SLURM_GPUS", "SLURM_GPUS_PER_NODE", "SLURM_GRES", "SLURM_EXCLUSIVE"] {
            variables.remove(of_the_job);
        }
    } else {
        filter::setup_defaults(&mut draft)?;
    }
    if let (Some("plane"), Some(size)) = (variables.get("SLURM_DISTRIBUTION"), variables.get("SLURM_DIST_PLANESIZE")) {
        let text = format!("plane={size}");
        variables.set("SLURM_DISTRIBUTION", text);
    }
    inherited::reconcile(parsed, &mut variables)?;
    crate::request::forget_binding(&mut variables);
    from_environment(&mut draft, &SRUN, &variables)?;
    draft.apply_all(&parsed.options, Source::CommandLine)?;
    filter::pre_submit(&mut draft, &parsed.operands)?;
    draft.take_task_hosts()?;
    if ["cpus-per-task", "cpus-per-gpu"].into_iter().any(|name| draft.is_given(name, Source::CommandLine)) {
        draft.choose_cpus()?;
    }
    launch::complete(&mut draft, &parsed.operands)?;
    sizing::reconcile_tasks(&mut draft);
    Ok(draft)
}

/// A step, and what is known of it before it is made.
#[derive(Debug)]
pub(super) struct StepDraft {
    pub(super) spec: StepSpec,
    /// Steps that start with this one, each with the sluid of its job.
    pub(super) further: Vec<(u64, StepDraft)>,
    pub(super) environment: Variables,
    pub(super) streams: Streams,
    pub(super) launch: Launch,
    /// `--relative` does not name its first node.
    pub(super) takes_any_nodes: bool,
    /// The size is asked for; else it is that of the allocation.
    sized: bool,
    rule: Option<TaskRule>,
    /// In a job that was there before: the nodes that it asks for; 0: all.
    nodes: u32,
    pub(super) warnings: Vec<String>,
}

impl StepDraft {
    /// Creates the step request from the options.
    ///
    /// # Errors
    /// Options that contradict each other, or files that cannot be opened.
    pub(super) fn of(
        draft: &Draft,
        command: &[String],
        here: &Here,
        site: &Site,
        inside: &Inside,
    ) -> Result<Self, OptionError> {
        let mut spec = draft.step.clone();
        fill(&mut spec, draft, command, here, site);
        request_devices(&mut spec, draft, inside)?;
        let is_inside = *inside != Inside::Nothing;
        spec.auto_resume = draft.job.auto_resume;
        spec.hang_timeout_s = draft.job.hang_timeout_s;
        if !is_inside && !spec.distribution.starts_with("arbitrary") {
            // The list has chosen the nodes of the job, and may have been a pool.
            spec.nodes.clear();
        }
        sizing::apply(&mut spec, draft, is_inside);
        let launch = Launch::plan(draft, site, &mut spec)?;
        background::check(draft, &spec, is_inside)?;
        if is_inside {
            draft.warn_of_step_options(site);
        }
        check_containment(&spec, site)?;
        check_pty(&mut spec, draft)?;
        let mut sizes = Sizes::of(draft, inside)?;
        spec.ntasks = sizes.tasks;
        spec.min_nodes = sizes.min_nodes;
        spec.max_nodes = sizes.max_nodes;
        let streams =
            if draft.client.is_async { Ok(Streams::elsewhere(draft, &spec)) } else { Streams::of(draft, &spec) };
        let streams = streams.map_err(|error| match error {
            StreamsError::Input(error) => {
                OptionError::Refused(format!("Could not open stdin file: {}", os_error(&error)))
            }
        })?;
        streams.tell(&mut spec);
        if draft.client.is_async {
            background::share_files(&mut spec)?;
        }
        Ok(Self {
            further: Vec::new(),
            takes_any_nodes: !draft.client.relative_given,
            environment: launch.name(&spec, environment(draft, here, &spec, inside)),
            launch,
            spec,
            streams,
            sized: if is_inside {
                sizes.tasks > 0
            } else {
                draft.job.request.ntasks_set && draft.job.request.options().ntasks_per_gpu == 0
            },
            rule: TaskRule::of(draft, is_inside),
            nodes: if is_inside { sizes.min_nodes } else { 0 },
            warnings: std::mem::take(&mut sizes.warnings),
        })
    }

    /// In an allocation of its own, a step has all of it unless it asked for less.
    pub(super) fn sized_by(mut self, granted: &Granted) -> Self {
        let nodes = granted.node_count().max(1);
        if !self.sized {
            let per_node = self.spec.ntasks_per_node;
            self.spec.ntasks = if per_node > 0 { nodes * per_node } else { granted.info.num_tasks.max(nodes) };
        }
        self.spec.min_nodes = nodes.min(self.spec.ntasks.max(1));
        self.spec.max_nodes = 0;
        if let Some(rule) = self.rule {
            self.spec.min_nodes = if self.nodes == 0 { nodes } else { self.nodes };
            self.spec.ntasks = rule.tasks(&self.spec, granted);
        }
        self
    }

    /// From outside of its job, a step inherits no size. It has one task on each node that its options leave.
    pub(super) fn sized_from_outside(mut self, granted: &Granted) -> Self {
        if self.rule.is_some() {
            return self.sized_by(granted);
        }
        self.spec.min_nodes = sizing::nodes_left(&self.spec, &granted.info.nodes);
        self.spec.max_nodes = 0;
        self.spec.ntasks = self.spec.min_nodes.saturating_mul(self.spec.ntasks_per_node.max(1));
        self
    }

    /// From outside of its job, the default distribution is known only with the job's nodes.
    pub(super) fn name_distribution_in(&mut self, job: &Granted) {
        if self.spec.distribution.is_empty() && self.rule.is_none() {
            let nodes = sizing::nodes_left(&self.spec, &job.info.nodes);
            self.environment.set("SLURM_DISTRIBUTION", usual_distribution(&self.spec, nodes));
        }
    }

    /// Names the job's memory for a step that cannot inherit it. A submit filter may have changed what srun asked for.
    pub(super) fn name_memory_of(&mut self, job: &Granted) {
        let Some(spec) = job.info.row.as_ref().and_then(|row| row.spec.as_ref()) else { return };
        if job.info.names_memory && spec.request.mem_per_gres_mib == 0 {
            forget_memory(&mut self.environment);
            name_memory(&spec.request, &mut self.environment);
        }
    }

    /// This step and the further ones.
    pub(super) fn parts(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(self.further.iter().map(|(_, step)| step))
    }

    /// Sets a variable for the tasks of all parts.
    pub(super) fn set_for_all_tasks(&mut self, name: &str, value: &str) {
        self.environment.set(name, value);
        for (_, part) in &mut self.further {
            part.set_for_all_tasks(name, value);
        }
    }

    /// Whether tasks and nodes follow from the job that it runs in.
    pub(super) fn is_sized(&self) -> bool {
        self.sized && self.rule.is_none()
    }
}

/// The part of the job's devices that the step wants, and how its tasks share them.
fn request_devices(spec: &mut StepSpec, draft: &Draft, inside: &Inside) -> Result<(), OptionError> {
    let (request, is_given) = (&draft.job.request, |name| draft.is_given(name, Source::CommandLine));
    // An option of the step replaces --gpus-per-task of the job.
    let has_own = ["gres", "gpus", "gpus-per-node", "gpus-per-socket"].into_iter().any(is_given);
    if !has_own || is_given("gpus-per-task") || is_given("tres-per-task") {
        spec.tres_per_task.clone_from(&request.tres_per_task);
    }
    // In a job of its own, a step that says nothing gets all that the job requested.
    if *inside != Inside::Nothing || !spec.tres_per_task.is_empty() {
        spec.tres_per_node.clone_from(&request.tres_per_node);
    }
    if *inside != Inside::Nothing {
        spec.tres_per_step.clone_from(&request.tres_per_job);
        if is_given("gpus-per-socket") {
            spec.tres_per_node = for_all_sockets(request)?;
        }
        let lists = [&spec.tres_per_node, &spec.tres_per_task, &spec.tres_per_step];
        spec.without_gres = has_own && lists.iter().all(|list| list.is_empty());
    }
    if (has_own || is_given("gpus-per-task"))
        && !["gpu-bind", "tres-bind", "accel-bind"].into_iter().any(is_given)
        && *inside != Inside::Nothing
    {
        // The binding of the job was meant for other GPUs.
        spec.gpu_bind.clear();
    }
    let per_task = gpu_count(&spec.tres_per_task);
    if spec.gpu_bind.is_empty() && per_task != 0 && !draft.client.interactive {
        spec.gpu_bind = format!("per_task:{per_task}");
    }
    spec.isolates_gpus = !spec.gpu_bind.is_empty() && !draft.client.interactive && !draft.allows_task_sharing();
    Ok(())
}

/// `--gpus-per-socket` of a step as GPUs of each node, after those of `--gres`.
fn for_all_sockets(request: &Request) -> Result<String, OptionError> {
    if request.sockets_per_node == 0 {
        let text = "--gpus-per-socket option requires --sockets-per-node specification";
        return Err(OptionError::Refused(text.into()));
    }
    let each =
        GresRequest::parse_list(&request.tres_per_socket).map_err(|_| OptionError::Specification("gpus-per-socket"))?;
    let all = each.into_iter().map(|item| {
        let count = item.count.saturating_mul(request.sockets_per_node.into());
        format!(",gres:{}", GresRequest { count, ..item })
    });
    Ok(format!("{}{}", request.tres_per_node, all.collect::<String>()).trim_matches(',').to_owned())
}

fn fill(spec: &mut StepSpec, draft: &Draft, command: &[String], here: &Here, site: &Site) {
    let request = &draft.job.request;
    let name = command[0].rsplit('/').next().unwrap_or_default();
    spec.step_id = if draft.client.interactive { muster_dialect::step::StepId::INTERACTIVE.0 } else { STEP_ID_NEXT };
    if spec.name.is_empty() {
        name.clone_into(&mut spec.name);
    }
    spec.cpus_per_task = request.cpus_per_task.max(1);
    spec.cpus_per_task_set = request.cpus_per_task_set;
    spec.exclusive &= !site.config.launch_parameters.contains_key("srun_exclusive_allocation");
    spec.exact |= spec.exclusive || draft.is_given("cpus-per-task", Source::CommandLine);
    spec.nodes.clone_from(&request.required_nodes);
    spec.excluded_nodes.clone_from(&request.excluded_nodes);
    spec.ntasks_per_node = request.ntasks_per_node;
    spec.distribution.clone_from(&request.distribution);
    if site.config.select_parameters.pack_nodes
        && !spec.distribution.contains(',')
        && !spec.distribution.starts_with("arbitrary")
    {
        spec.distribution = format!("{},pack", if spec.distribution.is_empty() { "block" } else { &spec.distribution });
    }
    spec.overcommit = request.overcommit;
    spec.mem_per_node_mib = request.mem_per_node_mib;
    spec.mem_per_cpu_mib = request.mem_per_cpu_mib;
    spec.time_limit_s = draft.job.timing.time_limit_s;
    spec.exec.work_dir = directory(draft.client.chdir.as_deref(), &here.directory);
    spec.exec.append = draft.job.exec.append;
    spec.exec.task_options = draft.task_options();
    spec.exec.args = command.to_vec();
    spec.exec.umask = here.umask;
    spec.exec.rlimits = captured(&draft.client.propagate.clone().unwrap_or_else(|| configured(site)));
    spec.srun_host.clone_from(&here.host);
    spec.srun_pid = here.pid;
    here.line.clone_into(&mut spec.submit_line);
    spec.attached = !draft.client.is_async;
    if !draft.client.kill_on_bad_exit_given {
        spec.kill_on_bad_exit = site.config.kill_on_bad_exit;
    }
    if site.config.task_parameters.contains_key("oomkillstep") && !draft.values.contains_key("oom-kill-step") {
        spec.exec.task_options.get_or_insert_default().oom_kill_step = true;
    }
    if spec.wait_s == 0 {
        spec.wait_s = site.config.wait_time_s;
    }
}

fn configured(site: &Site) -> Propagate {
    Propagate::parse(&site.config.propagate_rlimits.join(",")).unwrap_or(Propagate::All)
}

/// Tasks and nodes, as far as they are known without the allocation.
struct Sizes {
    tasks: u32,
    min_nodes: u32,
    max_nodes: u32,
    warnings: Vec<String>,
}

impl Sizes {
    fn of(draft: &Draft, inside: &Inside) -> Result<Self, OptionError> {
        let request = &draft.job.request;
        let (mut min_nodes, mut max_nodes) = (request.min_nodes, request.max_nodes);
        if let Inside::Job { nodes: Some(nodes), .. } = inside
            && draft.client.relative_given
            && draft.step.relative + min_nodes.max(1) > *nodes
        {
            let (relative, wanted) = (draft.step.relative, min_nodes.max(1));
            let text = "--relative and SLURM_JOB_NUM_NODES option incompatible with count of allocated nodes";
            return Err(OptionError::Refused(format!("{text} ({relative}+{wanted}>{nodes})")));
        }
        let by_nodes = min_nodes * request.ntasks_per_node.max(1);
        let tasks = if request.ntasks_set { request.ntasks } else { by_nodes };
        // `Pack` takes only those nodes of the job that it needs.
        let is_packed = request.distribution.to_ascii_lowercase().ends_with(",pack")
            && !draft.is_given("nodes", Source::CommandLine);
        let mut warnings = Vec::new();
        if request.ntasks_set && tasks < min_nodes {
            if !is_packed {
                warnings.push(too_few_tasks(tasks, min_nodes));
            }
            (min_nodes, max_nodes) = (tasks, tasks);
        }
        if let Inside::Job { nodes: Some(nodes), .. } = inside
            && min_nodes > *nodes
            && draft.is_given("nodes", Source::CommandLine)
        {
            return Err(OptionError::Refused(format!("Only allocated {nodes} nodes asked for {min_nodes}")));
        }
        if is_packed {
            (min_nodes, max_nodes) = (0, 0);
        }
        Ok(Self { tasks, min_nodes, max_nodes, warnings })
    }
}

/// Slurm's rule, although the nodes need no cgroups for it.
fn check_containment(spec: &StepSpec, site: &Site) -> Result<(), OptionError> {
    let waits = spec.exec.task_options.as_ref().is_some_and(|options| options.wait_for_children);
    match waits && site.config.proctrack_type != "proctrack/cgroup" {
        true => Err(OptionError::Fatal("--wait-for-children only compatible with proctrack/cgroup plugin".into())),
        false => Ok(()),
    }
}

/// A terminal is passed through only where there is one. It takes the place of all three streams.
fn check_pty(spec: &mut StepSpec, draft: &Draft) -> Result<(), OptionError> {
    if !spec.pty {
        return Ok(());
    }
    if ["error", "input", "output"].into_iter().any(|name| draft.is_given(name, Source::CommandLine)) {
        return Err(OptionError::Refused("--error/--input/--output are incompatible with --pty".into()));
    }
    match terminal::size() {
        Some((rows, columns)) => (spec.pty_rows, spec.pty_columns) = (u32::from(rows), u32::from(columns)),
        None => {
            let reporter = crate::connect::Reporter::new("srun");
            reporter.error("ioctl(TIOCGWINSZ): Inappropriate ioctl for device");
            reporter.error("Not using a pseudo-terminal, disregarding --pty option");
            spec.pty = false;
            spec.unbuffered = true;
        }
    }
    Ok(())
}

/// The environment of the tasks. The node adds variables about the job, the step and the task.
fn environment(draft: &Draft, here: &Here, spec: &StepSpec, inside: &Inside) -> Variables {
    let mine = Variables::of_this_process();
    let mut out = mine.exported(&draft.client.export.clone().unwrap_or_default());
    if *inside == Inside::Nothing {
        draft.name_allocation(&mut out);
        out.set("SLURM_SUBMIT_DIR", here.directory.as_str());
        out.set("SLURM_SUBMIT_HOST", here.host.as_str());
        // The node sets it to the name that the job has got.
        out.remove("SLURM_JOB_NAME");
    } else {
        draft.name_options(&mut out);
        draft.name_gpu_totals(&mut out);
        if !draft.step.name.is_empty() || out.get("SLURM_JOB_NAME").is_none() {
            out.set("SLURM_JOB_NAME", spec.name.as_str());
        }
    }
    if spec.gpu_bind.is_empty() {
        out.remove("SLURMD_TRES_BIND");
    } else {
        for name in ["SLURM_TRES_BIND", "SLURMD_TRES_BIND"] {
            out.set(name, format!("gres/gpu:{}", spec.gpu_bind));
        }
    }
    if spec.sizing().ntasks_per_gpu != 0 {
        out.set("SLURM_NTASKS_PER_TRES", spec.sizing().ntasks_per_gpu.to_string());
    }
    if spec.distribution.is_empty() {
        name_usual_distribution(draft, spec, inside, &mut out);
    }
    if spec.label {
        out.set("SLURM_LABELIO", "1");
    }
    out.set("SLURM_PRIO_PROCESS", here.nice.to_string());
    out.set("SLURMD_DEBUG", if spec.narrated { "3" } else { "2" });
    out.set("SRUN_DEBUG", if draft.client.quiet { 2 } else { 3 + draft.client.verbose }.to_string());
    out
}

/// In a job of srun's own, Slurm names the distribution only if the job asks for memory.
fn name_usual_distribution(draft: &Draft, spec: &StepSpec, inside: &Inside, out: &mut Variables) {
    let job_nodes = match inside {
        Inside::Job { nodes, .. } => nodes.unwrap_or(1),
        Inside::Nothing if spec.mem_per_node_mib() != 0 || spec.mem_per_cpu_mib() != 0 => 1,
        Inside::Nothing => return,
    };
    let is_sized_by_cpus = spec.cpus_per_task_set && !draft.job.request.ntasks_set && spec.ntasks_per_node == 0;
    out.set("SLURM_DISTRIBUTION", if is_sized_by_cpus { "block" } else { usual_distribution(spec, job_nodes) });
}

/// As in Slurm, a step without `-m` shows `cyclic` if no node needs more than one task, else `block`.
fn usual_distribution(spec: &StepSpec, job_nodes: u32) -> &'static str {
    let nodes = if spec.min_nodes > 0 { spec.min_nodes } else { job_nodes };
    if spec.ntasks <= nodes { "cyclic" } else { "block" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use muster_dialect::options::parse;

    fn draft_of(words: &[&str], variables: &[(&str, &str)]) -> (Draft, Inside) {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        let parsed = parse(&SRUN, &words).expect("valid options");
        let variables = Variables::of(variables);
        let inside = Inside::of(&parsed, &variables);
        (draft(&parsed, &variables, &inside).expect("valid values"), inside)
    }

    fn sizes(words: &[&str], variables: &[(&str, &str)]) -> (u32, u32) {
        let (draft, inside) = draft_of(words, variables);
        let sizes = Sizes::of(&draft, &inside).expect("they fit");
        (sizes.tasks, sizes.min_nodes)
    }

    #[test]
    fn a_step_is_as_wide_as_its_job_unless_it_says_otherwise() {
        let job = [("SLURM_JOB_ID", "5"), ("SLURM_NNODES", "2"), ("SLURM_JOB_NUM_NODES", "2")];
        assert_eq!(sizes(&["hostname"], &job), (2, 2));
        assert_eq!(sizes(&["-n1", "hostname"], &job), (1, 1));
        assert_eq!(sizes(&["-n4", "hostname"], &job), (4, 2));
        assert_eq!(sizes(&["--ntasks-per-node=3", "hostname"], &job), (6, 2));
    }

    #[test]
    fn the_jobs_own_name_is_not_its_steps() {
        let (draft, inside) = draft_of(&["true"], &[("SLURM_JOB_ID", "5"), ("SLURM_JOB_NAME", "big")]);
        assert_eq!(draft.step.name, "");
        assert!(matches!(inside, Inside::Job { .. }));
        let (draft, inside) = draft_of(&["true"], &[("SLURM_JOB_NAME", "big")]);
        assert_eq!((draft.step.name.as_str(), inside), ("big", Inside::Nothing));
    }

    #[test]
    fn a_step_names_its_usual_distribution() {
        let named = |ntasks, min_nodes| usual_distribution(&StepSpec { ntasks, min_nodes, ..StepSpec::default() }, 2);
        assert_eq!((named(0, 0), named(2, 2), named(2, 1), named(3, 0)), ("cyclic", "cyclic", "block", "block"));
    }

    #[test]
    fn relative_must_fit_the_allocation() {
        let job = [("SLURM_JOB_ID", "5"), ("SLURM_JOB_NUM_NODES", "1")];
        let (draft, inside) = draft_of(&["-r5", "hostname"], &job);
        let text = "--relative and SLURM_JOB_NUM_NODES option incompatible with count of allocated nodes (5+1>1)";
        assert_eq!(Sizes::of(&draft, &inside).err(), Some(OptionError::Refused(text.into())));
    }
}
