//! Requests of `strigger`.

use muster_proto::durable::{SetTrigger, TriggerRow, command};
use muster_proto::wire::TriggerList;

use super::call::{ApiResult, Call};
use crate::request::Refusal;

impl Call<'_> {
    /// The program will run as this controller's user, so only that user may name it.
    pub(super) async fn set_trigger(&self, request: SetTrigger) -> ApiResult {
        if self.caller.uid != self.controller.settings.own_uid {
            return Err(Refusal::denied());
        }
        self.check_triggers_allowed()?;
        // The controllers run its program.
        self.require_admin_host()?;
        let controllers = Some(self.member.controller_status());
        self.change(command::Body::SetTrigger(SetTrigger { controllers, ..request })).await
    }

    /// Triggers name jobs and nodes, so `PrivateData` for either hides them.
    pub(super) fn triggers(&self) -> TriggerList {
        if self.member.visibility(self.caller, "jobs,nodes").viewer().is_some() {
            return TriggerList::default();
        }
        let shown = |row: &TriggerRow| TriggerRow {
            id: row.id,
            trigger: row.trigger.clone(),
            user: row.user,
            ..TriggerRow::default()
        };
        TriggerList { triggers: self.member.local.read(|cluster| cluster.triggers.iter().map(shown).collect()) }
    }
}
