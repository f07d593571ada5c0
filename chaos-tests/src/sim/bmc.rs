//! Simulated devices that switch nodes off and on, in place of real fence agents.
//!
//! A device carries out an order even if the controller that sent it has died. The run executes the orders that are
//! due, because only it can stop and start hosts. The devices of the first level (`bmc`) may be faulty. Those of
//! the second level (`pdu`) work.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use muster_channel::{BoxFuture, Random};
use muster_controller::{FenceAction, FenceAgents, FenceCall, FenceSaid};
use tokio::time::{sleep, timeout};

use super::chance::Dice;
use super::clock::now_ms;
use super::trace::Trace;

/// Longest answer time of a healthy device, virtual ms.
const ANSWER_MS_MAX: u64 = 40;

/// Behaviour of a device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Manner {
    /// Works at once.
    #[default]
    Well,
    /// Carries out an order after this delay, ms.
    Slow(u64),
    /// Neither answers nor works.
    Dead,
    /// Acknowledges orders, and does nothing.
    Lying,
    /// Carries out an order at once, and again after this delay, ms.
    Doubled(u64),
}

impl Manner {
    /// A random behaviour.
    pub(crate) fn draw(dice: &mut Dice) -> Self {
        match dice.between(0, 8) {
            0 => Manner::Slow(dice.between(200, 3_900)),
            1 => Manner::Dead,
            2 => Manner::Lying,
            3 => Manner::Doubled(dice.between(200, 3_500)),
            _ => Manner::Well,
        }
    }
}

/// The link between a controller and the devices of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum BmcLink {
    /// Both directions work.
    #[default]
    Up,
    /// No order arrives.
    Cut,
    /// Orders arrive, and their answers are lost.
    OneWay,
}

/// An accepted order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Order {
    /// Name of the node.
    pub(crate) node: String,
    /// true: switch on; false: switch off.
    pub(crate) on: bool,
}

/// All devices. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Bmcs(Arc<Mutex<Inner>>);

#[derive(Default)]
struct Inner {
    manners: BTreeMap<String, Manner>,
    /// By controller and node. Links that are missing are up.
    links: BTreeMap<(String, String), BmcLink>,
    /// The links that the first controller gets that orders a device to switch off. That one is the leader.
    first_links: Option<BmcLink>,
    off: BTreeSet<String>,
    orders: BTreeMap<(u64, u64), Order>,
    serial: u64,
    /// Whether any device was ordered to switch off, and whether any was asked for its state since.
    called: bool,
    asked: bool,
}

impl Bmcs {
    /// `manners`: the behaviour of each node's BMC. `first_links`: the links of the first controller that calls one.
    pub(crate) fn new(manners: BTreeMap<String, Manner>, first_links: BmcLink) -> Self {
        let first_links = (first_links != BmcLink::Up).then_some(first_links);
        Self(Arc::new(Mutex::new(Inner { manners, first_links, ..Inner::default() })))
    }

    /// Cuts or restores the link between `controller` and the devices of `node`. `None`: of all nodes.
    pub(crate) fn set_link(&self, controller: &str, node: Option<&str>, link: BmcLink) {
        let Inner { manners, links, .. } = &mut *self.inner();
        for name in manners.keys().filter(|name| node.is_none_or(|node| node == *name)) {
            links.insert((controller.to_owned(), name.clone()), link);
        }
    }

    /// The fence agents of `controller`.
    pub(crate) fn agents(&self, controller: &str, trace: &Trace, random: Random) -> SimAgents {
        SimAgents { bmcs: self.clone(), controller: controller.to_owned(), trace: trace.clone(), random }
    }

    /// Adds an order for `at_ms`.
    pub(crate) fn order(&self, node: &str, at_ms: u64, on: bool) {
        let mut inner = self.inner();
        inner.serial += 1;
        let key = (at_ms, inner.serial);
        inner.orders.insert(key, Order { node: node.to_owned(), on });
    }

    /// Removes and returns the orders that are due at `now_ms`.
    pub(crate) fn due(&self, now_ms: u64) -> Vec<Order> {
        let mut inner = self.inner();
        let later = inner.orders.split_off(&(now_ms + 1, 0));
        std::mem::replace(&mut inner.orders, later).into_values().collect()
    }

    /// Sets whether a node has power, after an order was carried out.
    pub(crate) fn set_off(&self, node: &str, off: bool) {
        let mut inner = self.inner();
        if off {
            inner.off.insert(node.to_owned())
        } else {
            inner.off.remove(node)
        };
    }

    /// Whether the node has no power.
    pub(crate) fn is_off(&self, node: &str) -> bool {
        self.inner().off.contains(node)
    }

    /// Whether every node has power, and no order is open.
    pub(crate) fn is_at_rest(&self) -> bool {
        let inner = self.inner();
        inner.off.is_empty() && inner.orders.is_empty()
    }

    /// Makes all devices and their links work.
    pub(crate) fn heal(&self) {
        let mut inner = self.inner();
        inner.manners.values_mut().for_each(|manner| *manner = Manner::Well);
        inner.links.clear();
        inner.first_links = None;
    }

    /// Whether any device was ordered to switch off.
    pub(crate) fn was_called(&self) -> bool {
        self.inner().called
    }

    /// Whether any device was asked for its state.
    pub(crate) fn was_asked(&self) -> bool {
        self.inner().asked
    }

    fn link(&self, controller: &str, FenceCall { node, action, .. }: &FenceCall) -> BmcLink {
        let first_links = self.inner().first_links.take_if(|_| *action == FenceAction::Off);
        if let Some(link) = first_links {
            self.set_link(controller, None, link);
        }
        self.inner().links.get(&(controller.to_owned(), node.to_owned())).copied().unwrap_or_default()
    }

    fn manner(&self, call: &FenceCall) -> Manner {
        let manners = &self.inner().manners;
        let first = call.device.level == 1;
        manners.get(&call.node).copied().filter(|_| first).unwrap_or_default()
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().expect("no holder of this lock panics")
    }
}

/// The agents of one controller.
pub(crate) struct SimAgents {
    bmcs: Bmcs,
    controller: String,
    trace: Trace,
    random: Random,
}

impl FenceAgents for SimAgents {
    fn call(&self, call: &FenceCall, limit: Duration) -> BoxFuture<'_, Result<FenceSaid, String>> {
        let call = call.clone();
        Box::pin(async move {
            let what =
                format!("{} tells level {} of {}: {:?}", self.controller, call.device.level, call.node, call.action);
            let said = timeout(limit, self.send(&call)).await.unwrap_or_else(|_| Err("no answer".to_owned()));
            self.trace.event(&format!("{what}: {said:?}"));
            said
        })
    }
}

impl SimAgents {
    async fn send(&self, call: &FenceCall) -> Result<FenceSaid, String> {
        match self.bmcs.link(&self.controller, call) {
            BmcLink::Up => return self.serve(call).await,
            BmcLink::OneWay => drop(self.serve(call).await),
            BmcLink::Cut => {}
        }
        std::future::pending().await
    }

    async fn serve(&self, call: &FenceCall) -> Result<FenceSaid, String> {
        let manner = self.bmcs.manner(call);
        if call.action == FenceAction::Off {
            self.bmcs.inner().called = true;
        }
        sleep(Duration::from_millis(1 + self.random.below(ANSWER_MS_MAX))).await;
        match (call.action, manner) {
            (_, Manner::Dead) => std::future::pending().await,
            (FenceAction::Status, _) => {
                let mut inner = self.bmcs.inner();
                inner.asked = inner.called;
                drop(inner);
                Ok(if self.bmcs.is_off(&call.node) { FenceSaid::IsOff } else { FenceSaid::IsOn })
            }
            (_, Manner::Lying) => Ok(FenceSaid::Acknowledged),
            (FenceAction::On, _) => {
                self.bmcs.order(&call.node, now_ms(), true);
                Ok(FenceSaid::Acknowledged)
            }
            (FenceAction::Off, manner) => {
                self.switch_off(&call.node, manner).await;
                Ok(FenceSaid::Acknowledged)
            }
        }
    }

    async fn switch_off(&self, node: &str, manner: Manner) {
        let late_ms = if let Manner::Slow(ms) = manner { ms } else { 0 };
        self.bmcs.order(node, now_ms() + late_ms, false);
        if let Manner::Doubled(ms) = manner {
            self.bmcs.order(node, now_ms() + ms, false);
        }
        while !self.bmcs.is_off(node) {
            sleep(Duration::from_millis(2)).await;
        }
    }
}
