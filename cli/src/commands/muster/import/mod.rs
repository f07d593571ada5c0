//! `muster import slurm`: takes over the accounts and the past of a Slurm site (docs/operating/move-from-slurm.md).
//!
//! ```text
//! Slurm's commands ─┬──────────────────► accounts, QOS ─► the planner of `sacctmgr load` ─► ChangeAccounting
//!   or              │                    jobs, steps ───► batches ───────────────────────► Import
//! an exported folder┘                    usage, node events, next job id ────────────────► Import
//!                                        drains, reservations, crontabs, … ─► Muster's own commands
//! ```

mod differences;
mod fields;
mod history;
mod last;
mod losses;
mod node_time;
pub(super) mod nodes;
mod options;
mod query;
mod queue;
mod recent;
mod records;
mod reservations;
mod restrictions;
mod run;
mod shown;
mod source;
mod step;
mod summary;
mod survey;
mod target;
mod usage;
mod windows;

use muster_proto::durable::{Import, MoveStage};

use super::command_line::Arguments;
use super::{print, told, with_site};
use crate::commands::sacctmgr::{OldAccounts, take_over};
use crate::connect::{Site, local};
use last::LastImport;
use options::ImportOptions;
pub(super) use options::SUBCOMMANDS;
use query::Query;
use queue::Queue;
use recent::RecentJobs;
use source::Source;
use summary::Summary;
use survey::Survey;
use target::Target;

/// A repeated import reads so far back before the end of the last one: records may reach slurmdbd late.
const OVERLAP_S: u64 = 7 * 86_400;

fn run(arguments: &Arguments<'_>) -> u8 {
    let opened = ImportOptions::read(arguments).and_then(|options| Ok((Source::open(&options)?, options)));
    let (source, options) = match opened {
        Ok(opened) => opened,
        Err(why) => return told(&why),
    };
    if let Some(folder) = &options.export {
        let last = if options.is_last { " --last" } else { "" };
        return match source.export(folder, options.since_s.unwrap_or(0), options.is_last) {
            Ok(()) => print(&format!("{0}: now run \"muster import slurm --from {0}{last}\"\n", folder.display())),
            Err(why) => told(&why),
        };
    }
    with_site(|site, reach| {
        let target = Target { reach, dry_run: options.dry_run };
        let mut summary = Summary::default();
        let survey = check_cluster(site, &source).and_then(|()| Survey::make(site, &source, &target, &mut summary));
        let survey = match survey {
            Ok(survey) => survey,
            Err(why) => return told(&why),
        };
        let checked = survey.losses.check(&options.accepted);
        if !options.dry_run
            && let Err(why) = &checked
        {
            return told(why);
        }
        let result = import(site, &source, &target, &survey, &options, &mut summary);
        let code = print(&summary.text(options.dry_run));
        let result = result.map_err(|why| format!("{why}. The import can be repeated")).and(checked);
        result.map_or_else(|why| told(&why), |()| code)
    })
}

fn check_cluster(site: &Site, source: &Source) -> Result<(), String> {
    let name = source.cluster();
    if site.all_clusters(super::REPORTER)?.iter().any(|it| it.is_other() && it.name().eq_ignore_ascii_case(name)) {
        return Err(format!("these are the records of {name}, which is another cluster of this site: use --cluster"));
    }
    Ok(())
}

fn import(
    site: &Site,
    source: &Source,
    target: &Target,
    survey: &Survey,
    options: &ImportOptions,
    summary: &mut Summary,
) -> Result<(), String> {
    let mut refused_changes = 0;
    if let Some(accounts) = &survey.accounts {
        refused_changes = import_accounts(site, accounts, options, summary)?;
    }
    // These come before the history, which can take hours.
    note_stage(source, target, options.is_last, summary)?;
    let refused_reservations = import_controller(source, target, survey, options, summary)?;
    if source.has_database {
        import_past(source, target, survey, options, summary)?;
    }
    if refused_changes > survey.refused_changes {
        return Err(format!("{refused_changes} changes of accounts, users and QOS were refused"));
    }
    if refused_reservations > 0 {
        return Err("some reservations have not arrived: see FAILED. To do without one, name it in --accept".to_owned());
    }
    if options.is_last && summary.has_refusals {
        return Err("some things have not arrived: see FAILED".to_owned());
    }
    Ok(())
}

/// Returns the number of changes that the cluster has refused.
fn import_accounts(
    site: &Site,
    accounts: &OldAccounts,
    options: &ImportOptions,
    summary: &mut Summary,
) -> Result<usize, String> {
    let taken = take_over(site, accounts, options.delete, options.dry_run)?;
    summary.add("accounts, users and QOS", format!("{} changes", taken.changes));
    taken.left_out.into_iter().for_each(|(why, name)| summary.leave_out(why, name));
    Ok(taken.refused)
}

/// Takes the jobs, the events of nodes, and the usage.
fn import_past(
    source: &Source,
    target: &Target,
    survey: &Survey,
    options: &ImportOptions,
    summary: &mut Summary,
) -> Result<(), String> {
    let recent_s = source.until_s.saturating_sub(OVERLAP_S);
    let mut recent = RecentJobs::new(recent_s, &survey.nodes, &survey.partitions, &survey.licenses);
    let since_s = options.since_s.unwrap_or(survey.imported_until_s.saturating_sub(OVERLAP_S));
    let jobs = history::import(source, target, since_s, &mut recent, summary)?;
    recent.report(summary);
    let until = local(source.until_s * 1_000);
    summary.add("jobs", format!("{} new, {} known; they ended before {until}", jobs.new, jobs.read - jobs.new));
    let events = match source.text(Query::Reasons) {
        Ok(text) => Query::Reasons.rows(&text),
        Err(_) => Query::Events.rows(&source.text(Query::Events)?),
    };
    node_time::parts(&events, source.until_s)
        .try_for_each(|time| target.send(Import { node_time: Some(time), ..Import::default() }).map(drop))?;

    let count = usage::import(&source.text(Query::Usage)?, target)?;
    summary.add("usage", format!("of {count} associations and QOS"));
    Ok(())
}

/// Tells the cluster which job ids are Slurm's.
fn note_stage(source: &Source, target: &Target, is_last: bool, summary: &mut Summary) -> Result<(), String> {
    let next_job_id = source.next_job_id;
    let mut oldest_job_id = next_job_id;
    for job in source.text(Query::Queue)?.lines() {
        summary.leave_out("jobs that wait or run in Slurm", job);
        let id = job.split(['_', '+']).next().and_then(|id| id.parse().ok());
        oldest_job_id = oldest_job_id.min(id.unwrap_or(next_job_id));
    }
    let stage = Some(MoveStage { oldest_job_id, is_last });
    let own_job_id = target.send(Import { next_job_id, stage, ..Import::default() })?.count;
    summary.add("next job id", format!("{} or higher", own_job_id.max(next_job_id)));
    if !is_last {
        summary.add("the move", "stays open until an import with --last".to_owned());
    }
    if own_job_id <= next_job_id && !is_last && !target.dry_run {
        summary.add_line(
            "The job ids of both systems are not apart",
            "if Slurm still takes jobs, raise Muster's FirstJobId",
        );
    }
    Ok(())
}

/// Takes or names what the running slurmctld has. Returns the number of reservations that were lost without acceptance.
fn import_controller(
    source: &Source,
    target: &Target,
    survey: &Survey,
    options: &ImportOptions,
    summary: &mut Summary,
) -> Result<usize, String> {
    let is_last = options.is_last;
    differences::of_nodes(&survey.nodes, summary);
    differences::of_partitions(&survey.partitions, summary);
    differences::of_licenses(&survey.licenses, summary);
    nodes::import(&survey.nodes, source, target, is_last, summary)?;

    // A reservation can have a remote license, and a crontab can use both.
    let last = LastImport { source, target, is_due: is_last };
    last.licenses(&survey.licenses, summary);
    let refused = reservations::import(&survey.reservations, source.until_s, &options.accepted, target, summary)?;
    last.triggers(summary);
    let queue = Queue::read(source, summary);
    last.crontabs(&queue, summary);
    if is_last {
        nodes::name_left_to_slurm(target, summary)?;
        queue.save(source, target.dry_run, summary)?;
    } else {
        queue.name_widest(summary);
    }
    Ok(refused)
}
