//! The drain of a node whose port cannot be reached.

use std::cell::Cell;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{BoxFuture, BoxStream, Listener, Net, Platform};
use muster_controller::{Controller, Settings, Timers};
use muster_model::cluster::Cluster;
use muster_proto::durable::RegisterNode;
use muster_proto::wire::knocked::Answer;
use muster_proto::wire::node_finding::Kind;
use muster_proto::wire::{Knocked, ListReplicas, from_node, reply, request, to_node};
use muster_raft_store::MemoryDisk;

use crate::stage::{FakeNode, Host, SLURM, call, client, found, registration, settings, soon, start_on};

/// The network of a leader that can call every node but n1.
struct NoRouteToN1(Arc<dyn Net>);

impl Net for NoRouteToN1 {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        self.0.connect(address)
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        self.0.listen(address)
    }

    fn probe_port(&self, address: &str, _: Duration) -> BoxFuture<'static, Option<Result<(), io::ErrorKind>>> {
        let result = if address.ends_with(":1") { Err(io::ErrorKind::ConnectionRefused) } else { Ok(()) };
        Box::pin(async move { Some(result) })
    }
}

async fn start_without_route() -> Controller {
    let base = settings("a", &MemoryDisk::new(1), Vec::new());
    let timers = Timers { port_round: Duration::from_millis(20), ..base.timers.clone() };
    let real = Platform::real();
    let platform = Platform { net: Arc::new(NoRouteToN1(real.net.clone())), ..real };
    let controller = start_on(Settings { timers, ..base }, Host { platform, ..Host::default() }).await;
    found(&controller).await;
    controller
}

#[tokio::test]
async fn a_node_is_drained_only_while_other_nodes_cannot_call_it_either() {
    let controller = start_without_route().await;
    let (n1, mut n2) = (open(&controller, 1).await, open(&controller, 2).await);
    let knocks = Cell::new(0);
    let mut answer_until = async |answer: Answer, is_so: &dyn Fn() -> bool| {
        while !is_so() {
            if let to_node::Body::Knock(knock) = n2.next().await.unwrap() {
                knocks.set(knocks.get() + 1);
                n1.beat(knocks.get()).await;
                n2.say(from_node::Body::Knocked(Knocked { node: knock.node, answer: answer.into() })).await;
            }
        }
    };
    let is_drained = || read(&controller, |cluster| cluster.nodes.by_name("n1").unwrap().row.drain);

    // Each round has one knock, and a drain is due after two rounds.
    soon(answer_until(Answer::Answered, &|| knocks.get() >= 10 || is_drained())).await;
    assert!(!is_drained());
    soon(answer_until(Answer::Refused, &is_drained)).await;
    soon(answer_until(Answer::Answered, &|| !is_drained())).await;
    controller.stop().await;
}

#[tokio::test]
async fn the_port_of_a_node_that_is_not_heard_is_no_broken_link() {
    let controller = start_without_route().await;
    let (n1, mut n2) = (open(&controller, 1).await, open(&controller, 2).await);
    for _ in 0..10 {
        soon(answer_knock(&mut n2)).await;
    }
    assert!(!reports_a_port(&controller).await);

    let mut beats = 0;
    soon(async {
        while !reports_a_port(&controller).await {
            beats += 1;
            n1.beat(beats).await;
            answer_knock(&mut n2).await;
        }
    })
    .await;
    controller.stop().await;
}

async fn answer_knock(peer: &mut FakeNode) {
    loop {
        if let to_node::Body::Knock(knock) = peer.next().await.unwrap() {
            let knocked = Knocked { node: knock.node, answer: Answer::Answered.into() };
            return peer.say(from_node::Body::Knocked(knocked)).await;
        }
    }
}

async fn reports_a_port(controller: &Controller) -> bool {
    let answer = call(&client(0, controller), request::Body::ListReplicas(ListReplicas {})).await;
    let reply::Body::Replicas(list) = answer else { panic!("{answer:?}") };
    list.node_findings.iter().any(|finding| finding.kind() == Kind::PortUnreached)
}

async fn open(controller: &Controller, number: u32) -> FakeNode {
    let node = RegisterNode { address: format!("127.0.0.1:{number}"), ..registration(&format!("n{number}")) };
    let sender = format!("node:n{number}");
    FakeNode::open_as(controller.client_address(), SLURM, &sender, node).await.unwrap()
}

fn read<T>(controller: &Controller, look: impl FnOnce(&Cluster) -> T) -> T {
    look(&controller.replica().unwrap().state().read().unwrap())
}
