//! `srun`: runs a parallel command, in an allocation of its own or as a step of a job.
//!
//! ```text
//! options ─► prepare ─► (obtain an allocation) ─► make the step ─► attach to each of its nodes ─► console loop
//!                                                                       │ frames                   │
//!                                                      node::Link ──────┘   stdin, signals ────────┘
//! ```
//!
//! The tasks belong to the nodes: a lost connection is made again and resumed, and a change of leader is not noticed.

mod background;
mod broadcast;
mod cluster;
mod collectives;
mod console;
mod ending;
mod het;
mod inherited;
mod interrupt;
mod launch;
pub(super) mod links;
mod mpi;
mod mpir;
mod multi_prog;
pub(super) mod node;
pub(super) mod output;
mod port;
mod prepare;
mod sent_input;
mod sizing;
pub(super) mod stdin;
mod step;
pub(super) mod streams;
pub(super) mod tasks;
pub(super) mod terminal;
mod tree;

use muster_fields::request::SRUN;
use muster_proto::durable::JobKind;

use crate::connect::{Here, Reach, Reporter, Site, Variables, block_on};
use crate::request::{
    ClientSide, Command, Draft, Granted, Signals, X11Forwarding, allocation_request, filter, give_back, obtain, report,
};
use prepare::{Inside, StepDraft};

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (mut components, reporter, site) = match crate::request::het::begin(&SRUN, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    if components[0].last("mpi") == Some(Some("list")) {
        return mpi::list();
    }
    let site = match site {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    // Nodes take no tokens.
    if site.web_token().is_some() {
        reporter.bare("srun: fatal: auth/jwt is not supported for use with srun.");
        return 1;
    }
    if let Err(code) = filter::load(&site, &SRUN, reporter) {
        return code;
    }
    if het::is_meant(&components) {
        return het::run(&site, components, words, reporter).unwrap_or_else(|code| code);
    }
    let parsed = components.remove(0);
    let mine = Variables::of_this_process();
    let inside = Inside::of(&parsed, &mine);
    let mut draft = match prepare::draft(&parsed, &mine, &inside) {
        Ok(draft) => draft,
        Err(bad) => return report(&bad, reporter),
    };
    // A filter may have named the job.
    let inside = draft.client.jobid.map_or(inside, |id| Inside::Job { id: id.to_string(), nodes: None });
    draft.report_options(reporter);
    let reporter = draft.client.reporter(reporter);
    if draft.client.x11.is_some() && inside != Inside::Nothing {
        reporter.error(
            "Ignoring --x11 option for a job step within an existing job. Set x11 options at job allocation time.",
        );
    }
    if parsed.operands.is_empty() {
        reporter.fatal("No command given to execute.");
        return 1;
    }
    if draft.client.relative_given && inside == Inside::Nothing {
        reporter.fatal("--relative option invalid for job allocation request");
        return 1;
    }
    let here = Here::look(&[vec!["srun".to_owned()], words.to_vec()].concat());
    let site = match choose_site(&site, &parsed, &mut draft, &inside, &mine, &here, reporter) {
        Ok(chosen) => chosen.unwrap_or(site),
        Err(code) => return code,
    };
    draft.expand_host_lists(&site, reporter);
    match inside.reach(&site, reporter) {
        Ok(reach) if draft.client.test_only && matches!(inside, Inside::Nothing) => {
            match StepDraft::of(&draft, &parsed.operands, &here, &site, &inside) {
                Ok(_) => test_only(&site, &reach, draft, &parsed.operands, &here, reporter),
                Err(bad) => report(&bad, reporter),
            }
        }
        Ok(reach) => block_on(launch(&site, &reach, draft, &parsed.operands, &inside, &here, reporter)),
        Err(code) => code,
    }
}

/// `None`: the cluster of this host.
fn choose_site(
    site: &Site,
    parsed: &muster_dialect::options::Parsed,
    draft: &mut Draft,
    inside: &Inside,
    mine: &Variables,
    here: &Here,
    reporter: Reporter,
) -> Result<Option<Site>, u8> {
    if let Inside::Job { id, .. } = inside {
        return cluster::of_job(site, id, parsed, mine, reporter);
    }
    let mut wishes = draft.client.clone();
    let request = || match draft.clone().into_job(here, site, job_command(&parsed.operands)) {
        Ok(job) => Ok(allocation_request(&job, &[])),
        Err(bad) => Err(report(&bad, reporter)),
    };
    let chosen = cluster::of_new_job(site, &mut wishes, request, reporter)?;
    draft.client = wishes;
    Ok(chosen)
}

async fn launch(
    site: &Site,
    reach: &Reach,
    draft: Draft,
    command: &[String],
    inside: &Inside,
    here: &Here,
    reporter: Reporter,
) -> u8 {
    let Ok(mut signals) = Signals::install(&draft.client.ignored_signals) else {
        reporter.error("signals cannot be waited for");
        return 1;
    };
    let client = draft.client.clone();
    let step = match StepDraft::of(&draft, command, here, site, inside) {
        Ok(step) => step,
        Err(bad) => return report(&bad, reporter),
    };
    match inside {
        Inside::Job { .. } => step::run_inside(site, reach, step, inside, &client, &mut signals, reporter).await,
        Inside::Nothing => {
            let granted = match own_allocation(site, reach, draft, command, here, &mut signals, reporter).await {
                Ok(granted) => granted,
                Err(code) => return code,
            };
            reporter.verbose(&format!("Nodes {} are ready for job", granted.info.nodes));
            granted.report(reporter);
            let mut step = step.sized_by(&granted);
            step.name_memory_of(&granted);
            let (code, wait_status) = step::run_in(site, reach, step, &granted, &client, &mut signals, reporter).await;
            give_back(&reach.client, granted.sluid, wait_status).await;
            code
        }
    }
}

/// `srun` outside of a job asks for a job of its own.
async fn own_allocation(
    site: &Site,
    reach: &Reach,
    draft: Draft,
    command: &[String],
    here: &Here,
    signals: &mut Signals,
    reporter: Reporter,
) -> Result<Granted, u8> {
    let client: ClientSide = draft.client.clone();
    let x11 = X11Forwarding::plan(std::slice::from_ref(&draft), site).map_err(|bad| report(&bad, reporter))?;
    let job = draft.into_job(here, site, job_command(command)).map_err(|bad| report(&bad, reporter))?;
    let granted =
        obtain(site, &reach.client, job, Vec::new(), &client, signals, reporter).await.map_err(|denied| denied.0)?;
    x11.start(reach, std::slice::from_ref(&granted), reporter).await?;
    Ok(granted)
}

fn job_command(command: &[String]) -> Command {
    let name = command[0].rsplit('/').next().unwrap_or_default().to_owned();
    Command { kind: JobKind::Run, name, args: command.to_vec(), script: String::new() }
}

fn test_only(site: &Site, reach: &Reach, draft: Draft, command: &[String], here: &Here, reporter: Reporter) -> u8 {
    let client = draft.client.clone();
    match draft.into_job(here, site, job_command(command)) {
        Ok(job) => {
            let submission = crate::commands::sbatch::Submission {
                job,
                components: Vec::new(),
                script: Vec::new(),
                environment: Vec::new(),
                client,
            };
            submission.carry_out(&reach.client, &site.config.cluster_name, reporter)
        }
        Err(bad) => report(&bad, reporter),
    }
}
