//! Orders that a node has not confirmed.

use std::time::Duration;

use muster_proto::wire::{Order, request, to_node};

use crate::stage::{ALICE, FakeNode, batch, call, client, one, soon, submit};

async fn next_order(node: &mut FakeNode) -> Box<Order> {
    loop {
        if let to_node::Body::Order(order) = node.next().await.expect("the session stays") {
            return order;
        }
    }
}

#[tokio::test]
async fn an_order_is_repeated_while_other_jobs_change_all_the_time() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    submit(&alice, "dropped").await;
    let first = next_order(&mut node).await;
    let submit_for_later = async {
        loop {
            let request::Body::Submit(mut job) = batch("later") else { unreachable!() };
            job.spec.as_mut().unwrap().timing.begin_ms = 4_000_000_000_000;
            call(&alice, request::Body::Submit(job)).await;
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::select! {
        again = soon(next_order(&mut node)) => assert_eq!((again.sluid, again.body), (first.sluid, first.body)),
        () = submit_for_later => {}
    }
    controller.stop().await;
}
