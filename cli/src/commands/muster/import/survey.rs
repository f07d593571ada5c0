//! Reads what an import would take over beside the history, and finds what it would lose. Nothing is changed here.

use muster_dialect::conf::AccountingStorage;

use super::losses::Losses;
use super::query::{Query, with_field};
use super::shown::Listings;
use super::source::Source;
use super::summary::Summary;
use super::target::Target;
use super::{reservations, restrictions};
use crate::commands::sacctmgr::{OldAccounts, rehearse_take_over};
use crate::connect::{Site, block_on};
use crate::request::new_config::{in_force, parse_version};

/// See the module.
pub(super) struct Survey {
    /// Up to when earlier imports have read the history, seconds since the epoch.
    pub(super) imported_until_s: u64,
    /// `None`: the old site has no slurmdbd.
    pub(super) accounts: Option<OldAccounts>,
    /// The number of changes of accounts that the cluster is going to refuse. They are among the losses.
    pub(super) refused_changes: usize,
    pub(super) nodes: Listings,
    pub(super) partitions: Listings,
    pub(super) licenses: Listings,
    pub(super) reservations: Listings,
    pub(super) losses: Losses,
}

impl Survey {
    pub(super) fn make(site: &Site, source: &Source, target: &Target, summary: &mut Summary) -> Result<Self, String> {
        let imported_until_s = target.imported_until_s()?;
        let version = block_on(in_force(target.reach)).map_err(|refusal| refusal.text)?;
        let config = parse_version(&version).config.ok_or("this program cannot read the cluster's configuration")?;
        let mut losses = Losses::default();
        restrictions::of_controller(source, &config, &mut losses);
        let (mut accounts, mut refused_changes) = (None, 0);
        if source.has_database {
            if config.accounting_storage != AccountingStorage::Slurmdbd {
                let why = "this cluster keeps no accounts: set AccountingStorageType=accounting_storage/slurmdbd";
                return Err(why.to_owned());
            }
            restrictions::of_database(&config, &mut losses)?;
            let old = old_accounts(source, summary)?;
            let rehearsed = rehearse_take_over(site, &old, &version.files.unwrap_or_default())?;
            for (name, place) in rehearsed.lost {
                losses.add(&name, place);
            }
            accounts = Some(old);
            refused_changes = rehearsed.refused;
        }
        let nodes = Listings::read(Query::Nodes, source, target, summary)?;
        let partitions = Listings::read(Query::Partitions, source, target, summary)?;
        let licenses = Listings::read(Query::Licenses, source, target, summary)?;
        let reservations = Listings::read(Query::Reservations, source, target, summary)?;
        restrictions::of_partitions(&partitions, &mut losses);
        reservations::name_losses(&reservations, &nodes, &mut losses);
        Ok(Self { imported_until_s, accounts, refused_changes, nodes, partitions, licenses, reservations, losses })
    }
}

fn old_accounts(source: &Source, summary: &mut Summary) -> Result<OldAccounts, String> {
    let table = |query: Query| source.text(query).and_then(|text| query.trusted_rows(&text));
    let run_minutes = Query::RunMinutes.rows(&source.required_text(Query::RunMinutes, summary)?);
    let associations = with_field(table(Query::Associations)?, &table(Query::Comments)?, "Comment");
    Ok(OldAccounts {
        qos: table(Query::Qos)?,
        associations: with_field(associations, &run_minutes, "MaxTRESRunMins"),
        accounts: table(Query::Accounts)?,
        organizations: table(Query::Organizations)?,
        users: table(Query::Users)?,
        wckeys: table(Query::Wckeys)?,
    })
}
