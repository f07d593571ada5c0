//! How srun itself ends a step, and its messages about that.

use muster_proto::durable::SignalStep;
use muster_proto::wire::request;

use crate::connect::Client;

const SIGKILL: u32 = 9;
const SIGTERM: u32 = 15;

/// How the tasks are ended.
#[derive(Clone, Copy)]
pub(super) enum EndSignal {
    /// CONT and TERM, KILL when KillWait is over: a task failed, and `-K` ends the others.
    Gently,
    /// KILL.
    AtOnce,
}

/// Asks the cluster to end the step by `how`. Goes on by itself.
pub(super) fn end_step(client: &Client, sluid: u64, step_id: u32, how: EndSignal) {
    tokio::spawn(ask_for_end(client.clone(), sluid, step_id, how));
}

/// The same, but returns when the cluster has answered.
pub(super) async fn ask_for_end(client: Client, sluid: u64, step_id: u32, how: EndSignal) {
    let signal = match how {
        EndSignal::Gently => SIGTERM,
        EndSignal::AtOnce => SIGKILL,
    };
    let signal = SignalStep { sluid, step_id, signal, end: true };
    // The step has already ended, or the cluster does not answer. Then the console's time limit applies.
    let _refused = client.call(request::Body::SignalStep(signal)).await;
}
