//! Reservations: names of users become uids, and `Skip` gets the time of the next occurrence.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_dialect::{errno, hostlist};
use muster_model::cluster::Cluster;
use muster_proto::durable::{
    DeleteReservation, NameListChange, PutReservation, ReservationFlag, command, name_list_change::How,
};

use super::call::{ApiResult, Call};
use crate::request::Refusal;
use crate::services::next_start_ms;
use crate::services::users::groups_among;

/// Only reports need the members of a reservation's groups, so its operator waits no longer for them.
const MEMBERS_WAIT_MAX: Duration = Duration::from_secs(2);
/// The members are stored with the reservation. Apply would not charge more of them.
const MEMBERS_MAX: usize = 1_000;

impl Call<'_> {
    pub(super) async fn put_reservation(&self, mut request: PutReservation) -> ApiResult {
        self.require_current_leader().await?;
        // Before the name service is asked, possibly many times.
        let origin = self.caller.origin(&self.caller_name().await);
        if !self.member.local.read(|cluster| cluster.may_reserve(&origin)) {
            // An operator is known by name, so without the name service the answer is not "no".
            self.controller.users.by_uid(self.caller.uid).await?;
            return Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING));
        }
        if let Some(users) = &mut request.users {
            users.uids.clear();
            for name in &users.names {
                let user = self.controller.users.by_name(name).await?;
                users.uids.push(user.ok_or_else(|| Refusal::slurm(errno::ESLURM_USER_ID_MISSING))?.uid);
            }
        }
        for name in request.groups.iter().filter(|it| it.how() != How::Remove).flat_map(|it| &it.names) {
            if !self.controller.users.has_group(name).await? {
                return Err(Refusal::slurm(errno::ESLURM_GROUP_ID_MISSING));
            }
        }
        request.members.clear();
        if let Some(change) = &request.groups {
            let members = tokio::time::timeout(MEMBERS_WAIT_MAX, self.reservation_members(&request.name, change)).await;
            match members {
                Ok(Some(members)) => request.members = members,
                Ok(None) | Err(_) => tracing::warn!(
                    "reservation {:?}: cannot list the members of its groups, so sreport charges them no idle time",
                    request.name
                ),
            }
        }
        if let Some(changes) = request.nodes.as_deref().filter(|list| list.starts_with(['+', '-'])) {
            let changed = self.changed_nodes(&request.name, changes);
            request.nodes = Some(changed.ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_NODE_NAME))?);
        }
        self.drop_zero_counts(&mut request)?;
        request.skip_to_ms = 0;
        if request.skip {
            let now_ms = self.member.now_ms();
            let row = self.member.local.read(|cluster| cluster.reservations.row(&request.name).cloned());
            request.skip_to_ms = row.map_or(0, |row| next_start_ms(&row, now_ms));
        }
        self.change(command::Body::PutReservation(request)).await
    }

    /// A count of zero is no count. Only a reservation with `ANY_NODES` can do without nodes.
    fn drop_zero_counts(&self, request: &mut PutReservation) -> Result<(), Refusal> {
        let has_node_count = !request.node_counts.is_empty();
        for counts in [&mut request.node_counts, &mut request.core_counts] {
            if counts.iter().all(|count| *count == 0) {
                counts.clear();
            }
        }
        let has_nodes = request.nodes.is_some() || request.devices.is_some();
        let has_counts = !request.node_counts.is_empty() || !request.core_counts.is_empty();
        // As in Slurm, a new reservation of a partition alone gets all of its nodes.
        if !has_node_count || has_nodes || has_counts || (request.create && request.licenses.is_none()) {
            return Ok(());
        }
        let any_nodes = i32::from(ReservationFlag::AnyNodes);
        let has_flag = |cluster: &Cluster| {
            cluster.reservations.row(&request.name).is_some_and(|row| row.flags.contains(&any_nodes))
        };
        if request.add_flags.contains(&any_nodes) || self.member.local.read(has_flag) {
            return Ok(());
        }
        Err(Refusal::slurm(errno::ESLURM_RESERVATION_INVALID))
    }

    /// The nodes of a reservation after changes such as `+n1,-n[2-4]`. `None`: a name is wrong, or no node would be left.
    fn changed_nodes(&self, reservation: &str, changes: &str) -> Option<String> {
        self.member.local.read(|cluster| {
            let reserved = cluster.reservations.row(reservation).into_iter().flat_map(|row| &row.nodes);
            let mut names: BTreeSet<&str> =
                reserved.filter_map(|it| Some(cluster.nodes.get(it.node)?.name())).collect();
            for change in changes.replace(",+", " +").replace(",-", " -").split(' ') {
                let (sign, list) = change.split_at_checked(1)?;
                for name in hostlist::parse(list).ok()? {
                    let name = cluster.nodes.by_name(&name)?.name();
                    _ = if sign == "+" { names.insert(name) } else { names.remove(name) };
                }
            }
            Some(hostlist::fold_sorted(&Vec::from_iter(names))).filter(|list| !list.is_empty())
        })
    }

    /// The users with an account that are in the reservation's groups after this change. `None`: unknown, or too many.
    async fn reservation_members(&self, reservation: &str, change: &NameListChange) -> Option<Vec<String>> {
        let row = self.member.local.read(|cluster| cluster.reservations.row(reservation).cloned());
        let mut groups = row.map(|row| row.groups).unwrap_or_default();
        match change.how() {
            How::Set => groups.clone_from(&change.names),
            How::Add => groups.extend_from_slice(&change.names),
            How::Remove => groups.retain(|name| !change.names.contains(name)),
        }
        let names: Vec<String> = self.member.local.read(|cluster| cluster.accounting.users.keys().cloned().collect());
        let mut members = Vec::new();
        for name in names {
            let Some(user) = self.controller.users.by_name(&name).await.ok()? else { continue };
            let own = groups_among(&*self.controller.users, user.uid, &groups).await.ok()?;
            if own.iter().any(|group| groups.contains(group)) {
                members.push(name);
            }
        }
        (members.len() <= MEMBERS_MAX).then_some(members)
    }

    pub(super) async fn delete_reservation(&self, mut request: DeleteReservation) -> ApiResult {
        self.require_current_leader().await?;
        let row = self.member.local.read(|cluster| cluster.reservations.row(&request.name).cloned());
        let origin = self.caller.origin(&self.caller_name().await);
        // An operator needs no groups.
        let row = row.filter(|_| !self.member.local.read(|cluster| cluster.may_reserve(&origin)));
        let wanted = row.map(|row| row.groups).unwrap_or_default();
        request.groups = groups_among(&*self.controller.users, self.caller.uid, &wanted).await?;
        self.change(command::Body::DeleteReservation(request)).await
    }
}
