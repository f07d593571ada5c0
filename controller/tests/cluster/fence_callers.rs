//! Fence calls that a controller makes for the leader.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use muster_channel::{BoxFuture, seal};
use muster_controller::{Controller, FenceAction, FenceAgents, FenceCall, FenceSaid, Settings, Timers};
use muster_proto::durable::{RegisterNode, RequestFence, UpdateNode};
use muster_proto::wire::node_finding::Kind;
use muster_proto::wire::replica_client::ReplicaClient;
use muster_proto::wire::{
    CallFenceAgents, Claim, FenceResult, ListReplicas, MonotonicTime, OpenReplica, RaftFrame, reply, request,
};
use muster_raft_store::MemoryDisk;
use prost::Message;

use crate::doors::channel;
use crate::fence::site;
use crate::replicas::Three;
use crate::stage::{FakeNode, SLURM, call, client, credentials, found, registration, settings, soon, start_with};

const MONOTONIC_CLOCK: u32 = 1_100;
const FENCE: u32 = 1_101;

/// The orders that have reached the BMC, each with its controller.
type Orders = Arc<Mutex<Vec<(String, FenceAction)>>>;

#[derive(Clone, Copy, PartialEq)]
enum Trouble {
    None,
    NoRoute,
    FirstOrderHangs,
}

struct Agents {
    controller: String,
    orders: Orders,
    trouble: Trouble,
}

impl FenceAgents for Agents {
    fn call(&self, call: &FenceCall, limit: Duration) -> BoxFuture<'_, Result<FenceSaid, String>> {
        let action = call.action;
        Box::pin(async move {
            if self.trouble == Trouble::NoRoute {
                return Err("no route".to_owned());
            }
            if action == FenceAction::Status {
                return Ok(FenceSaid::IsOff);
            }
            self.orders.lock().unwrap().push((self.controller.clone(), action));
            if self.trouble == Trouble::FirstOrderHangs && self.orders.lock().unwrap().len() == 1 {
                tokio::time::sleep(limit).await;
            }
            Ok(FenceSaid::Acknowledged)
        })
    }
}

fn with_agents(base: Settings, fence: &str, orders: &Orders, trouble: Trouble) -> Settings {
    let fence_agents = Arc::new(Agents { controller: base.name.clone(), orders: orders.clone(), trouble });
    let timers = Timers { look_again: Duration::from_millis(50), ..base.timers.clone() };
    Settings { files: site(fence), fence_agents, timers, ..base }
}

async fn fence_n1(leader: &Controller) {
    drop(FakeNode::open(leader, "n1").await.unwrap());
    let root = client(0, leader);
    let down =
        UpdateNode { names: "n1".into(), state: "DOWN".into(), reason: Some("smoke".into()), ..Default::default() };
    call(&root, request::Body::UpdateNode(down)).await;
    call(&root, request::Body::RequestFence(RequestFence { name: "n1".into(), ..Default::default() })).await;
}

async fn until_ordered(orders: &Orders, wanted: FenceAction) {
    soon(async {
        while !orders.lock().unwrap().iter().any(|(_, action)| *action == wanted) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
}

#[tokio::test]
async fn the_one_controller_that_reaches_the_bmc_switches_the_node_off_and_on() {
    let orders = Orders::default();
    let three = Three::start_changed(Default::default(), |base| {
        let trouble = if base.name == "c" { Trouble::None } else { Trouble::NoRoute };
        with_agents(base, "FenceRetry=1\nNodeName=n1 Agent=/bmc Timeout=1 Action=reboot\n", &orders, trouble)
    })
    .await;
    let leader = &three.controllers[three.leader().await];
    fence_n1(leader).await;
    until_ordered(&orders, FenceAction::On).await;
    let mut orders = orders.lock().unwrap().clone();
    orders.dedup();
    assert_eq!(orders, [("c".to_owned(), FenceAction::Off), ("c".to_owned(), FenceAction::On)]);

    let answer = call(&client(0, leader), request::Body::ListReplicas(ListReplicas {})).await;
    let reply::Body::Replicas(list) = answer else { panic!("{answer:?}") };
    let mut failed = list.node_findings.iter().filter(|finding| finding.kind() == Kind::FenceFailed);
    assert!(failed.clone().all(|finding| finding.nodes == "n1" && finding.peer != "c"), "{list:?}");
    assert!(failed.any(|finding| finding.peer == "a"), "{list:?}");
    three.stop().await;
}

/// The test is the other controller. The leader's own agent hangs, so the first call stays current.
#[tokio::test]
async fn a_late_request_switches_nothing_off() {
    let orders = Orders::default();
    let base = settings("a", &MemoryDisk::new(1), Vec::new());
    let fence = "NodeName=n1 Agent=/bmc Timeout=300\n";
    let controller = start_with(with_agents(base, fence, &orders, Trouble::FirstOrderHangs)).await;
    found(&controller).await;
    fence_n1(&controller).await;
    until_ordered(&orders, FenceAction::Off).await;
    let now = MonotonicTime::decode(ask(&controller, MONOTONIC_CLOCK, Vec::new()).await).unwrap();
    let later = MonotonicTime { ms: now.ms + 600_000, ..now.clone() };
    let switches_off = async |call, until: &MonotonicTime| {
        let before = orders.lock().unwrap().len();
        let request = CallFenceAgents {
            fence: 1,
            call,
            power_on: false,
            until: Some(until.clone()),
            ..CallFenceAgents::default()
        };
        let result = FenceResult::decode(ask(&controller, FENCE, request.encode_to_vec()).await).unwrap();
        assert_eq!(orders.lock().unwrap().len() - before, usize::from(result.off));
        result.off
    };
    assert!(switches_off(1, &later).await);
    assert!(!switches_off(1, &now).await, "after its deadline");
    assert!(!switches_off(1, &MonotonicTime { process: "other".into(), ..later.clone() }).await, "after a restart");
    assert!(!switches_off(2, &later).await, "before its commit");

    let repaired = RegisterNode { boot_id: "repaired".into(), ..registration("n1") };
    FakeNode::open_as(controller.client_address(), SLURM, "node:n1", repaired).await.unwrap();
    assert!(!switches_off(1, &later).await, "after the repair");
    controller.stop().await;
}

/// Sends a frame as replica 2, and returns the body of the answer.
async fn ask(controller: &Controller, kind: u32, body: Vec<u8>) -> Bytes {
    let cluster_id = Bytes::from(controller.cluster_id().unwrap().to_vec());
    let open = OpenReplica { cluster_id: cluster_id.clone(), generation: 1, from: 2, to: 1, ..Default::default() };
    let claim = Claim { cluster: "test".into(), audience: "replica:1".into(), ..Claim::default() };
    let signed = seal(&credentials(0), open.encode_to_vec(), claim).await.unwrap();
    let mut door = ReplicaClient::new(channel(controller.replica_address()));
    let token = soon(door.open(signed)).await.unwrap().into_inner().token;
    let frame =
        RaftFrame { token, kind, body: body.into(), cluster_id, generation: 1, from: 2, to: 1, ..Default::default() };
    let answer = soon(door.raft(frame)).await.unwrap().into_inner();
    assert_eq!(answer.failure, None);
    answer.body
}
