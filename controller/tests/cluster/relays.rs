//! Relays: what a follower passes on, and what the leader believes of it.

use std::time::Duration;

use muster_channel::{NoRoute, Platform, RelayFrames, Route, RouteFinder, dial_for_relays, seal};
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::relay_end_client::RelayEndClient;
use muster_proto::wire::{Claim, Hello, Ping, RaftFrame, Request, relay_frame, reply, request, to_node};
use prost::Message;

use crate::stage::{ALICE, FakeNode, SLURM, credentials, one, registration, soon};
use crate::tls::Three;
use crate::tls::authority::{Authority, load};

fn finder(platform: Platform, controllers: Vec<String>) -> RouteFinder {
    RouteFinder::new(platform, Default::default(), controllers)
}

/// The answer of the controller `a` to a ping on this route.
async fn ping(route: &Route) -> reply::Body {
    let request =
        Request { request_id: vec![1; 16].into(), body: Some(request::Body::Ping(Ping {})), ..Request::default() };
    let claim = Claim {
        cluster: "test".into(),
        request_id: request.request_id.clone(),
        audience: "controller:a".into(),
        sender: "client".into(),
        ..Claim::default()
    };
    let signed = seal(&credentials(ALICE), request.encode_to_vec(), claim).await.unwrap();
    soon(ControllerClient::new(route.channel.clone()).call(signed)).await.unwrap().into_inner().body.unwrap()
}

#[tokio::test]
async fn a_relay_leads_only_to_the_leader_which_applies_its_own_rules_of_tls() {
    let three = Three::start(&Authority::new()).await;
    let all = three.addresses();
    let with_tls =
        Platform::real().with_tls(Some(&load(three.dirs[0].path(), "muster://test/client/ann", "").unwrap()));
    let route = soon(finder(with_tls.clone(), all.clone()).relayed(&all[0])).await.ok().unwrap();
    assert!(all[1..].contains(route.relay.as_ref().unwrap()));
    assert!(matches!(ping(&route).await, reply::Body::Pong(pong) if pong.leader));

    let clear = soon(finder(Platform::real(), all.clone()).relayed(&all[0])).await.ok().unwrap();
    assert!(matches!(ping(&clear).await, reply::Body::Failure(why) if why.message.contains("TLS is required")));

    for target in [all[1].as_str(), three.controllers[0].replica_address(), "127.0.0.1:1"] {
        let refused = soon(finder(with_tls.clone(), vec![all[2].clone()]).relayed(target)).await.err();
        assert_eq!(refused, Some(NoRoute::OtherLeader(all[0].clone())), "{target}");
    }
}

#[tokio::test]
async fn the_leader_takes_an_origin_only_from_a_controller() {
    let leader = one().await;
    let forged = RaftFrame { from: 1, to: 1, body: "10.0.0.1:5".into(), ..RaftFrame::default() };
    let frames = RelayFrames::new(futures::stream::pending()).after(relay_frame::Body::Origin(forged));
    let channel = dial_for_relays(&Platform::real(), leader.replica_address(), Duration::from_secs(20));
    let refused = soon(RelayEndClient::new(channel).open(frames)).await.unwrap_err();
    assert_eq!((refused.code(), refused.message()), (tonic::Code::PermissionDenied, "unknown token"));
}

#[tokio::test]
async fn a_hello_that_was_overtaken_does_not_end_the_newer_session() {
    let leader = one().await;
    let hello = |number| Hello { number, ..crate::stage::hello(registration("n1")) };
    let mut node = FakeNode::open_with(leader.client_address(), SLURM, "node:n1", hello(2)).await.ok().unwrap();
    let late = FakeNode::open_with(leader.client_address(), SLURM, "node:n1", hello(1)).await.err();
    assert!(matches!(late, Some(to_node::Body::Redirect(_))), "{late:?}");
    node.beat(1).await;
    assert!(matches!(node.next().await, Some(to_node::Body::HeartbeatAck(_))));
}
