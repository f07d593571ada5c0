//! `muster why`: the reservations that keep a job from nodes with free CPUs.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::{date, hostlist};
use muster_fields::own::Mentions;
use muster_model::cluster::{Cluster, Job, Node};
use muster_model::config::Partition;
use muster_model::policy::partition::time_limit_s;
use muster_model::policy::reservation::Reservation;
use muster_model::policy::reserved::Stay;

use super::why_privacy::Privacy;

/// For a job that waits for resources.
pub(super) struct Reserved {
    pub(super) sentences: Vec<String>,
    /// Whether jobs run on the nodes that it could use.
    pub(super) are_nodes_in_use: bool,
}

pub(super) fn reserved(
    cluster: &Cluster,
    job: &Job,
    now_ms: u64,
    privacy: &Privacy,
    mentions: &mut Mentions,
) -> Reserved {
    let (class, all) = (&job.interned().class, cluster.reservations.in_force());
    let choices = all.choices(class, &cluster.accounting, &cluster.inventory());
    let own = choices.first().copied().flatten().filter(|_| !class.reservation.is_empty()).map(|it| &**it);
    if let Some(own) = own.filter(|own| now_ms < own.window(now_ms).start && !own.is_open(now_ms)) {
        let sentence = match privacy.shows_reservation(&own.row.name) {
            true => {
                format!("Its reservation {} begins at {}.", own.row.name, local(own.window(now_ms).start, mentions))
            }
            false => "Its reservation has not begun.".to_owned(),
        };
        return Reserved { sentences: vec![sentence], are_nodes_in_use: false };
    }
    let partitions: Vec<_> = class.partitions.iter().filter_map(|name| cluster.partitions.get(name)).collect();
    let limit_s = partitions.iter().map(|it| time_limit_s(class, it)).min().unwrap_or(0);
    let stay = Stay::new(own, now_ms, limit_s);
    let mut nodes = possible_nodes(cluster, job, &partitions);
    nodes.retain(|node| own.is_none_or(|own| !own.confines() || own.cores_on(node.index()).is_some()));
    let is_choice = |other: &Reservation| {
        let has_time = partitions.iter().any(|rules| other.has_time_for(class, rules, now_ms));
        has_time && choices.iter().flatten().any(|it| it.row.id == other.row.id)
    };
    let others = all.iter().filter(|other| !is_choice(other) && stay.meets(other));
    let sentences = others.filter_map(|other| {
        let is_kept = |node: &&&Arc<Node>| {
            let own = own.filter(|own| own.cores_on(node.index()).is_some());
            other.cores_on(node.index()).is_some() && other.keeps_out(own) && !node.free_for_jobs().cores.is_empty()
        };
        let kept: Vec<&str> = nodes.iter().filter(is_kept).map(|node| node.name()).collect();
        if kept.is_empty() {
            return None;
        }
        if !privacy.shows_reservation(&other.row.name) {
            return Some((u64::MAX, "Some of the nodes that it could use are reserved.".to_owned()));
        }
        let nodes = if privacy.shows_nodes { mentions.nodes(hostlist::fold(&kept)) } else { "some nodes".to_owned() };
        Some((other.window(now_ms).start, sentence(other, &nodes, now_ms, mentions)))
    });
    Reserved {
        sentences: sentences.collect::<BTreeSet<_>>().into_iter().map(|(_, sentence)| sentence).collect(),
        are_nodes_in_use: nodes.iter().any(|node| node.allocated_cpus() != 0),
    }
}

/// The usable nodes of its partitions, as far as `--nodelist` and `--exclude` leave them.
fn possible_nodes<'a>(cluster: &'a Cluster, job: &Job, partitions: &[&Arc<Partition>]) -> Vec<&'a Arc<Node>> {
    let request = &job.spec().request;
    let names = |list: &str| hostlist::parse(list).unwrap_or_default().into_iter().collect::<BTreeSet<String>>();
    let (required, excluded) = (names(&request.required_nodes), names(&request.excluded_nodes));
    let needs_others = required.is_empty() || required.len() < request.min_nodes as usize;
    let indices: BTreeSet<u32> = partitions.iter().flat_map(|it| &it.nodes).copied().collect();
    let nodes = indices.into_iter().filter_map(|index| cluster.nodes.get(index)).filter(|node| node.is_usable());
    nodes.filter(|node| required.contains(node.name()) || needs_others && !excluded.contains(node.name())).collect()
}

fn sentence(reservation: &Reservation, nodes: &str, now_ms: u64, mentions: &mut Mentions) -> String {
    let (name, window) = (&reservation.row.name, reservation.window(now_ms));
    let (start, end) = (local(window.start, mentions), local(window.end, mentions));
    match reservation.is_active(now_ms) {
        true => format!("Reservation {name} keeps it from {nodes} until {end}."),
        false => {
            format!(
                "Reservation {name} has {nodes} from {start} until {end}, and the job's time limit reaches into that."
            )
        }
    }
}

/// In this controller's time zone. The reader writes it in its own.
fn local(ms: u64, mentions: &mut Mentions) -> String {
    mentions.time(ms, date::iso((ms / 1_000).cast_signed(), &muster_channel::time_zone()))
}
