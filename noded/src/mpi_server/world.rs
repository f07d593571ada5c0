//! Where the ranks of the step are.

use muster_proto::wire::MpiWorld;

pub(super) struct World {
    /// `JOB.STEP`.
    pub(super) name: String,
    pub(super) nodes: Vec<String>,
    /// Positions in `nodes`.
    pub(super) node_of_rank: Vec<u32>,
    /// The position of this node.
    pub(super) node: u32,
    /// The ranks on this node, by local task number.
    pub(super) ranks: Vec<u32>,
}

impl World {
    /// `None` if srun's message contradicts itself or the ranks of this node.
    pub(super) fn new(MpiWorld { name, nodes, node_of_rank }: MpiWorld, ranks: Vec<u32>) -> Option<Self> {
        let node = *node_of_rank.get(*ranks.first()? as usize)?;
        let is_valid = node_of_rank.iter().all(|node| (*node as usize) < nodes.len())
            && ranks.iter().all(|rank| node_of_rank.get(*rank as usize) == Some(&node));
        is_valid.then_some(Self { name, nodes, node_of_rank, node, ranks })
    }

    pub(super) fn size(&self) -> u32 {
        self.node_of_rank.len() as u32
    }

    /// The ranks of each node, ascending.
    pub(super) fn ranks_by_node(&self) -> Vec<Vec<u32>> {
        let mut ranks = vec![Vec::new(); self.nodes.len()];
        (0..).zip(&self.node_of_rank).for_each(|(rank, node)| ranks[*node as usize].push(rank));
        ranks
    }

    /// MPICH's `PMI_process_mapping`: blocks of (first node, nodes, ranks on each), in the order of the ranks.
    pub(super) fn mapping(&self) -> String {
        let mut blocks: Vec<(u32, u32, usize)> = Vec::new();
        for run in self.node_of_rank.chunk_by(|one, next| one == next) {
            match blocks.last_mut() {
                Some((first, nodes, each)) if *first + *nodes == run[0] && *each == run.len() => *nodes += 1,
                _ => blocks.push((run[0], 1, run.len())),
            }
        }
        let blocks: String = blocks.iter().map(|(first, nodes, each)| format!(",({first},{nodes},{each})")).collect();
        format!("(vector{blocks})")
    }
}

/// `0,1,4`.
pub(super) fn list(ranks: &[u32]) -> String {
    ranks.iter().map(u32::to_string).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// As the first of three nodes sees it.
    pub(in crate::mpi_server) fn world(node_of_rank: &[u32]) -> Option<World> {
        let nodes = ["a", "b", "c"].map(String::from).to_vec();
        let ranks = (0..).zip(node_of_rank).filter(|(_, node)| **node == 0).map(|(rank, _)| rank).collect();
        World::new(MpiWorld { name: "7.0".into(), nodes, node_of_rank: node_of_rank.to_vec() }, ranks)
    }

    #[test]
    fn the_mapping_describes_any_layout() {
        let mapping = |nodes: &[u32]| world(nodes).unwrap().mapping();
        assert_eq!(mapping(&[0, 0, 1, 1, 2]), "(vector,(0,2,2),(2,1,1))");
        assert_eq!(mapping(&[0, 1, 2, 0, 1]), "(vector,(0,3,1),(0,2,1))");
        assert_eq!(mapping(&[2, 0, 0, 1]), "(vector,(2,1,1),(0,1,2),(1,1,1))");
        assert!(world(&[0, 3]).is_none(), "there is no such node");
    }
}
