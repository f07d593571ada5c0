//! Asks one device for its state. Nothing is switched.

use std::time::Duration;

use muster_dialect::conf::FenceDevice;
use muster_proto::durable::ProbeAnswer;
use muster_proto::wire::FenceResult;

use super::agent::{FenceAction, FenceAgents, FenceCall, FenceSaid};

/// Ends within the device's timeout.
pub(crate) async fn probe(agents: &dyn FenceAgents, node: &str, device: &FenceDevice) -> FenceResult {
    let call = FenceCall { node: node.to_owned(), device: device.clone(), action: FenceAction::Status };
    let (answer, word) = match agents.call(&call, Duration::from_secs(device.timeout_s.into())).await {
        Ok(FenceSaid::IsOn) => (ProbeAnswer::On, String::new()),
        Ok(FenceSaid::IsOff) => (ProbeAnswer::Off, String::new()),
        Ok(FenceSaid::Acknowledged) => (ProbeAnswer::Failed, format!("{} tells no state", device.agent)),
        Err(why) => (ProbeAnswer::Failed, why),
    };
    FenceResult { off: false, word, answer: answer.into() }
}
