//! Adds, changes and deletes licenses of servers.

use muster_dialect::errno;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::change_resources::How;
use muster_proto::durable::{ChangeResources, ResourceRow};

use super::draft::Draft;
use super::settings::name;
use crate::cluster::command_result::Refusal;

/// Licenses of servers. Each start of a job counts the free ones of all.
const RESOURCES_MAX: usize = 4_096;

impl Draft<'_> {
    pub(super) fn change_resources(&mut self, change: &ChangeResources) -> Result<(), Refusal> {
        if change.how() == How::Modify {
            self.require_operator()?;
        } else {
            self.require_administrator()?;
        }
        for license in &change.licenses {
            let license = license.to_lowercase();
            let known = self.accounting.resources.get(&license).map(|row| (**row).clone());
            match (change.how(), known) {
                (How::Add, None) => self.put_resource(self.new_resource(&license)?, change)?,
                (How::Add, Some(row)) if row.allowed.is_none() && change.allowed.is_some() => {
                    self.put_resource(row, &ChangeResources { allowed: change.allowed, ..ChangeResources::default() })?;
                }
                (How::Modify, Some(row)) => self.put_resource(row, change)?,
                (How::Delete, Some(_)) => _ = self.accounting.resources.remove(&license),
                (How::Withdraw, Some(row)) if row.allowed.is_some() => {
                    self.put_resource(ResourceRow { allowed: None, ..row }, &ChangeResources::default())?;
                }
                (How::Add | How::Withdraw, Some(_)) | (How::Modify | How::Delete | How::Withdraw, None) => continue,
            }
            self.note_name(Kind::Resource, &license)?;
        }
        Ok(())
    }

    fn new_resource(&self, license: &str) -> Result<ResourceRow, Refusal> {
        // A job must be able to name it in a list of licenses.
        let is_plain =
            |part: &str| !part.contains(['@', ':', ';', ',', '|', '=']) && !part.contains(char::is_whitespace);
        let Some((own, server)) = license.split_once('@').filter(|(own, server)| is_plain(own) && is_plain(server))
        else {
            let why = format!("'{}' is no name for a license and its server", license.escape_debug());
            return Err(Refusal::new(errno::ESLURM_BAD_NAME, why));
        };
        if self.accounting.resources.len() >= RESOURCES_MAX {
            let why = format!("there are {RESOURCES_MAX} resources, which is the limit");
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why));
        }
        let id = self.accounting.resources.values().map(|row| row.id).max().unwrap_or(0) + 1;
        Ok(ResourceRow {
            name: name(own)?,
            server: name(server)?,
            id,
            description: own.to_owned(),
            ..ResourceRow::default()
        })
    }

    fn put_resource(&mut self, row: ResourceRow, change: &ChangeResources) -> Result<(), Refusal> {
        let text = |new: &Option<String>, old: String| new.as_ref().map_or(Ok(old), |new| self.text(new));
        let row = ResourceRow {
            used_at_report: self.used_at_report(&row, change),
            description: text(&change.description, row.description)?,
            server_type: text(&change.server_type, row.server_type)?,
            count: change.count.unwrap_or(row.count),
            allowed: change.allowed.or(row.allowed),
            absolute: change.absolute.unwrap_or(row.absolute),
            last_consumed: change.last_consumed.unwrap_or(row.last_consumed),
            updated_ms: self.cluster.now_ms(),
            ..row
        };
        if row.allowed.is_some_and(|allowed| allowed > if row.absolute { row.count } else { 100 }) {
            return Err(errno::ESLURM_OVER_ALLOCATE.into());
        }
        self.accounting.put_resource(row);
        Ok(())
    }

    /// A report counts the cluster's jobs of that moment. A job that starts or ends later changes nothing of what others use.
    fn used_at_report(&self, row: &ResourceRow, change: &ChangeResources) -> Option<u64> {
        let has_numbers = change.last_consumed.or(change.count).or(change.allowed).is_some();
        if !has_numbers {
            return row.used_at_report;
        }
        let license = format!("{}@{}", row.name, row.server);
        Some(self.cluster.jobs.licenses_used().get(&license).copied().unwrap_or(0))
    }
}

/// What a transaction says of a row. Reports of its use are left out: a site sends one every minute.
pub(super) fn columns(row: &ResourceRow) -> String {
    let allowed = row.allowed.map(|allowed| format!(", allowed={allowed}")).unwrap_or_default();
    let ResourceRow { count, absolute, description, server_type, .. } = row;
    format!(
        "count={count}{allowed}, flags={}, description='{description}', manager='{server_type}'",
        u8::from(*absolute)
    )
}
