//! Which links a run cuts, and when.

use crate::oracle::links::Loss;
use crate::sim::bmc::BmcLink;
use crate::sim::chance::Dice;
use crate::sim::faults::{Fault, What};
use crate::sim::site::Shape;

/// The first cut begins then, ms.
const FIRST_MS: u64 = 1_000;
/// A cut outlasts `SlurmdTimeout` and a lease, ms.
const CUT_MS: u64 = 3_500;
/// From one cut to the next, ms. In between, nodes return to the direct path.
const ROUND_MS: u64 = 5_000;
/// So many consecutive seeds share the single links, so that a run stays short.
const PARTS: usize = 4;
/// The single links of a small site, in each direction and with each loss: 3 controllers, 2 nodes and the login host.
const SINGLE_LINKS: usize = 6 * 5 * 2;
/// Rounds of a run with random sets.
const RANDOM_ROUNDS: usize = 5;

/// The faults of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkFaults {
    /// One link after the other.
    Each,
    /// Random sets of links.
    Random,
}

/// One end of a link. Controllers are named by their role when the cut begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    Leader,
    Follower(usize),
    Node(usize),
    Login,
}

impl LinkFaults {
    /// The length of the period with faults, ms.
    pub(crate) fn period_ms(self) -> u64 {
        let rounds = match self {
            Self::Each => SINGLE_LINKS / PARTS,
            Self::Random => RANDOM_ROUNDS,
        };
        start_ms(rounds)
    }
}

pub(in crate::sim) fn plan(seed: u64, shape: &Shape, faults: LinkFaults) -> Vec<Fault> {
    let all = all_cuts(shape);
    let fault = |round, what| Fault { at_ms: start_ms(round), for_ms: CUT_MS, what };
    match faults {
        LinkFaults::Each => {
            let own = all.into_iter().skip(seed as usize % PARTS).step_by(PARTS);
            own.enumerate().map(|(round, what)| fault(round, what)).collect()
        }
        LinkFaults::Random => {
            let mut dice = Dice::new(seed, "links");
            let mut planned = Vec::new();
            for round in 0..RANDOM_ROUNDS {
                for _ in 0..dice.between(2, all.len() as u64 / 3) {
                    planned.push(fault(round, all[dice.index(all.len())]));
                }
                if shape.fencing {
                    let link = if dice.once_in(2) { BmcLink::Cut } else { BmcLink::OneWay };
                    let controller = controllers(shape)[dice.index(shape.replicas)];
                    planned.push(fault(round, What::CutBmcs(controller, link)));
                }
            }
            planned
        }
    }
}

fn start_ms(round: usize) -> u64 {
    FIRST_MS + round as u64 * ROUND_MS
}

fn controllers(shape: &Shape) -> Vec<Host> {
    std::iter::once(Host::Leader).chain((0..shape.replicas - 1).map(Host::Follower)).collect()
}

fn all_cuts(shape: &Shape) -> Vec<What> {
    let mut hosts = controllers(shape);
    hosts.push(Host::Login);
    hosts.extend((0..shape.nodes).map(Host::Node));
    let mut cuts = Vec::new();
    for loss in [Loss::All, Loss::Large] {
        for from in &hosts {
            let others = hosts.iter().filter(|to| *to != from);
            cuts.extend(others.map(|to| What::CutLink(*from, *to, loss)));
        }
    }
    cuts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn four_seeds_cut_each_link_of_the_small_site_once() {
        let shape = Shape::default().with_links(LinkFaults::Each);
        let planned: Vec<Fault> = (7..11).flat_map(|seed| plan(seed, &shape, LinkFaults::Each)).collect();
        assert_eq!(planned.len(), SINGLE_LINKS);
        assert!(all_cuts(&shape).iter().all(|cut| planned.iter().any(|fault| fault.what == *cut)));
        assert!(planned.iter().all(|fault| fault.at_ms + fault.for_ms < shape.safety_ms));
    }
}
