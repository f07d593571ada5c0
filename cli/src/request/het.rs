//! Command lines with several components, separated by `:`, and the variables of components.

use muster_dialect::jobid::JobSpec as JobId;
use muster_dialect::options::{Found, Parsed, Table};
use muster_dialect::{errno, het};
use muster_fields::request::{OptionError, by_option, exclude_across};
use muster_proto::durable::{JobSpec, JobTarget};
use muster_proto::wire::{JobInfo, ListJobs};

use super::allocation::{Granted, give_back};
use super::draft::Draft;
use super::finish::Command;
use super::{command_line, plugins};
use crate::connect::{Client, Here, Refusal, Reporter, Site, SiteError, Variables};

/// How sbatch, salloc and srun begin. The configuration comes first, because plug-ins add options. Without it, `--help`
/// still works, so its error is left to the caller.
pub(crate) fn begin(table: &Table, words: &[String]) -> Result<(Vec<Parsed>, Reporter, Result<Site, SiteError>), u8> {
    let site = Site::read();
    let (mut components, reporter) = read(&plugins::load(table, site.as_ref().ok())?, words)?;
    plugins::inherit(&mut components);
    // sbatch has more options in its script.
    if table.command != "sbatch" {
        plugins::give_options(&components, reporter)?;
    }
    Ok((components, reporter, site))
}

/// As [`command_line::read`], for each component. A `:` counts before the script or command. For srun it counts
/// anywhere, because each component has a command.
pub(crate) fn read(table: &Table, words: &[String]) -> Result<(Vec<Parsed>, Reporter), u8> {
    let (mut parsed, mut reporter) = command_line::read(table, words)?;
    let mut components = Vec::new();
    let colon = |it: &Parsed| it.operands.iter().position(|word| word == ":");
    while let Some(at) = colon(&parsed).filter(|at| *at == 0 || table.command == "srun") {
        let (next, own) = command_line::read(table, &parsed.operands.split_off(at)[1..])?;
        components.push(std::mem::replace(&mut parsed, next));
        reporter = if reporter.verbosity == 0 { own } else { reporter };
    }
    components.push(parsed);
    Ok((components, reporter))
}

/// Gives each component the options that it takes over from the one before it. `script`: the `#SBATCH` lines of each
/// component, which win over those.
pub(crate) fn propagate(components: &mut [Parsed], script: &[Parsed]) {
    for at in 1..components.len() {
        let has = |name: &str| components[at].has(name) || script.get(at).is_some_and(|lines| lines.has(name));
        let is_replaced = |name: &str| has(name) || (name == "mem" && (has("mem-per-cpu") || has("mem-per-gpu")));
        let is_inherited = |name: &str| by_option(name).is_some_and(|row| row.is_inherited);
        let is_kept = |found: &&Found| is_inherited(found.means()) && !is_replaced(found.means());
        let kept: Vec<Found> = components[at - 1].options.iter().filter(is_kept).cloned().collect();
        components[at].options.splice(..0, kept);
    }
}

/// The components that `12`, `12+1` or a SLUID means, in order, and without addresses of nodes. Any other job is its only one.
pub(crate) async fn components(client: &Client, id: &JobId) -> Result<Vec<Granted>, Refusal> {
    let targets = vec![JobTarget { job_id: id.job, sluid: id.sluid, het_offset: id.het, ..JobTarget::default() }];
    let meant = |info: JobInfo| {
        let row = info.row.as_ref().filter(|row| id.sluid != 0 || row.job_id == id.job || row.het_job_id == id.job)?;
        Some(Granted { job_id: row.job_id, sluid: row.sluid, info, nodes: Vec::new() })
    };
    let all: Vec<_> =
        client.jobs(ListJobs { targets, ..ListJobs::default() }).await?.jobs.into_iter().filter_map(meant).collect();
    if all.is_empty() { Err(Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, "")) } else { Ok(all) }
}

/// The same for an allocation of this command, which is given back on an error. `Err`: the exit code.
pub(crate) async fn own_components(client: &Client, first: &Granted, reporter: Reporter) -> Result<Vec<Granted>, u8> {
    let size = first.info.row.as_ref().map_or(0, |row| row.het_size);
    if size == 0 {
        return Ok(vec![first.clone()]);
    }
    let found = components(client, &JobId::job(first.job_id)).await;
    for sluid in (first.sluid..).take(size as usize).filter(|_| found.is_err()) {
        give_back(client, sluid, 1 << 8).await;
    }
    found.map_err(|it| {
        it.report(reporter, &format!("Unable to confirm allocation for job {}: {}", first.job_id, it.text))
    })
}

/// The job of the first draft, and its further components.
pub(crate) fn into_jobs(
    drafts: impl Iterator<Item = (Draft, Command)>,
    here: &Here,
    site: &Site,
) -> Result<(JobSpec, Vec<JobSpec>), OptionError> {
    let mut jobs: Vec<_> =
        drafts.map(|(draft, command)| draft.into_job(here, site, command)).collect::<Result<_, _>>()?;
    exclude_across(&mut jobs);
    let mut jobs = jobs.into_iter();
    Ok((jobs.next().unwrap_or_default(), jobs.collect()))
}

/// Sets the variables that follow from the options of each component, if there are several.
pub(crate) fn name_options(drafts: &[Draft], out: &mut Variables) {
    name_each(drafts, out, Draft::name_allocation);
}

/// Sets `NAME_HET_GROUP_n` for what `name` sets for each component, if there are several.
pub(crate) fn name_each<T>(components: &[T], out: &mut Variables, name: impl Fn(&T, &mut Variables)) {
    if components.len() < 2 {
        return;
    }
    for name in het::SIZE {
        out.set(name, components.len().to_string());
    }
    for (offset, component) in components.iter().enumerate() {
        let mut own = Variables::default();
        name(component, &mut own);
        for (name, value) in own.iter().filter(|(name, _)| het::is_set_for_each(name)) {
            set_for_component(out, name, offset, value);
        }
    }
}

/// Only `salloc` also sets the older names for each component.
pub(crate) fn name_as_salloc(components: &[Granted], out: &mut Variables) {
    for (offset, one) in components.iter().enumerate().filter(|_| components.len() > 1) {
        let (id, count) = (one.job_id.to_string(), one.node_count().to_string());
        for (name, value) in [("SLURM_JOBID", &id), ("SLURM_NNODES", &count), ("SLURM_NODELIST", &one.info.nodes)] {
            set_for_component(out, name, offset, value);
        }
    }
}

fn set_for_component(out: &mut Variables, name: &str, offset: usize, value: &str) {
    for name in het::names(name, offset) {
        out.set(&name, value);
    }
}

/// Variables without a suffix describe the first component. In the result they describe this one.
pub(crate) fn seen_from(variables: &Variables, offset: usize) -> Variables {
    let (mut seen, first, own) = (variables.clone(), het::suffix(0), het::suffix(offset));
    if offset != 0 {
        let of_first = variables.iter().filter_map(|(name, _)| name.strip_suffix(&first));
        of_first.chain(["SLURM_NNODES", "SLURM_HINT"]).for_each(|name| seen.remove(name));
        let of_own = variables.iter().filter_map(|(name, value)| Some((name.strip_suffix(&own)?, value)));
        of_own.for_each(|(name, value)| seen.set(name, value));
    }
    seen
}
