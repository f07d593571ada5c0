//! Reservations: names of users become uids, and `Skip` gets the time of the next occurrence.

use muster_dialect::errno;
use muster_proto::durable::{DeleteReservation, PutReservation, command, name_list_change::How};

use super::call::{ApiResult, Call};
use crate::request::Refusal;
use crate::services::next_start_ms;
use crate::services::users::groups_among;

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
        request.skip_to_ms = 0;
        if request.skip {
            let now_ms = self.member.now_ms();
            let row = self.member.local.read(|cluster| cluster.reservations.row(&request.name).cloned());
            request.skip_to_ms = row.map_or(0, |row| next_start_ms(&row, now_ms));
        }
        self.change(command::Body::PutReservation(request)).await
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
