//! `muster import slurm`: takes over the accounts and the past of a Slurm site (docs/operating/move-from-slurm.md).
//!
//! ```text
//! Slurm's commands ─┬──────────────────► accounts, QOS ─► the planner of `sacctmgr load` ─► ChangeAccounting
//!   or              │                    jobs, steps ───► batches ───────────────────────► Import
//! an exported folder┘                    usage, node events, next job id ────────────────► Import
//! ```

mod fields;
mod history;
mod node_time;
mod options;
mod query;
mod records;
mod run;
mod source;
mod step;
mod summary;
mod target;
mod usage;
mod windows;

use muster_dialect::conf::AccountingStorage;
use muster_proto::durable::Import;

use super::command_line::Arguments;
use super::{print, told, with_site};
use crate::commands::sacctmgr::{OldAccounts, take_over};
use crate::connect::{Reach, Site, local};
use options::ImportOptions;
pub(super) use options::SUBCOMMANDS;
use query::{Query, with_comments};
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
        return match source.export(folder, options.since_s.unwrap_or(0)) {
            Ok(()) => print(&format!("{0}: now run \"muster import slurm --from {0}\"\n", folder.display())),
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

    let since_s = options.since_s.unwrap_or(imported_until_s.saturating_sub(OVERLAP_S));
    let jobs = history::import(source, &target, since_s, summary)?;
    let until = local(source.until_s * 1_000);
    summary.add("jobs", format!("{} new, {} known; they ended before {until}", jobs.new, jobs.read - jobs.new));
    source.text(Query::Queue)?.lines().for_each(|job| summary.leave_out("jobs that wait or run in Slurm", job));
    node_time::parts(&source.text(Query::Events)?, source.until_s)
        .try_for_each(|time| target.send(Import { node_time: Some(time), ..Import::default() }).map(drop))?;

    let count = usage::import(&source.text(Query::Usage)?, &target)?;
    summary.add("usage", format!("of {count} associations and QOS"));
    target.send(Import { next_job_id: source.next_job_id, ..Import::default() })?;
    summary.add("next job id", format!("{} or higher", source.next_job_id));
    if taken.refused > 0 {
        return Err(format!("{} changes of accounts, users and QOS were refused", taken.refused));
    }
    Ok(())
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
