//! Changes: the leader proposes a command, and its outcome is the answer.

use std::sync::atomic::Ordering;

use futures::future::BoxFuture;
use muster_dialect::errno;
use muster_model::cluster::Outcome;
use muster_proto::durable::{Answer, Command, command};

use super::call::{ApiResult, Call, done, unless_cut_off};
use super::disk_space::Purpose;
use crate::request::Refusal;

impl Call<'_> {
    /// A change whose command is complete. It is boxed, because an unoptimised caller has room on its stack for each of its calls.
    pub(super) fn change(&self, body: command::Body) -> BoxFuture<'_, ApiResult> {
        Box::pin(async move {
            let answer = self.propose(body).await?;
            Ok(done(answer.message, answer.count, answer.version))
        })
    }

    /// Proposes `body` as this request. A repeated request is applied once.
    pub(super) async fn propose(&self, body: command::Body) -> Result<Answer, Refusal> {
        self.require_leader()?;
        super::empty_conditions::check(&body)?;
        self.check_disk_space(&body, Purpose::of(&body)).await?;
        let user_name = self.name_for_rights(&body).await?;
        self.proposed.store(true, Ordering::Relaxed);
        self.send(self.caller.command(&user_name, body)).await
    }

    /// Proposes a command that prepares the one that answers.
    pub(super) async fn propose_preparing(&self, body: command::Body, purpose: Purpose) -> Result<Answer, Refusal> {
        self.check_disk_space(&body, purpose).await?;
        self.send(self.caller.preparing_command(body)).await
    }

    pub(super) async fn send(&self, command: Command) -> Result<Answer, Refusal> {
        let proposal = Box::pin(self.member.proposer.propose(command, Some(self.caller.valid_until)));
        let outcome = unless_cut_off(self.member, proposal).await;
        let outcome = outcome.ok_or_else(|| Refusal::OutcomeUnknown("this controller has lost its quorum".into()))?;
        let outcome = outcome.map_err(|why| match Refusal::from(why) {
            Refusal::Redirect(_) => self.redirect(),
            other => other,
        })?;
        answer_of(outcome)
    }

    /// Apply knows operators and coordinators by name. If the name service fails, a request that may need these rights waits.
    async fn name_for_rights(&self, body: &command::Body) -> Result<String, Refusal> {
        use command::Body::{ChangeAccounting, CreateNodes, DeleteNodes, PutReservation, UpdateNode, UpdatePartition};
        let needs_rights = matches!(
            body,
            ChangeAccounting(_)
                | CreateNodes(_)
                | DeleteNodes(_)
                | PutReservation(_)
                | UpdateNode(_)
                | UpdatePartition(_)
        );
        match self.controller.auth.user_by_uid(self.caller, self.caller.uid).await {
            Err(why) if needs_rights && !self.caller.admin => Err(why.into()),
            user => Ok(user.ok().flatten().map(|user| user.name).unwrap_or_default()),
        }
    }

    /// Only for the records: a name service that does not answer must not block an operator.
    pub(super) async fn caller_name(&self) -> String {
        let user = self.controller.auth.user_by_uid(self.caller, self.caller.uid).await;
        user.ok().flatten().map(|user| user.name).unwrap_or_default()
    }
}

/// The answer to the client.
pub(super) fn answer_of(outcome: Outcome) -> Result<Answer, Refusal> {
    match outcome {
        Outcome::Done(answer) | Outcome::Repeated(answer) if answer.error == 0 => Ok(answer),
        Outcome::Done(answer) | Outcome::Repeated(answer) | Outcome::Rejected(answer) => Err(Refusal::rejected(answer)),
        Outcome::Expired => Err(Refusal::with(
            errno::SLURM_PROTOCOL_SOCKET_IMPL_TIMEOUT,
            "the request has expired: whether an earlier try was carried out is unknown",
        )),
        Outcome::RequestMismatch => {
            Err(Refusal::with(errno::SLURM_UNEXPECTED_MSG_ERROR, "this request id was used before, with other content"))
        }
        Outcome::Stale(_) => Err(Refusal::slurm(errno::ESLURM_ALREADY_DONE)),
        Outcome::Planned { .. } => Ok(Answer::default()),
        Outcome::Full(what) => Err(Refusal::busy(what)),
        Outcome::Halt(why) => Err(Refusal::with(errno::ESLURM_INTERNAL, why)),
    }
}
