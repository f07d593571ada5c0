//! One change for many jobs. Each job gets the command, the audit and the answer of a request of its own.
//!
//! A command is proposed as soon as the one before it waits in the proposer's queue. So they keep their order, and share entries of
//! the log.

use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::task::Poll;

use futures::future::{BoxFuture, MaybeDone, maybe_done, poll_fn};
use muster_dialect::errno;
use muster_proto::durable::{RequestKey, command};
use muster_proto::wire::{ForEachJob, JobResult, JobResults, job_result, reply, request};
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::audit::Checked;
use super::call::{ApiReply, ApiResult, Call};
use crate::request::{Caller, Refusal};

/// `Err`: the client has to repeat the whole request.
type Part<'a> = MaybeDone<BoxFuture<'a, Result<JobResult, Refusal>>>;

impl Call<'_> {
    pub(super) async fn for_each_job(&self, request: ForEachJob) -> ApiResult {
        let change = request.change.filter(|_| request.targets.len() <= ForEachJob::TARGETS_MAX);
        let change = change.ok_or_else(|| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))?;
        self.require_leader()?;
        if !self.caller.admin {
            let further = request.targets.len().saturating_sub(1);
            self.controller.limits.charge_requests(self.caller.uid, further, Instant::now());
        }
        let callers: Vec<Caller> = (0..request.targets.len()).map(|number| self.caller_of_part(number)).collect();
        let calls: Vec<Call> = callers.iter().map(|caller| Call { caller, proposed: false.into(), ..*self }).collect();
        let mut parts = Vec::new();
        for (call, target) in calls.iter().zip(request.targets) {
            let mut part: Part = maybe_done(Box::pin(call.change_one(change.of(target))));
            call.until_proposed(&mut part).await;
            let has_failed = matches!(part, MaybeDone::Done(Err(_)));
            parts.push(part);
            if has_failed {
                break;
            }
        }
        let is_first_only = parts.len() == 1;
        let mut results = Vec::new();
        for mut part in parts {
            (&mut part).await;
            match Pin::new(&mut part).take_output().expect("it has just ended") {
                Ok(result) => results.push(result),
                Err(refusal) if is_first_only => return Err(refusal),
                Err(_) => return Err(Refusal::OutcomeUnknown("only some of the jobs were changed".into())),
            }
        }
        Ok(reply::Body::JobResults(JobResults { results }))
    }

    /// A repeated request has the same parts, so each of them is applied once.
    fn caller_of_part(&self, number: usize) -> Caller {
        let digest = Sha256::new().chain_update(self.caller.request_id()).chain_update(number.to_string()).finalize();
        let id = digest.iter().copied().take(self.caller.request_id().len()).collect();
        Caller { key: RequestKey { id, ..self.caller.key.clone() }, ..self.caller.clone() }
    }

    /// Also returns if the part ends without a command.
    async fn until_proposed(&self, part: &mut Part<'_>) {
        poll_fn(|context| match Pin::new(&mut *part).poll(context) {
            Poll::Pending if !self.proposed.load(Ordering::Relaxed) => Poll::Pending,
            Poll::Pending | Poll::Ready(()) => Poll::Ready(()),
        })
        .await;
    }

    async fn change_one(&self, mut body: request::Body) -> Result<JobResult, Refusal> {
        let checked = Checked::of(&body);
        self.expand_host_lists(&mut body);
        let answer = match body {
            request::Body::UpdateJob(change) => self.update_job(change).await,
            request::Body::RequeueJob(change) => self.change(command::Body::RequeueJob(change)).await,
            request::Body::SuspendJob(change) => self.change(command::Body::SuspendJob(change)).await,
            _ => Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR)),
        };
        let answer = answer.map(ApiReply::from);
        let result = match if let Some(checked) = checked { self.audit(checked, answer).await } else { answer } {
            Ok(ApiReply::Own(reply::Body::Done(done), _)) => Some(job_result::Result::Done(done)),
            Ok(_) => None,
            Err(Refusal::Failed(failure)) if !failure.retry => Some(job_result::Result::Failure(failure)),
            Err(refusal) => return Err(refusal),
        };
        Ok(JobResult { result })
    }
}
