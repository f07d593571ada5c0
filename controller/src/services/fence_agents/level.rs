//! Calls the agents of one level: tells each to switch the node off, then asks each whether it is off.

use std::time::Duration;

use muster_dialect::conf::FenceDevice;
use muster_model::config::InForce;
use muster_proto::durable::FenceRow;
use muster_proto::wire::FenceResult;
use tokio::time::Instant;

use super::agent::{FenceAction, FenceAgents, FenceCall, FenceSaid};

/// A machine takes a moment to go off. Its state is asked again after this pause, until the device's time-out.
const ASK_EVERY: Duration = Duration::from_secs(1);

/// The devices of the level that an operation has reached.
pub(crate) struct FenceLevel<'a> {
    agents: &'a dyn FenceAgents,
    node: &'a str,
    devices: Vec<FenceDevice>,
}

impl<'a> FenceLevel<'a> {
    pub(crate) fn new(agents: &'a dyn FenceAgents, config: Option<&InForce>, row: &'a FenceRow) -> Self {
        let devices = config.into_iter().flat_map(|config| config.conf.fence.devices_of(&row.node_name, row.level));
        Self { agents, node: &row.node_name, devices: devices.cloned().collect() }
    }

    /// Ends by `until`, whatever the agents do.
    pub(crate) async fn power_off(&self, until: Instant) -> FenceResult {
        let mut words = Vec::new();
        for device in &self.devices {
            // The state is asked anyway, because the order may have been carried out.
            if let Err(why) = self.ask(device, FenceAction::Off, until).await {
                words.push(why);
            }
        }
        let failed_orders = words.len();
        let mut off = !self.devices.is_empty();
        for device in &self.devices {
            match self.state(device, until).await {
                Ok(FenceSaid::IsOff) => words.push(format!("{}: off", device.agent)),
                Ok(FenceSaid::IsOn | FenceSaid::Acknowledged) => {
                    off = false;
                    words.push(format!("{}: still on", device.agent));
                }
                Err(why) => {
                    off = false;
                    words.push(why);
                }
            }
        }
        if off {
            // Users see these words in the node's reason, and the error of an agent may quote its parameters.
            for why in words.drain(..failed_orders) {
                tracing::warn!(node = self.node, "the node is off, although the order has failed: {why}");
            }
        }
        FenceResult { off, word: words.join("; "), ..FenceResult::default() }
    }

    /// Tells all devices to switch the node on.
    pub(crate) async fn power_on(&self, until: Instant) -> FenceResult {
        let mut words = Vec::new();
        for device in &self.devices {
            match self.ask(device, FenceAction::On, until).await {
                Ok(_) => words.push(format!("{}: told to switch on", device.agent)),
                Err(why) => words.push(why),
            }
        }
        FenceResult { off: false, word: words.join("; "), ..FenceResult::default() }
    }

    /// Asks until the answer is off, but no longer than the device's time-out.
    async fn state(&self, device: &FenceDevice, until: Instant) -> Result<FenceSaid, String> {
        let until = until.min(Instant::now() + Duration::from_secs(u64::from(device.timeout_s)));
        let mut said = self.ask(device, FenceAction::Status, until).await;
        while said != Ok(FenceSaid::IsOff) && Instant::now() + ASK_EVERY < until {
            tokio::time::sleep(ASK_EVERY).await;
            // The time-out usually cuts the last question short. An earlier answer tells operators more.
            said = self.ask(device, FenceAction::Status, until).await.or(said);
        }
        said
    }

    async fn ask(&self, device: &FenceDevice, action: FenceAction, until: Instant) -> Result<FenceSaid, String> {
        let left = until.saturating_duration_since(Instant::now());
        let limit = left.min(Duration::from_secs(u64::from(device.timeout_s)));
        if limit.is_zero() {
            return Err(format!("{} {}: no time was left", device.agent, action.word()));
        }
        let call = FenceCall { node: self.node.to_owned(), device: device.clone(), action };
        self.agents.call(&call, limit).await
    }
}
