//! What a job may take beside reservations: of the cores and devices of a node, and of licenses.

use muster_proto::durable::ReservationFlag;

use crate::policy::reservation::{Reservation, Reservations};
use crate::resources::licenses::{FreeLicenses, Licenses};
use crate::resources::{GresKind, NodeFree};

/// Between a plan and its commit some time passes, ms. By so much a job may reach into a reservation.
pub(super) const COMMIT_DELAY_MS: u64 = 30_000;

/// The time that a job may spend on its nodes.
#[derive(Clone, Copy, Debug)]
pub struct Stay<'a> {
    /// The one that it uses.
    pub reservation: Option<&'a Reservation>,
    /// Its start.
    pub now_ms: u64,
    /// Its end at the latest.
    until_ms: u64,
    /// Whether a reservation with `OVERLAP` keeps it out of the nodes of its own one.
    yields_to_overlap: bool,
}

impl<'a> Stay<'a> {
    /// A job that starts now.
    pub fn new(reservation: Option<&'a Reservation>, now_ms: u64, time_limit_s: u32) -> Self {
        let limit_ms = now_ms.saturating_add(u64::from(time_limit_s) * 1_000);
        let confining = reservation.filter(|it| it.confines());
        let until_ms = confining.map_or(limit_ms, |it| it.window(now_ms).end.min(limit_ms));
        let until_ms = until_ms.saturating_sub(COMMIT_DELAY_MS).max(now_ms + 1);
        Self { reservation, now_ms, until_ms, yields_to_overlap: true }
    }

    /// Leaves out the rule of `OVERLAP`, as apply does before `Feature::OutdatedPlans`.
    pub(crate) fn ignoring_overlap(self) -> Self {
        Self { yields_to_overlap: false, ..self }
    }

    /// `own`: the job's reservation, if that has the node too.
    fn yields_to(&self, other: &Reservation, own: Option<&Reservation>) -> bool {
        let counts = self.yields_to_overlap || own.is_none() || other.has(ReservationFlag::Maint);
        counts && other.keeps_out(own) && self.meets(other)
    }

    /// Whether the other reservation takes this node, or a part of it, before the job would end.
    pub(super) fn loses_node_to(&self, other: &Reservation, node: u32) -> bool {
        let own = self.reservation.filter(|own| own.cores_on(node).is_some());
        other.cores_on(node).is_some() && self.yields_to(other, own)
    }

    /// Whether the job would still run when the other reservation holds.
    pub fn meets(&self, other: &Reservation) -> bool {
        let window = other.window(self.now_ms);
        window.start < self.until_ms && self.now_ms < window.end
    }
}

/// How many of the `free` cores of a node a job may take. `used`: cores that jobs of a reservation have there.
pub fn open_cores(all: &Reservations, node: u32, free: u32, stay: &Stay, used: impl Fn(&Reservation) -> u32) -> u32 {
    open_part(all, node, free, stay, |it| Some((it.cores_on(node)?, used(it))))
}

/// The same for each kind of devices of which a reservation has some on the node.
pub fn open_devices(
    all: &Reservations,
    node: u32,
    free: &NodeFree,
    stay: &Stay,
    used: impl Fn(&Reservation, &GresKind) -> u32,
) -> Vec<(GresKind, u32)> {
    let open = |(kind, _): (GresKind, u32)| {
        let free = free.gres.get(&kind).map_or(0, |pool| u32::try_from(pool.count).unwrap_or(u32::MAX));
        let open = open_part(all, node, free, stay, |it| Some((it.count_on(node, &kind)?, used(it, &kind))));
        (kind, open)
    };
    all.iter().flat_map(|it| it.devices_on(node)).map(open).collect()
}

/// `part`: how many a reservation has on the node, and how many of them its jobs have.
fn open_part(
    all: &Reservations,
    node: u32,
    free: u32,
    stay: &Stay,
    part: impl Fn(&Reservation) -> Option<(u32, u32)>,
) -> u32 {
    let own = stay.reservation.filter(|own| own.cores_on(node).is_some());
    let confining = stay.reservation.filter(|own| own.confines());
    if confining.is_some_and(|it| own.is_none() || !it.is_active(stay.now_ms)) {
        return 0;
    }
    let (mut open, mut most) = (free, u32::MAX);
    for other in all.iter() {
        let Some((reserved, used)) = part(other) else { continue };
        let left = if reserved == u32::MAX { reserved } else { reserved.saturating_sub(used) };
        if confining.is_some_and(|own| own.row.id == other.row.id) {
            most = left;
        } else if stay.yields_to(other, own) {
            open = open.saturating_sub(left);
        }
    }
    open.min(most)
}

/// The `free` licenses that a job may take. `used`: what jobs of a reservation have.
pub fn open_licenses(
    all: &Reservations,
    mut free: FreeLicenses,
    stay: &Stay,
    used: impl Fn(&Reservation) -> Licenses,
) -> FreeLicenses {
    let is_own = |other: &Reservation| stay.reservation.is_some_and(|own| own.row.id == other.row.id);
    for other in all.iter().filter(|other| !other.licenses.is_empty() && !is_own(other) && stay.meets(other)) {
        free.take(&unused(other, &used(other)));
    }
    free
}

/// The reserved licenses that no job of the reservation has.
pub fn unused(reservation: &Reservation, used: &Licenses) -> Licenses {
    let left = |(name, count): (&String, &u64)| {
        let used = used.get(name).copied().unwrap_or(0);
        (name.clone(), count.saturating_sub(used))
    };
    reservation.licenses.iter().map(left).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use muster_proto::durable::{ReservationRow, ReservedNode};

    use super::*;
    use crate::policy::reservation::tests::reservation;
    use crate::resources::licenses::parse;

    fn all(list: &[&Reservation]) -> Reservations {
        Reservations(list.iter().map(|it| (it.row.name.clone(), Arc::new((*it).clone()))).collect())
    }

    #[test]
    fn others_get_what_is_left_and_only_until_the_reservation_begins() {
        let (whole, part) = (reservation(1, 0, &[]), reservation(2, 3, &[]));
        let open = |list: &Reservations, own: Option<&Reservation>, now_ms, limit_s, used| {
            open_cores(list, 1, 8 - used, &Stay::new(own, now_ms, limit_s), |_| used)
        };
        let (one, two) = (all(&[&whole]), all(&[&part]));
        assert_eq!((open(&one, None, 10_000, 90, 0), open(&one, None, 10_000, 150, 0)), (8, 0));
        assert_eq!((open(&one, Some(&whole), 10_000, 9, 0), open(&one, Some(&whole), 100_000, 999, 0)), (0, 8));
        assert_eq!((open(&one, None, 199_999, 60, 0), open(&one, None, 200_000, 60, 0)), (0, 8));
        assert_eq!((open(&two, None, 100_000, 60, 0), open(&two, Some(&part), 100_000, 60, 0)), (5, 3));
        assert_eq!((open(&two, None, 100_000, 60, 2), open(&two, Some(&part), 100_000, 60, 2)), (5, 1));
        assert_eq!(open_cores(&one, 2, 8, &Stay::new(Some(&whole), 100_000, 60), |_| 0), 0, "another node");
    }

    #[test]
    fn maintenance_and_overlap_keep_out_the_jobs_of_other_reservations() {
        let (first, overlap) = (reservation(1, 0, &[]), reservation(2, 0, &[ReservationFlag::Overlap]));
        let maintenance = reservation(3, 0, &[ReservationFlag::Maint]);
        let open = |list: &[&Reservation], own| open_cores(&all(list), 1, 8, &Stay::new(Some(own), 100_000, 60), |_| 0);
        assert_eq!(open(&[&first, &overlap], &first), 0);
        assert_eq!(open(&[&first, &overlap], &overlap), 8);
        assert_eq!(open(&[&overlap, &maintenance], &overlap), 0);
        let in_apply = Stay::new(Some(&first), 100_000, 60).ignoring_overlap();
        assert_eq!(open_cores(&all(&[&first, &overlap]), 1, 8, &in_apply, |_| 0), 8);
        assert_eq!(open(&[&first, &maintenance], &first), 0);
        assert_eq!(open(&[&first, &maintenance], &maintenance), 8);
    }

    #[test]
    fn a_flexible_reservation_lifts_time_and_place_for_its_own_jobs() {
        let (flex, other) = (reservation(1, 0, &[ReservationFlag::Flex]), reservation(2, 0, &[]));
        let open = |node, now_ms| open_cores(&all(&[&flex]), node, 8, &Stay::new(Some(&flex), now_ms, 900), |_| 0);
        assert_eq!((open(1, 10_000), open(2, 10_000)), (8, 8));
        let elsewhere =
            Reservation::new(ReservationRow { nodes: vec![ReservedNode { node: 2, cores: 0 }], ..other.row });
        let list = all(&[&flex, &elsewhere]);
        assert_eq!(open_cores(&list, 2, 8, &Stay::new(Some(&flex), 100_000, 900), |_| 0), 0);
    }

    #[test]
    fn reserved_licenses_are_kept_from_others() {
        let mut one = reservation(1, 0, &[ReservationFlag::AnyNodes]);
        one.licenses = parse("matlab:3").unwrap();
        let list = all(&[&one]);
        let open = |own, now_ms| {
            let free = FreeLicenses(parse("matlab:4").unwrap());
            open_licenses(&list, free, &Stay::new(own, now_ms, 60), |_| parse("matlab:1").unwrap()).0["matlab"]
        };
        assert_eq!((open(None, 100_000), open(Some(&one), 100_000), open(None, 300_000)), (2, 4, 4));
    }
}
