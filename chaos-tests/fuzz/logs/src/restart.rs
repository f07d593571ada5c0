//! A controller that has restarted derives its indexes and caches from the rows, while its peers have kept theirs up to
//! date. If the two differ, a later command gives other rows, and one controller ends. No release is needed to see that,
//! so this test also covers the newest level.

use muster_model::cluster::{Changes, Cluster, FEATURE_LEVEL_MAX};

use crate::generate::generate;
use crate::grammar::Grammar;
use crate::replica::Replica;
use crate::schema;

#[test]
fn a_restart_after_any_entry_changes_nothing() {
    let grammar = Grammar::read().unwrap();
    let seeds = match std::env::var("MUSTER_FIRST_SEED") {
        Ok(first) => (first.parse().unwrap()..).take(30),
        Err(_) => (1..).take(3),
    };
    let differences: Vec<String> = seeds.filter_map(|seed| first_difference(&grammar, seed)).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}

fn first_difference(grammar: &Grammar, seed: u64) -> Option<String> {
    let mut running = Cluster::new();
    let mut restarted = Replica::default();
    for (index, entry) in (1..).zip(generate(grammar, FEATURE_LEVEL_MAX, seed).unwrap().entries) {
        running.apply(index, &entry, &mut Changes::default());
        restarted.apply(&entry);
        restarted.restart();
        if let Some((kept, loaded)) =
            derived(&running).into_iter().zip(derived(&restarted.cluster)).find(|(kept, loaded)| kept != loaded)
        {
            let entry = schema::text("Batch", &entry);
            return Some(format!("seed {seed}, entry {index}: {entry}\nrunning:   {kept}\nrestarted: {loaded}"));
        }
    }
    None
}

/// Returns the digest, and the derived state by which apply accepts jobs and placements.
fn derived(cluster: &Cluster) -> Vec<String> {
    let inventory = cluster.inventory();
    let mut parts = vec![
        format!("digest {}", cluster.digest()),
        format!("{:?}", inventory.node_types),
        format!("{:?}", inventory.nodes),
        format!("{:?}", inventory.partitions),
        format!("{:?}", inventory.licenses),
        format!("{:?}", inventory.power),
        format!("{:?}", inventory.layout),
    ];
    for node in cluster.nodes.iter().filter(|node| !node.row.removed) {
        parts.push(format!("{:?} {:?} {:?}", node.line, node.free, node.allocations));
    }
    parts
}
