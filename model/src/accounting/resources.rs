//! Licenses of servers: how many of them this cluster may use.

use std::sync::Arc;

use muster_proto::durable::ResourceRow;

use super::Accounting;
use crate::resources::licenses::Licenses;

impl Accounting {
    /// Adds or replaces a license of a server.
    pub(crate) fn put_resource(&mut self, row: ResourceRow) {
        self.resources.insert(format!("{}@{}", row.name, row.server), row);
    }

    /// The cluster's part of each.
    pub fn server_licenses(&self) -> Licenses {
        self.resources.iter().filter_map(|(name, row)| Some((name.clone(), share(row)?))).collect()
    }

    /// How much of the cluster's part others use, by the last report. `used`: what the cluster's jobs have. It
    /// counts for a stored report that lacks `used_at_report`.
    pub fn license_deficits(&self, used: &Licenses) -> Licenses {
        let deficit = |(name, row): (&String, &Arc<ResourceRow>)| {
            let own = row.used_at_report.or_else(|| used.get(name).copied()).unwrap_or(0);
            let of_others = u64::from(row.last_consumed).saturating_sub(own);
            let for_others = u64::from(row.count).saturating_sub(share(row)?);
            Some((name.clone(), of_others.saturating_sub(for_others)))
        };
        self.resources.iter().filter_map(deficit).collect()
    }
}

fn share(row: &ResourceRow) -> Option<u64> {
    let allowed = u64::from(row.allowed?);
    Some(if row.absolute { allowed } else { u64::from(row.count) * allowed / 100 })
}
