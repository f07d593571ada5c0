//! The audit of requests that do not become a command of their own, and `muster audit`.

use std::sync::atomic::Ordering;
use std::time::Duration;

use muster_model::cluster::audit::Description;
use muster_proto::durable::{Command, command};
use muster_proto::wire::{ListAudit, reply, request};
use tokio::task::JoinSet;

use super::call::{ApiReply, ApiResult, Call};
use crate::request::{Refusal, Visibility};
use crate::views;

/// Longest wait for the commit of an entry of the audit. The answer to the request does not depend on it.
const RECORD_WAIT_MAX: Duration = Duration::from_secs(2);

/// A change that the leader may refuse before it proposes a command.
pub(super) struct Checked {
    description: Description,
    /// Its command, if it has one, is the leader's, and so does not name the caller.
    is_anonymous: bool,
}

impl Checked {
    /// `None`: a read, or a change that only apply refuses.
    pub(super) fn of(body: &request::Body) -> Option<Self> {
        use request::Body;
        let of = Description::of;
        let description = match body {
            Body::Submit(it) if !it.test_only => of("submit"),
            Body::UpdateJob(it) => of("update-job").optional("job", it.target.as_ref().map(|it| it.job_id)),
            Body::CancelJobs(_) => of("cancel"),
            Body::TestFilter(_) => of("test-filter").without_reason(),
            Body::MakeStep(_) => of("create-step"),
            Body::PutCrontab(it) => of("crontab").field("uid", it.user),
            Body::SetTrigger(_) => of("set-trigger").without_reason(),
            Body::PutReservation(it) if it.create => of("create-reservation").field("name", &it.name),
            Body::PutReservation(it) => of("update-reservation").field("name", &it.name),
            Body::DeleteReservation(it) => of("delete-reservation").field("name", &it.name),
            Body::Reconfigure(_) => of("reconfigure").without_reason(),
            Body::Import(it) if !it.dry_run => of("import"),
            Body::PurgeHistory(_) => of("purge"),
            Body::LoadArchive(_) => of("load-archive"),
            Body::TransferLeader(it) => transfer(&it.to),
            Body::ChangeReplica(it) => {
                of(&format!("{}-replica", it.change().as_str_name().to_lowercase())).field("name", &it.name)
            }
            Body::FinishUpgrade(_) => of("finish-upgrade"),
            Body::CorrectTime(_) => of("correct-time"),
            Body::Shutdown(it) if !it.now => of("shutdown"),
            Body::RevokeHost(it) => of("revoke-host").field("name", &it.name),
            Body::AdvanceAuthority(it) => of("replace-ca").field("stage", it.stage().word()),
            Body::CreateJoinToken(_) => of("create-token"),
            Body::Enroll(it) if !it.secret.is_empty() => of("join").field("name", &it.name),
            Body::Stats(it) if it.reset => of("reset-statistics"),
            _ => return None,
        };
        Some(Self {
            description,
            is_anonymous: matches!(
                body,
                Body::FinishUpgrade(_)
                    | Body::CorrectTime(_)
                    | Body::Shutdown(_)
                    | Body::Stats(_)
                    | Body::TestFilter(_)
            ),
        })
    }
}

pub(super) fn transfer(to: &str) -> Description {
    Description::of("transfer-leadership").field("to", to)
}

impl Call<'_> {
    /// Records the outcome of `request`, unless apply has done it.
    pub(super) async fn audit(&self, request: Checked, result: Result<ApiReply, Refusal>) -> Result<ApiReply, Refusal> {
        match &result {
            _ if self.proposed.load(Ordering::Relaxed) => {}
            // Only the leader can record it, and it will refuse the request too.
            Err(Refusal::Failed(_)) if self.controller.other_leader().is_some() => return Err(self.redirect()),
            Err(Refusal::Failed(it)) if !it.retry => self.record(request.description, it.error, &it.message).await,
            Ok(_) if request.is_anonymous => self.record(request.description, 0, "").await,
            _ => {}
        }
        result
    }

    /// Adds an entry in the caller's name. `error` is Slurm's number, or 0.
    pub(super) async fn record(&self, description: Description, error: u32, message: &str) {
        // Users must not fill the rest of a full disk with refusals.
        if self.require_leader().is_err() || !(self.caller.admin || self.member.local.replica.too_full().is_empty()) {
            return;
        }
        let origin = Some(self.caller.origin(&self.caller_name().await));
        let body = Some(command::Body::RecordAudit(description.record(error, message)));
        let proposal = self.member.proposer.propose(Command { origin, request: None, body }, None);
        let _ = tokio::time::timeout(RECORD_WAIT_MAX, proposal).await;
    }

    /// Operators and administrators see all entries, other users their own. It costs as much as a listing.
    pub(super) async fn list_audit(&self, request: ListAudit) -> ApiResult {
        let name = if self.caller.admin { String::new() } else { self.caller_name().await };
        let accounting = self.member.local.read(|cluster| cluster.accounting.clone());
        let only = (!Visibility::sees_all(self.caller, &name, &accounting)).then_some(self.caller.uid);
        let _place = self.controller.listings.place(self.caller.holder()).await?;
        let (local, mut search) = (self.member.local.clone(), JoinSet::new());
        let runtime = self.controller.settings.listing_handle();
        search.spawn_on(async move { views::audit(&local, only, &request).await }, &runtime);
        let list = search.join_next().await.and_then(Result::ok).ok_or_else(Refusal::any_controller)??;
        Ok(reply::Body::Audit(list))
    }
}
