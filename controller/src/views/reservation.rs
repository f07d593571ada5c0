//! Reservations and licenses, as `scontrol show` and `sinfo -T` need them.

use std::sync::Arc;

use futures::future::try_join_all;
use muster_dialect::hostlist;
use muster_model::accounting::Accounting;
use muster_model::cluster::Cluster;
use muster_model::inventory::Inventory;
use muster_model::policy::reservation::{Reservation, Reservations};
use muster_model::policy::reserved::unused;
use muster_model::resources::licenses::Licenses;
use muster_model::resources::{JobClass, Tres};
use muster_proto::durable::{ReservationFlag, ReservationRow};
use muster_proto::wire::{LicenseInfo, LicenseList, ReservationInfo, ReservationList};

use super::derived_fields::narrow;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal, Viewer, Visibility};
use crate::services::users::groups_among;

/// In the order of their creation. `PrivateData=reservations` leaves those that the caller can use.
pub(crate) async fn reservations(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
) -> Result<ReservationList, Refusal> {
    let now_ms = member.now_ms();
    let (all, inventory, accounting) = member
        .local
        .read(|cluster| (cluster.reservations.in_force().clone(), cluster.inventory(), cluster.accounting.clone()));
    let classes = match member.visibility(caller, "reservations") {
        Visibility::All => None,
        Visibility::Own(viewer) => {
            Some(possible_jobs(groups_of(controller, &all, viewer.uid).await?, &accounting, &viewer))
        }
    };
    let is_shown = |it: &&Arc<Reservation>| {
        classes.as_ref().is_none_or(|own| own.iter().any(|class| it.is_for(class, &accounting)))
    };
    let mut reservations: Vec<_> = all.iter().filter(is_shown).map(|it| info(it, &inventory, now_ms)).collect();
    reservations.sort_by_key(|it| it.row.as_ref().map_or(0, |row| row.id));
    Ok(ReservationList { reservations, now_ms })
}

/// The groups of a user, as far as reservations name them.
async fn groups_of(controller: &ControllerContext, all: &Reservations, uid: u32) -> Result<Vec<String>, Refusal> {
    let each = all.iter().map(|it| groups_among(&*controller.users, uid, &it.row.groups));
    Ok(try_join_all(each).await?.concat())
}

/// A job of the user in each of the user's accounts, or one without an account.
fn possible_jobs(groups: Vec<String>, accounting: &Accounting, viewer: &Viewer) -> Vec<JobClass> {
    let class = |account| JobClass { user: viewer.uid, groups: groups.clone(), account, ..JobClass::default() };
    let own = accounting.associations.values().filter(|it| !it.row.user.is_empty() && it.row.user == viewer.name);
    let classes: Vec<JobClass> = own.map(|it| class(it.row.account.clone())).collect();
    if classes.is_empty() { vec![class(String::new())] } else { classes }
}

pub(crate) fn info(reservation: &Reservation, inventory: &Inventory, now_ms: u64) -> ReservationInfo {
    let window = reservation.window(now_ms);
    let parts = reservation.row.nodes.iter().filter_map(|part| Some((inventory.position_of(part.node)?, part.cores)));
    let parts: Vec<(u32, u32)> = parts.collect();
    let (mut cores, mut cpus) = (0, 0);
    for (position, part) in &parts {
        let total = &inventory.node_type(*position).total;
        let reserved = if *part == 0 { total.cores } else { *part };
        cores += reserved;
        cpus += reserved * total.cpus_per_core();
    }
    let mut tres = Tres { cpus: cpus.into(), ..Tres::default() };
    for (kind, count) in reservation.row.nodes.iter().flat_map(|part| reservation.devices_on(part.node)) {
        *tres.gres.entry(kind).or_default() += u64::from(count);
    }
    let names: Vec<&str> = parts.iter().map(|(position, _)| inventory.node(*position).name.as_str()).collect();
    let row = ReservationRow {
        nodes: Vec::new(),
        devices: Vec::new(),
        start_ms: window.start,
        end_ms: window.end,
        ..reservation.row.clone()
    };
    ReservationInfo {
        row: Some(row),
        node_count: narrow(parts.len() as u64),
        nodes: hostlist::fold_sorted(&names),
        core_count: cores,
        tres: tres.list(&inventory.tracked_tres).to_string(),
        active: reservation.is_active(now_ms),
    }
}

/// An active reservation that has the node, and whether one of them is for maintenance.
pub(super) fn on_node(all: &[Arc<Reservation>], node: u32) -> (String, bool) {
    let here = || all.iter().filter(|reservation| reservation.cores_on(node).is_some());
    let name = here().next().map_or_else(String::new, |reservation| reservation.row.name.clone());
    (name, here().any(|reservation| reservation.has(ReservationFlag::Maint)))
}

/// Active reservations.
pub(super) fn active(cluster: &Cluster, now_ms: u64) -> Vec<Arc<Reservation>> {
    cluster.reservations.in_force().iter().filter(|reservation| reservation.is_active(now_ms)).cloned().collect()
}

/// All licenses, by name.
pub(crate) fn licenses(member: &ReplicaContext) -> LicenseList {
    let now_ms = member.now_ms();
    member.local.read(|cluster| {
        let (inventory, used, active) = (cluster.inventory(), cluster.jobs.licenses_used(), active(cluster, now_ms));
        let of = |licenses: &Licenses, name: &str| licenses.get(name).copied().unwrap_or(0);
        let deficits = cluster.accounting.license_deficits(used);
        let info = |(name, total): (&String, &u64)| LicenseInfo {
            name: name.clone(),
            total: *total,
            used: of(used, name),
            remote: cluster
                .accounting
                .resources
                .get(name)
                .filter(|row| row.allowed.is_some())
                .map(|row| (**row).clone()),
            deficit: of(&deficits, name),
            reserved: active.iter().map(|it| of(&unused(it, &Licenses::new()), name)).sum(),
        };
        LicenseList { licenses: inventory.licenses.iter().map(info).collect() }
    })
}
