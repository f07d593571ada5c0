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
mod node_time;
pub(super) mod nodes;
mod options;
mod query;
mod queue;
mod recent;
mod records;
mod reservations;
mod run;
mod shown;
mod source;
mod step;
mod summary;
mod target;
mod usage;
mod windows;

use muster_dialect::conf::AccountingStorage;
use muster_proto::durable::{Import, MoveStage};

use super::command_line::Arguments;
use super::{print, told, with_site};
use crate::commands::sacctmgr::{OldAccounts, take_over};
use crate::connect::{Reach, Site, local};
use last::LastImport;
use options::ImportOptions;
pub(super) use options::SUBCOMMANDS;
use query::{Query, with_comments};
use queue::Queue;
use recent::RecentJobs;
use shown::Listings;
use source::Source;
use summary::Summary;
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
        let mut summary = Summary::default();
        let result = import(site, reach, &source, &options, &mut summary);
        let code = print(&summary.text(options.dry_run));
        result.map_or_else(|why| told(&format!("{why}. The import can be repeated")), |()| code)
    })
}

fn import(
    site: &Site,
    reach: &Reach,
    source: &Source,
    options: &ImportOptions,
    summary: &mut Summary,
) -> Result<(), String> {
    if site.config.accounting_storage != AccountingStorage::Slurmdbd {
        return Err("this cluster keeps no accounts: set AccountingStorageType=accounting_storage/slurmdbd".to_owned());
    }
    if site
        .all_clusters(super::REPORTER)?
        .iter()
        .any(|it| it.is_other() && it.name().eq_ignore_ascii_case(source.cluster()))
    {
        return Err(format!(
            "these are the records of {}, which is another cluster of this site: use --cluster",
            source.cluster()
        ));
    }
    let target = Target { reach, dry_run: options.dry_run };
    let imported_until_s = target.imported_until_s()?;
    let taken = take_over(site, &old_accounts(source)?, options.delete, options.dry_run)?;
    summary.add("accounts, users and QOS", format!("{} changes", taken.changes));
    taken.left_out.into_iter().for_each(|(why, name)| summary.leave_out(why, name));

    // These come before the history, which can take hours.
    note_stage(source, &target, options.is_last, summary)?;
    let mut recent = import_controller(source, &target, options.is_last, summary)?;

    let since_s = options.since_s.unwrap_or(imported_until_s.saturating_sub(OVERLAP_S));
    let jobs = history::import(source, &target, since_s, &mut recent, summary)?;
    recent.report(summary);
    let until = local(source.until_s * 1_000);
    summary.add("jobs", format!("{} new, {} known; they ended before {until}", jobs.new, jobs.read - jobs.new));
    let events = match source.text(Query::Reasons) {
        Ok(text) => Query::Reasons.rows(&text),
        Err(_) => Query::Events.rows(&source.text(Query::Events)?),
    };
    node_time::parts(&events, source.until_s)
        .try_for_each(|time| target.send(Import { node_time: Some(time), ..Import::default() }).map(drop))?;

    let count = usage::import(&source.text(Query::Usage)?, &target)?;
    summary.add("usage", format!("of {count} associations and QOS"));
    if taken.refused > 0 {
        return Err(format!("{} changes of accounts, users and QOS were refused", taken.refused));
    }
    if options.is_last && summary.has_refusals {
        return Err("some things have not arrived: see FAILED".to_owned());
    }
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

/// Takes or names what the running slurmctld has. Returns the counter of jobs, which needs the same lists.
fn import_controller(
    source: &Source,
    target: &Target,
    is_last: bool,
    summary: &mut Summary,
) -> Result<RecentJobs, String> {
    let nodes = Listings::read(Query::Nodes, source, target, summary)?;
    let partitions = Listings::read(Query::Partitions, source, target, summary)?;
    let licenses = Listings::read(Query::Licenses, source, target, summary)?;
    let reservations = Listings::read(Query::Reservations, source, target, summary)?;
    differences::of_nodes(&nodes, summary);
    differences::of_partitions(&partitions, summary);
    differences::of_licenses(&licenses, summary);
    nodes::import(&nodes, source, target, is_last, summary)?;

    // A reservation can have a remote license, and a crontab can use both.
    let last = LastImport { source, target, is_due: is_last };
    last.licenses(&licenses, summary);
    reservations::import(&reservations, source.until_s, target, summary)?;
    last.triggers(summary);
    let queue = Queue::read(source, summary);
    last.crontabs(&queue, summary);
    if is_last {
        nodes::name_left_to_slurm(target, summary)?;
        queue.save(source, target.dry_run, summary)?;
    } else {
        queue.name_widest(summary);
    }
    Ok(RecentJobs::new(source.until_s.saturating_sub(OVERLAP_S), &nodes, &partitions, &licenses))
}

fn old_accounts(source: &Source) -> Result<OldAccounts, String> {
    let table = |query: Query| source.text(query).and_then(|text| query.trusted_rows(&text));
    Ok(OldAccounts {
        qos: table(Query::Qos)?,
        associations: with_comments(table(Query::Associations)?, &table(Query::Comments)?),
        accounts: table(Query::Accounts)?,
        organizations: table(Query::Organizations)?,
        users: table(Query::Users)?,
        wckeys: table(Query::Wckeys)?,
    })
}
