//! Requests of `strigger`.

use muster_dialect::conf::parameters::USER_TRIGGERS;
use muster_proto::durable::{SetTrigger, TriggerRow, command};
use muster_proto::wire::TriggerList;

use super::call::{ApiResult, Call};
use crate::request::Refusal;
use crate::views;

impl Call<'_> {
    /// An administrator's program will run as this controller's user, so only that user may name it.
    pub(super) async fn set_trigger(&self, request: SetTrigger) -> ApiResult {
        let is_own_user = self.caller.uid == self.controller.settings.own_uid;
        if !is_own_user && !self.may_set_user_trigger(&request) {
            return Err(Refusal::denied());
        }
        self.check_triggers_allowed()?;
        if is_own_user {
            self.require_admin_host()?;
        }
        let controllers = Some(self.member.controller_status());
        self.change(command::Body::SetTrigger(SetTrigger { controllers, ..request })).await
    }

    /// Only root can run a program as another user. A trigger must not tell what `PrivateData` hides.
    fn may_set_user_trigger(&self, request: &SetTrigger) -> bool {
        let is_hidden = match request.trigger.as_ref().map_or(0, |trigger| trigger.job_id) {
            0 => self.member.visibility(self.caller, "nodes").viewer().is_some(),
            job_id => views::is_hidden_job(self.member, self.caller, 0, job_id),
        };
        let is_allowed = self.controller.with_config(|config| config.has_word(&USER_TRIGGERS));
        is_allowed && self.controller.settings.own_uid == 0 && !self.caller.admin && !is_hidden
    }

    /// Triggers name jobs and nodes, so `PrivateData` for either hides those of other users.
    pub(super) fn triggers(&self) -> TriggerList {
        let sees_all = self.member.visibility(self.caller, "jobs,nodes").viewer().is_none();
        let is_visible = |row: &&TriggerRow| sees_all || row.user == self.caller.uid;
        let shown = |row: &TriggerRow| TriggerRow {
            id: row.id,
            trigger: row.trigger.clone(),
            user: row.user,
            ..TriggerRow::default()
        };
        TriggerList {
            triggers: self.member.local.read(|cluster| cluster.triggers.iter().filter(is_visible).map(shown).collect()),
        }
    }
}
