//! The Hello of a node.

// A panic anywhere in this file fails the test, as it should.

use crate::support::*;
use muster_proto::wire::{Hello, StoredConfig};

async fn hello(leader: &mut Leader) -> Hello {
    tokio::time::timeout(PATIENCE, leader.hellos.recv()).await.expect("a hello in time").unwrap()
}

#[tokio::test]
async fn a_node_names_its_copy_of_the_configuration_also_after_a_restart() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    let first = hello(&mut leader).await;
    assert_eq!(first.stored_config, None);
    leader.inventories.recv().await.unwrap();
    let fencing_token = fencing_token(1);
    let (cluster_id, generation) = (fencing_token.cluster_id, fencing_token.generation);
    let prepared = Some(StoredConfig { cluster_id, generation, version: CONFIG_VERSION, has_slurms_defaults: false });
    node.stop().await;
    let node = place.start(&leader).await;
    assert_eq!(hello(&mut leader).await.stored_config, prepared);
    node.stop().await;
}
