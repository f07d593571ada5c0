//! The cluster of a simulation in the place of the controllers.

use muster_channel::CallError;
use muster_dialect::errno;
use muster_proto::durable::command;
use muster_proto::wire::{AccountingPlan, Done, Failure, reply, request};
use muster_simulate::VirtualCluster;

/// What a controller would answer.
pub(super) fn answer(cluster: &mut VirtualCluster, body: request::Body) -> Result<reply::Body, CallError> {
    let refused = |error, message| CallError::Refused(Failure { error, message, ..Failure::default() });
    let (state, other) = (cluster.state(), errno::ESLURM_NOT_SUPPORTED.code);
    match body {
        request::Body::ListAccounting(request) => {
            Ok(reply::Body::Accounting(state.accounting.list(state.meta().cluster_name.clone(), request.part.as_ref())))
        }
        request::Body::PlanAccounting(change) => match state.plan_accounting(&VirtualCluster::origin(), &change) {
            Ok(effects) => Ok(reply::Body::AccountingPlan(AccountingPlan { effects, has_other_clusters: false })),
            Err(answer) => Err(refused(answer.error, answer.sentence())),
        },
        request::Body::ChangeAccounting(change) => match cluster.request(command::Body::ChangeAccounting(change)) {
            Ok(_) => Ok(reply::Body::Done(Done::default())),
            Err(why) => Err(refused(other, why)),
        },
        _ => Err(refused(other, NOT_SIMULATED.to_owned())),
    }
}

/// Why other commands are refused.
pub(super) const NOT_SIMULATED: &str = "A simulation has only accounts, users and QOS.";
