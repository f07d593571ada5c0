//! `salloc`: holds an allocation while a command runs.

mod hold;
mod program;

use muster_dialect::conf::parameters::DISABLE_HYDRA;
use muster_dialect::variables::launchers;
use muster_fields::request::SALLOC;
use muster_proto::durable::JobKind;

use crate::connect::{Here, Reach, Reporter, Site, Variables, WORKING_CLUSTER, block_on, now_ms};
use crate::request::{
    Command, Draft, Signals, Source, X11Forwarding, allocation_request, choose_cluster, filter, from_environment, het,
    obtain, report,
};
use hold::Held;
use program::Program;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (mut components, reporter, site) = match het::begin(&SALLOC, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let site = match site {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    let mine = Variables::of_this_process();
    if let Err(code) = filter::load(&site, &SALLOC, reporter) {
        return code;
    }
    het::propagate(&mut components, &[]);
    let mut drafts = Vec::new();
    for parsed in &components {
        let mut draft = Draft::new(now_ms());
        let applied = filter::setup_defaults(&mut draft)
            .and_then(|()| from_environment(&mut draft, &SALLOC, &mine))
            .and_then(|()| draft.apply_all(&parsed.options, Source::CommandLine))
            .and_then(|()| filter::pre_submit(&mut draft, &parsed.operands));
        if let Err(bad) = applied {
            return report(&bad, reporter);
        }
        draft.report_options(reporter);
        draft.expand_host_lists(&site, reporter);
        drafts.push(draft);
    }
    let reporter = drafts[0].client.reporter(reporter);
    let operands = components.pop().unwrap_or_default().operands;
    let here = Here::look(&[vec!["salloc".to_owned()], words.to_vec()].concat());
    let site = match choose(&site, &mut drafts, &operands, &here, reporter) {
        Ok(chosen) => chosen.unwrap_or(site),
        Err(code) => return code,
    };
    match site.reach(reporter) {
        Ok(reach) => block_on(allocate(&site, &reach, drafts, &operands, &here, reporter)),
        Err(error) => error.report(reporter),
    }
}

/// The cluster of `--clusters`, which any component may name.
fn choose(
    site: &Site,
    drafts: &mut [Draft],
    operands: &[String],
    here: &Here,
    reporter: Reporter,
) -> Result<Option<Site>, u8> {
    let mut wishes = drafts[drafts.len() - 1].client.clone();
    let request = || {
        let parts = drafts.iter().map(|draft| (draft.clone(), job_command(wishes_no_shell(drafts), operands)));
        let (job, further) = het::into_jobs(parts, here, site).map_err(|bad| report(&bad, reporter))?;
        Ok(allocation_request(&job, &further))
    };
    let chosen = choose_cluster(site, &mut wishes, request, reporter)?;
    drafts[0].client.cluster = wishes.cluster;
    Ok(chosen)
}

fn wishes_no_shell(drafts: &[Draft]) -> bool {
    drafts.iter().any(|draft| draft.client.no_shell)
}

fn job_command(no_shell: bool, operands: &[String]) -> Command {
    let name = if no_shell { "no-shell" } else { "interactive" };
    Command { kind: JobKind::Alloc, name: name.to_owned(), args: operands.to_vec(), script: String::new() }
}

/// The value of [`WORKING_CLUSTER`]. Muster's `srun` reads only the name.
fn working_cluster(site: &Site) -> String {
    let address = site.controllers().into_iter().next().map(|(_, address)| address).unwrap_or_default();
    format!("{}:{address}:{}", site.name(), muster_fields::accounts::site::RPC)
}

async fn allocate(
    site: &Site,
    reach: &Reach,
    drafts: Vec<Draft>,
    operands: &[String],
    here: &Here,
    reporter: Reporter,
) -> u8 {
    let mine = Variables::of_this_process();
    let (draft, mut client) = (&drafts[0], drafts[0].client.clone());
    for further in drafts[1..].iter().map(|draft| &draft.client) {
        client.no_shell |= further.no_shell;
        client.kill_command = client.kill_command.or(further.kill_command);
        client.immediate_s = client.immediate_s.or(further.immediate_s);
    }
    let mut environment = mine.clone();
    for (name, value) in launchers(|name| mine.get(name), site.config.has_word(&DISABLE_HYDRA)) {
        environment.set(name, value);
    }
    draft.name_allocation(&mut environment);
    het::name_options(&drafts, &mut environment);
    let program = Program::choose(operands, site, &mine);
    let command = job_command(client.no_shell, operands);
    let chdir = client.chdir.clone();
    let x11 = match X11Forwarding::plan(&drafts, site) {
        Ok(x11) => x11,
        Err(bad) => return report(&bad, reporter),
    };
    let (job, further) = match het::into_jobs(drafts.into_iter().map(|draft| (draft, command.clone())), here, site) {
        Ok(jobs) => jobs,
        Err(bad) => return report(&bad, reporter),
    };
    let Ok(mut signals) = Signals::install(&[]) else {
        reporter.error("signals cannot be waited for");
        return 1;
    };
    let granted = match obtain(site, &reach.client, job, further, &client, &mut signals, reporter).await {
        Ok(granted) => granted,
        Err(denied) => return denied.0,
    };
    reporter.info(&format!("Granted job allocation {}", granted.job_id));
    let all = match het::own_components(&reach.client, &granted, reporter).await {
        Ok(all) => all,
        Err(code) => return code,
    };
    if let Err(code) = x11.start(reach, &all, reporter).await {
        return code;
    }
    // Wrappers wait for this line. The prologs have ended by now.
    all.iter().for_each(|one| reporter.info(&format!("Nodes {} are ready for job", one.info.nodes)));
    filter::post_submit(granted.job_id, None);
    if client.bell {
        crate::connect::ring_bell();
    }
    if client.no_shell {
        return 0;
    }
    granted.name(&site.config.cluster_name, &mut environment);
    het::name_each(&all, &mut environment, |one, own| one.name(&site.config.cluster_name, own));
    het::name_as_salloc(&all, &mut environment);
    match client.cluster {
        Some(_) => environment.set(WORKING_CLUSTER, working_cluster(site)),
        None => environment.remove(WORKING_CLUSTER),
    }
    let held = Held { client: &reach.client, granted: &granted, reporter, kill: client.kill_command };
    held.run(&program, &environment, chdir.as_deref(), &mut signals).await
}
