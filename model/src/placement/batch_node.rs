//! `sbatch --batch`: which of a job's nodes runs the script. It does not change which nodes the job gets.

use muster_proto::durable::{Allocation, Request};

use crate::inventory::Inventory;
use crate::placement::constraint::Constraint;
use crate::placement::features::Features;

/// Whether `--constraint` names all features of `--batch`. With `|`, one of them is enough.
pub(crate) fn is_valid(request: &Request) -> bool {
    let text = &request.options().batch_features;
    if text.is_empty() {
        return true;
    }
    let (Some(constraint), Ok(_)) = (Constraint::parse(&request.features), Features::parse(text)) else { return false };
    let known: Vec<&str> = constraint.names().collect();
    let mut names = text.split(['&', '|']);
    if text.contains('|') { names.any(|name| known.contains(&name)) } else { names.all(|name| known.contains(&name)) }
}

/// The index of the first node with these features, or else of the first node. `None`: the job has no `--batch`.
pub(crate) fn choose(request: &Request, allocation: &Allocation, inventory: &Inventory) -> Option<u32> {
    let wanted = Features::parse(&request.options().batch_features).ok().filter(|it| *it != Features::Any)?;
    let matching = inventory.positions_in(allocation).find(|at| wanted.matches(&inventory.node_type(*at).features));
    matching.map(|at| inventory.node(at).index).or(allocation.nodes.first().map(|share| share.node))
}
