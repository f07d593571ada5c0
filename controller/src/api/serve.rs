//! Serves the request of an authenticated caller, within the limits for that caller. It knows no transport.

use std::time::Duration;

use muster_channel::Share;
use muster_proto::wire::{WaitJob, request, wait_job};
use tokio::time::Instant;

use super::ApiServer;
use super::call::ApiReply;
use super::route::route;
use crate::request::{Caller, Kind, Refusal, is_continuation};
use crate::services::add_one;
use crate::services::limits::BudgetCheck;

/// How long a request waits here for the result of an election: about as long as one takes.
const ELECTION: Duration = Duration::from_millis(600);

/// A request as a front end has decoded it.
pub(super) struct ApiRequest {
    pub(super) body: request::Body,
    pub(super) only_reads: bool,
    /// Its size when it arrived.
    pub(super) bytes: usize,
    pub(super) arrived: Instant,
}

impl ApiServer {
    pub(super) async fn serve(&self, mut caller: Caller, request: ApiRequest) -> Result<ApiReply, Refusal> {
        // A command that a limit of requests refuses is alive all the same.
        if let request::Body::WaitJob(wait) = &request.body
            && wait.until() == wait_job::Until::Keepalive
        {
            self.note_keepalive(&caller, wait);
        }
        let place = self.enter(&mut caller, &request).await?;
        let kind = Kind::of(&request.body);
        tracing::debug!(target: "flag::AuditRPCs", kind = kind.name(), caller.uid, peer.address = caller.address, "AuditRPCs");
        // Long polls have places of their own, so that they do not block other requests.
        let waits = matches!(kind, Kind::WaitJob | Kind::WaitStep);
        let _place = match waits {
            true => self.place(self.controller.limits.wait(caller.holder())).inspect(|_| drop(place))?,
            false => place,
        };
        let result = route(&self.controller, &caller, request.body).await;
        self.controller.counters.add(kind, caller.uid, request.arrived.elapsed());
        match result {
            Err(Refusal::Redirect(_)) => Err(self.redirect().await),
            Err(refusal) if request.only_reads && !caller.local && refusal.internal_cause().is_some() => {
                Err(self.redirect_from_damage().unwrap_or(refusal))
            }
            result => result,
        }
    }

    /// If this controller has met damaged rows, another one may be able to answer.
    fn redirect_from_damage(&self) -> Option<Refusal> {
        let Some(member) = self.controller.member() else { return Some(Refusal::any_controller()) };
        if !member.local.replica.has_met_wrong_checksum() {
            return None;
        }
        member.undamaged_peer().map(|row| Refusal::redirect_to(&row))
    }

    /// Only the owner of a job can have it watched. Otherwise one keepalive of a stranger would end it.
    fn note_keepalive(&self, caller: &Caller, wait: &WaitJob) {
        let Some(member) = self.controller.member() else { return };
        let owner = member.local.read(|cluster| cluster.jobs.get(wait.sluid).map(|job| job.spec().identity.uid));
        if member.leads() && owner == Some(caller.uid) {
            member.keepalives.add(wait.sluid, Duration::from_millis(wait.patience_ms.into()));
        }
    }

    /// Charges the request to its caller. Returns its place among the requests in progress.
    pub(super) async fn enter(&self, caller: &mut Caller, request: &ApiRequest) -> Result<Share, Refusal> {
        if !is_continuation(&request.body) {
            self.charge(caller.uid)?;
        }
        let place = self.place(self.controller.limits.enter(caller.holder(), request.only_reads, request.bytes))?;
        caller.name = self.name_for_private_data(caller, &request.body).await.unwrap_or_default();
        Ok(place)
    }

    /// Accounts know users by name. Without a name, the caller is neither an operator nor a coordinator.
    async fn name_for_private_data(&self, caller: &Caller, body: &request::Body) -> Option<String> {
        let config = self.controller.member().filter(|_| !caller.admin)?.config()?;
        let is_always_private = matches!(body, request::Body::MeasureJobs(_) | request::Body::ListIdleGpus(_));
        if !config.settings.accounting || (config.conf.private_data.is_empty() && !is_always_private) {
            return None;
        }
        Some(self.controller.auth.user_by_uid(caller, caller.uid).await.ok()??.name)
    }

    pub(super) fn place(&self, place: Option<Share>) -> Result<Share, Refusal> {
        place.ok_or_else(|| {
            add_one(&self.controller.counters.refused_busy);
            Refusal::busy("too many requests of yours, or of all users, are in progress at this controller")
        })
    }

    /// To the leader, once there is one.
    async fn redirect(&self) -> Refusal {
        let Some(member) = self.controller.member() else { return Refusal::any_controller() };
        member.until_led(ELECTION).await;
        member.leader().map_or_else(Refusal::any_controller, |row| Refusal::redirect_to(&row))
    }

    /// Charges the request to the caller's budget. Administrators have none.
    pub(crate) fn charge(&self, uid: u32) -> Result<(), Refusal> {
        if self.controller.auth.administrators.is_admin(uid) {
            return Ok(());
        }
        match self.controller.limits.spend(uid, Instant::now()) {
            BudgetCheck::Allowed => Ok(()),
            BudgetCheck::RetryAfter(pause) => {
                add_one(&self.controller.counters.refused_budget);
                Err(Refusal::over_budget(pause))
            }
        }
    }
}
