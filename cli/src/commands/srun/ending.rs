//! What srun asks of the cluster at the end of a step.

use std::time::Duration;

use muster_proto::durable::SignalStep;
use muster_proto::wire::{StepMade, WaitStep, request};
use tokio::time::timeout;

use crate::connect::Client;

const SIGKILL: u32 = 9;
const SIGTERM: u32 = 15;
/// How long srun waits until the cluster knows that a step has ended. Most failovers are shorter.
const KNOWN_WITHIN_MS: u32 = 5_000;
/// Without controllers, Ctrl-C reaches the tasks this much later.
const ANNOUNCE_WITHIN: Duration = Duration::from_secs(1);

/// How the tasks are ended.
#[derive(Clone, Copy)]
pub(super) enum EndSignal {
    /// CONT and TERM, KILL when KillWait is over: a task failed, and `-K` ends the others.
    Gently,
    /// KILL.
    AtOnce,
}

/// Asks the cluster to end the step by `how`. Goes on by itself.
pub(super) fn end_step(client: &Client, made: &StepMade, how: EndSignal) {
    let (client, made) = (client.clone(), made.clone());
    muster_channel::spawn(async move { ask_for_end(&client, &made, how).await });
}

/// The same, but returns when the cluster has answered.
pub(super) async fn ask_for_end(client: &Client, made: &StepMade, how: EndSignal) {
    let signal = match how {
        EndSignal::Gently => SIGTERM,
        EndSignal::AtOnce => SIGKILL,
    };
    let signal = SignalStep { signal, end: true, ..addressed_to(made) };
    // The step has already ended, or the cluster does not answer. Then the console's time limit applies.
    let _refused = client.call(request::Body::SignalStep(signal)).await;
}

/// Makes the job of srun CANCELLED when its step ends. If the cluster refuses, or is late, the job is FAILED.
pub(super) async fn announce_cancel(client: &Client, made: &StepMade) {
    let cancel = SignalStep { cancels_job: true, ..addressed_to(made) };
    let _failed = timeout(ANNOUNCE_WITHIN, client.call(request::Body::SignalStep(cancel))).await;
}

fn addressed_to(made: &StepMade) -> SignalStep {
    SignalStep { sluid: made.sluid, attempt: made.attempt, step_id: made.step_id, ..SignalStep::default() }
}

/// A node tells srun and the cluster of the end of a step at the same time. Until the cluster knows, the next step of a
/// script would find the resources taken. The wait is limited, so that a script goes on without controllers.
pub(super) async fn until_end_is_known(client: &Client, made: &StepMade) {
    let limit = Duration::from_millis(KNOWN_WITHIN_MS.into());
    let _unknown = timeout(limit, client.call(wait_for(made, KNOWN_WITHIN_MS))).await;
}

/// Asks for the end of this step. It names the run, because the job's next run has steps with the same numbers.
pub(super) fn wait_for(made: &StepMade, patience_ms: u32) -> request::Body {
    request::Body::WaitStep(WaitStep { sluid: made.sluid, attempt: made.attempt, step_id: made.step_id, patience_ms })
}
