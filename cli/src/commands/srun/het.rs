//! `srun A : B` and `--het-group`: one step in several components of a job, with common ranks.

use muster_dialect::het::COMPONENTS_MAX;
use muster_dialect::jobid::{ArraySpec, JobSpec};
use muster_dialect::options::{Found, Parsed};
use muster_fields::request::{OptionError, SRUN};

use super::prepare::{self, Inside, StepDraft};
use super::{job_command, step};
use crate::commands::sbatch::Submission;
use crate::connect::{Here, Reach, Reporter, Site, Variables, block_on};
use crate::request::{Draft, Granted, Signals, X11Forwarding, give_back, het, obtain, report};

/// Options that srun carries out once for the whole step. Those of the first component count.
const OF_WHOLE_STEP: [&str; 4] = ["ignore-signals", "immediate", "quit-on-interrupt", "test-only"];

/// Whether the command line has several components, or names one.
pub(super) fn is_meant(lines: &[Parsed]) -> bool {
    let names_one =
        |line: &Parsed| line.has("het-group") || line.last("jobid").flatten().is_some_and(|id| id.contains('+'));
    lines.len() > 1 || lines.iter().any(names_one)
}

/// Both results are the exit code. `Err`: no task has run.
pub(super) fn run(site: &Site, mut lines: Vec<Parsed>, words: &[String], reporter: Reporter) -> Result<u8, u8> {
    complete(&mut lines).map_err(|bad| report(&bad, reporter))?;
    let here = Here::look(&[vec!["srun".to_owned()], words.to_vec()].concat());
    let mine = Variables::of_this_process();
    let inside = Inside::of(&lines[0], &mine);
    let of_job = match &inside {
        Inside::Job { id, .. } => super::cluster::of_job(site, id, &lines[0], &mine, reporter)?,
        Inside::Nothing => None,
    };
    let site = of_job.as_ref().unwrap_or(site);
    let srun = HetRun { site, reach: inside.reach(site, reporter)?, here, mine, reporter };
    match inside {
        Inside::Job { id, .. } => block_on(srun.in_job(&id, &lines)),
        Inside::Nothing => srun.in_own_job(&lines),
    }
}

/// A component has options of the one before it. Without a command, it has that of the next one.
fn complete(lines: &mut [Parsed]) -> Result<(), OptionError> {
    het::propagate(lines, &[]);
    for at in (1..lines.len()).rev() {
        if lines[at - 1].operands.is_empty() {
            lines[at - 1].operands = lines[at].operands.clone();
        }
        let mut own = OF_WHOLE_STEP.into_iter().chain(["pty", "jobid"]).filter(|name| lines[at].has(name));
        if let Some(name) = own.find(|name| *name == "pty" || lines[at].last(name) != lines[0].last(name)) {
            return Err(OptionError::NotBuilt(format!("{name} (of a later component)")));
        }
    }
    if lines.iter().any(|line| line.operands.is_empty()) {
        return Err(OptionError::Fatal("No command given to execute.".into()));
    }
    share_mpi(lines)
}

/// A step has one type of MPI. As in Slurm, the last `--mpi` counts, but the first component must have one too.
fn share_mpi(lines: &mut [Parsed]) -> Result<(), OptionError> {
    let mut options = lines.iter().flat_map(|line| &line.options);
    let Some(last) = options.rfind(|found| found.means() == "mpi").cloned() else { return Ok(()) };
    if !lines[0].has("mpi") {
        return Err(OptionError::Refused("--mpi is only supported in the first heterogeneous component".into()));
    }
    for line in lines {
        line.options.push(last.clone());
    }
    Ok(())
}

/// The line of each part of the step, with the offset of its component, ascending. `size`: components of the job.
/// `next`: the one for the first line, if it names none.
fn assign(lines: &[Parsed], size: usize, mut next: usize) -> Result<Vec<(usize, &Parsed)>, OptionError> {
    let (mut parts, last) = (Vec::new(), size - 1);
    for line in lines {
        let named = line.last("het-group").flatten();
        let invalid = |text| OptionError::Refused(format!("Invalid --het-group value: {text}"));
        let offsets =
            named.map(|text| ArraySpec::parse(text, COMPONENTS_MAX).map_err(|_| invalid(text))).transpose()?;
        let offsets = offsets.map_or(vec![next], |it| it.ids.into_iter().map(|id| id as usize).collect());
        if let Some(highest) = offsets.iter().max().filter(|highest| **highest > last) {
            if offsets.len() == 1 && lines.len() == 1 {
                let text = "Requested het-group offset exceeds highest hetjob index";
                return Err(OptionError::Refused(format!("{text} ({highest} > {last})")));
            }
            let text = format!("Attempt to run a job step with het group value of {highest}");
            return Err(OptionError::Refused(format!("{text}, but the job allocation has maximum value of {last}")));
        }
        for offset in offsets {
            parts.push((offset, line));
            // In a job without components, all parts run in that job.
            next = if size == 1 { 0 } else { offset + 1 };
        }
    }
    parts.sort_by_key(|(offset, _)| *offset);
    if size > 1 && parts.windows(2).any(|pair| pair[0].0 == pair[1].0) {
        return Err(OptionError::Fatal("Duplicate het groups in single srun not supported".into()));
    }
    Ok(parts)
}

struct HetRun<'a> {
    site: &'a Site,
    reach: Reach,
    here: Here,
    mine: Variables,
    reporter: Reporter,
}

impl HetRun<'_> {
    async fn in_job(&self, id: &str, lines: &[Parsed]) -> Result<u8, u8> {
        let refuse = |bad: OptionError| report(&bad, self.reporter);
        let id = JobSpec::parse(id).map_err(|_| refuse(OptionError::number("jobid", id)))?;
        let jobs = het::components(&self.reach.client, &JobSpec::job(id.job)).await;
        let jobs = jobs.map_err(|refusal| step::expired(id.job, &refusal, self.reporter))?;
        let parts = assign(lines, jobs.len(), id.het.unwrap_or(0) as usize).map_err(refuse)?;
        let (mut drafts, mut steps) = (Vec::new(), Vec::new());
        for (offset, line) in &parts {
            let (job, mut line) = (&jobs[*offset], Parsed::clone(line));
            line.options.retain(|found| !["het-group", "jobid"].contains(&found.means()));
            let inside = Inside::Job { id: job.job_id.to_string(), nodes: Some(job.node_count()) };
            let shares_job = jobs.len() == 1 && parts.len() > 1;
            if shares_job && !self.has_size(&line) {
                line.options.extend(SRUN.find("nodes").map(|opt| Found { opt, value: Some("1".to_owned()) }));
            }
            let (draft, mut step) = self.part(&line, *offset, &inside, parts.len()).map_err(refuse)?;
            if shares_job && !line.has("nodes") {
                // It has not asked for the nodes of the whole job.
                step.warnings.clear();
            }
            let taken: u32 = steps.iter().map(|(_, step): &(_, StepDraft)| step.spec.min_nodes.max(1)).sum();
            if shares_job && taken >= job.node_count() {
                let (wanted, size) = (step.spec.min_nodes.max(1), job.node_count());
                let text = format!("Allocation failure of {wanted} nodes: job size of {size}");
                return Err(refuse(OptionError::Refused(format!(
                    "{text}, already allocated {taken} nodes to previous components."
                ))));
            }
            steps.push((job, if step.is_sized() { step } else { step.sized_by(job) }));
            drafts.push(draft);
        }
        Ok(self.launch(&drafts[0], steps, &mut self.signals(&drafts[0])?).await.0)
    }

    /// Parts that share a job do not inherit its nodes. One without a size has one node.
    fn has_size(&self, line: &Parsed) -> bool {
        ["nodes", "ntasks", "nodelist"].into_iter().any(|name| line.has(name))
            || self.mine.get("SLURM_NTASKS").is_some()
    }

    fn in_own_job(self, lines: &[Parsed]) -> Result<u8, u8> {
        let reporter = self.reporter;
        let refuse = |bad: OptionError| report(&bad, reporter);
        if let Some(name) = ["het-group", "relative"].into_iter().find(|name| lines.iter().any(|line| line.has(name))) {
            return Err(refuse(OptionError::Fatal(format!("--{name} option invalid for job allocation request"))));
        }
        let parts = lines.iter().map(|line| self.part(line, 0, &Inside::Nothing, lines.len()));
        let (drafts, mut steps): (Vec<Draft>, Vec<StepDraft>) = parts.collect::<Result<_, _>>().map_err(refuse)?;
        let commands = lines.iter().map(|line| job_command(&line.operands));
        let (job, components) =
            het::into_jobs(drafts.iter().cloned().zip(commands), &self.here, self.site).map_err(refuse)?;
        let mut wishes = drafts[0].client.clone();
        let request = || Ok(crate::request::allocation_request(&job, &components));
        let chosen = super::cluster::of_new_job(self.site, &mut wishes, request, reporter)?;
        let srun = match &chosen {
            Some(site) => HetRun { site, reach: Inside::Nothing.reach(site, reporter)?, ..self },
            None => self,
        };
        let (client, cluster) = (&srun.reach.client, srun.site.name());
        if wishes.test_only {
            let submission =
                Submission { job, components, script: Vec::new(), environment: Vec::new(), client: wishes };
            return Ok(submission.carry_out(client, cluster, reporter));
        }
        let x11 = X11Forwarding::plan(&drafts, srun.site).map_err(refuse)?;
        block_on(async {
            let mut signals = srun.signals(&drafts[0])?;
            let first = obtain(srun.site, client, job, components, &wishes, &mut signals, reporter)
                .await
                .map_err(|denied| denied.0)?;
            let jobs = het::own_components(client, &first, reporter).await?;
            x11.start(&srun.reach, &jobs, reporter).await?;
            for step in &mut steps {
                het::name_options(&drafts, &mut step.environment);
                het::name_each(&jobs, &mut step.environment, |job, own| job.name(cluster, own));
            }
            let steps = jobs.iter().zip(steps).map(|(job, step)| (job, step.sized_by(job))).collect();
            let (code, wait_status) = srun.launch(&drafts[0], steps, &mut signals).await;
            for job in &jobs {
                give_back(client, job.sluid, wait_status).await;
            }
            Ok(code)
        })
    }

    /// One of `count` parts. It reads the variables of the component at `offset`.
    fn part(
        &self,
        line: &Parsed,
        offset: usize,
        inside: &Inside,
        count: usize,
    ) -> Result<(Draft, StepDraft), OptionError> {
        if count > 1 && line.has("multi-prog") {
            return Err(OptionError::Fatal("--multi-prog option not supported with multiple het groups".into()));
        }
        let draft = prepare::draft(line, &het::seen_from(&self.mine, offset), inside)?;
        draft.report_options(self.reporter);
        let mut step = StepDraft::of(&draft, &line.operands, &self.here, self.site, inside)?;
        step.environment = het::seen_from(&step.environment, offset);
        draft.name_options(&mut step.environment);
        Ok((draft, step))
    }

    fn signals(&self, first: &Draft) -> Result<Signals, u8> {
        Signals::install(&first.client.ignored_signals)
            .map_err(|_| report(&OptionError::Refused("signals cannot be waited for".into()), self.reporter))
    }

    /// `steps` is not empty. Returns exit code and wait status.
    async fn launch(&self, first: &Draft, mut steps: Vec<(&Granted, StepDraft)>, signals: &mut Signals) -> (u8, u32) {
        steps.iter().for_each(|(job, _)| job.report(self.reporter));
        let (job, mut step) = steps.remove(0);
        step.further = steps.into_iter().map(|(job, step)| (job.sluid, step)).collect();
        // All tasks wait until the files and prologs of all parts are done.
        let is_late = step.parts().any(|part| part.spec.attaches_late);
        step.spec.attaches_late = is_late;
        for (_, part) in &mut step.further {
            (part.spec.attaches_late, part.spec.pty) = (is_late, step.spec.pty);
            part.spec.kill_on_bad_exit = step.spec.kill_on_bad_exit;
        }
        step::run_in(self.site, &self.reach, step, job, &first.client, signals, self.reporter).await
    }
}
