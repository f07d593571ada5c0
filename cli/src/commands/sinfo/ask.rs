//! Sends one request, and prints its listing.

use std::sync::Arc;

use muster_dialect::format::Format;
use muster_fields::records::{Line, Node, Reservation};
use muster_fields::text::{Durations, Listing, reservation_lines};
use muster_fields::{Field, json};
use muster_proto::wire::{NodeList, PartitionInfo};

use super::group;
use super::query::ListQuery;
use crate::connect::{Reach, Refusal, Reporter, listing_to_stdout, to_stdout, wanted_clusters};
use crate::listing::Options;

pub(super) async fn once(reach: &Reach, query: &ListQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    match listing(reach, query, options).await {
        Ok(code) => code,
        Err(refusal) => {
            refusal.before.iter().for_each(|line| reporter.error(line));
            reporter.bare(&format!("slurm_load_partitions: {}", refusal.text));
            1
        }
    }
}

/// `-T`
pub(super) async fn reservations(reach: &Reach, query: &ListQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    match reach.client.reservations().await {
        Ok(list) => {
            let all: Vec<_> = list.reservations.into_iter().map(Reservation::new).collect();
            if let Some(notation) = query.notation {
                return notation.print(reach, |out| json::reservations(out, &all, list.now_ms));
            }
            let printer = options.printer(list.now_ms, Durations::Infinite);
            u8::from(!to_stdout(&reservation_lines(&all, !options.parsed.has("noheader"), &printer)))
        }
        Err(refusal) => {
            reporter.bare(&format!("slurm_load_reservations: {}", refusal.text));
            1
        }
    }
}

async fn listing(reach: &Reach, query: &ListQuery, options: Options<'_>) -> Result<u8, Refusal> {
    let (NodeList { nodes, now_ms, .. }, partitions) = reach.client.nodes_and_partitions().await?;
    let partitions: Vec<_> = partitions.into_iter().map(Arc::new).collect();
    // Slurm's listing knows the name only from `--clusters`.
    let unnamed = if query.notation.is_some() { "" } else { "N/A" };
    let cluster: Arc<str> =
        Arc::from(if wanted_clusters(options.parsed, "clusters").is_some() { reach.cluster.as_str() } else { unnamed });
    let nodes: Vec<_> = nodes.into_iter().map(|info| Arc::new(Node::new(info, &cluster))).collect();
    let mut listing = Listing { format: query.listing.format.clone(), order: Vec::new(), ..query.listing };
    fit(&mut listing.format, &partitions, &nodes);
    let lines = group::lines(&partitions, &nodes, query);
    if let Some(notation) = query.notation {
        return Ok(notation.print(reach, |out| json::lines(out, &lines, now_ms)));
    }
    Ok(u8::from(!listing_to_stdout([listing.print(&lines, &options.printer(now_ms, Durations::Infinite))])))
}

/// Columns of built-in formats that are as wide as their longest text.
fn fit(format: &mut Format<&'static Field<Line>>, partitions: &[Arc<PartitionInfo>], nodes: &[Arc<Node>]) {
    let marked = |partition: &Arc<PartitionInfo>| partition.name.chars().count() + usize::from(partition.is_default);
    let partition = partitions.iter().map(marked).max().unwrap_or(0);
    let node = nodes.iter().map(|node| node.row.name.chars().count()).max().unwrap_or(0);
    format.fit(|field| match field.name {
        "Partition" => Some(partition),
        "NodeList" => Some(node),

        _ => None,
    });
}
