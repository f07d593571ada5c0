//! The faults of a run and their times, which follow from the seed.

use super::bad_day;
use super::bmc::BmcLink;
use super::chance::{Dice, mixed};
use super::links::{self, Host};
use super::repairs::{self, Harm};
use super::site::Shape;
use super::training::{self, Training};
use crate::oracle::links::Loss;

/// One fault. It ends after `for_ms`, or when everything is healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fault {
    /// Time since the cluster was complete, virtual ms.
    pub(crate) at_ms: u64,
    /// Duration, ms.
    pub(crate) for_ms: u64,
    /// Kind of fault.
    pub(crate) what: What,
}

/// Kinds of faults. Controllers and nodes are given by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum What {
    /// Power cut of the leader.
    CrashLeader,
    /// munged dies on the leader's host, and is restarted at the end.
    KillMunged,
    /// Power cut of one controller.
    CrashController(usize),
    /// Power cut of every controller.
    CrashAll,
    /// The leader and the other controllers cannot reach each other. Clients and nodes can reach the leader.
    IsolateLeader,
    /// The same, and this node can only reach that leader.
    IsolateLeaderWith(usize),
    /// One controller is cut off from all hosts.
    CutController(usize),
    /// Messages from one controller to another are lost, but not in the other direction.
    OneWay(usize, usize),
    /// Two controllers can only reach each other through the others.
    Bridge(usize, usize),
    /// The same for a short time, as part of a flapping link.
    Flap(usize, usize),
    /// The link from the first host to the second loses packets.
    CutLink(Host, Host, Loss),
    /// The link between a controller and all fence devices loses packets.
    CutBmcs(Host, BmcLink),
    /// Clients cannot reach one controller.
    CutLogin(usize),
    /// The leader's messages to clients are lost, but not in the other direction. Clients repeat
    /// requests that were carried out.
    MuteLeader,
    /// Power cut of a node: its processes die, and it boots again.
    RebootNode(usize),
    /// SIGKILL of noded: its processes continue.
    KillNoded(usize),
    /// A node is cut off from all controllers. Its processes continue.
    CutNode(usize),
    /// A node that was cut off can reach all controllers again, earlier than planned.
    Rejoin(usize),
    /// A node's messages to controllers are lost, but not in the other direction.
    MuteNode(usize),
    /// Messages of controllers to a node are lost, but not in the other direction.
    DeafenNode(usize),
    /// noded is killed, and its directory removed. Its processes continue.
    WipeSpool(usize),
    /// The leader's clock jumps ahead by this many ms.
    LeaderClockAhead(i64),
    /// The clock of one controller jumps by this many ms, and back at the end.
    ClockJump(usize, i64),
    /// The same for the clocks of all controllers.
    AllClocksJump(i64),
    /// A controller gets an empty disk. Only if all others have their data.
    WipeDisk(usize),
    /// A controller's disk loses synced data, and is later replaced by an empty one. Only
    /// if all others have their data.
    DamageDisk(usize),
    /// The store of a controller is damaged or reverted.
    HarmStore(Host, Harm),
    /// One controller has a full disk.
    FullDisk(usize),
    /// Every sync fails at one controller.
    FailSyncs(usize),
    /// A controller is upgraded and restarted.
    Upgrade(usize),
    /// A controller is downgraded and restarted.
    Downgrade(usize),
    /// An administrator wants to raise the feature level.
    RaiseLevel,
    /// Power cut of the leader, which restarts at once and cannot reach the other controllers.
    /// Clients and nodes can reach it.
    LeaderReturnsAlone,
    /// All controllers except the leader lose power, and return with empty disks: the majority is lost.
    ReinstallOthers,
    /// All controllers except the leader lose power. Later one of them returns with its data,
    /// and the others with empty disks.
    LoseOthers,
    /// Forced recovery: the only remaining controller continues alone.
    Recover,
    /// All controllers lose their disks, and the first one restores the saved snapshot.
    Restore,
    /// Messages take up to this many ms.
    SlowNet(u64),
    /// Each sync of a controller's disk takes this many ms.
    SlowDisk(usize, u64),
    /// The same for the disks of all controllers.
    AllDisksSlow(u64),
    /// Each message between controllers takes this many ms.
    Distance(u64),
    /// The leader's host answers no packet and closes no connection, as without power.
    SilentLeader,
    /// noded answers nothing, and closes no connection. Its processes continue.
    HangNoded(usize),
    /// No write to a node's spool returns. noded and its processes continue.
    HangSpool(usize),
    /// All controllers restart with another Raft port, and keep it.
    MoveControllers,
    /// A node's host answers no packet and closes no connection. Its processes continue.
    SilentNode(usize),
    /// A node loses a GPU for good.
    LoseGpu(usize),
    /// Every job fails at once on this node, for good.
    BreakNode(usize),
    /// The prolog of this node fails from now on.
    BreakProlog(usize),
    /// The script of the job that recovers makes no more progress.
    HangScript,
    /// That script exits with 1, as it does when its ranks have lost one of theirs.
    FailScript,
    /// The jobs of a node wait for a shared service, and make no progress until it returns.
    StallJobs(usize),
}

impl What {
    /// For coverage counts.
    pub(crate) fn name(self) -> &'static str {
        match self {
            What::CrashLeader => "leader crashes",
            What::KillMunged => "deaths of munged",
            What::CrashController(_) => "controller crashes",
            What::CrashAll => "power cuts of all controllers",
            What::IsolateLeader => "isolated leaders",
            What::IsolateLeaderWith(_) => "leaders isolated with a node",
            What::CutController(_) => "controllers cut off",
            What::OneWay(..) => "one-way partitions",
            What::Bridge(..) => "bridges between controllers",
            What::Flap(..) => "links that flap",
            What::CutLink(.., Loss::All) => "links cut",
            What::CutLink(.., Loss::Large) => "links that lose large packets",
            What::CutBmcs(..) => "links to fence devices cut",
            What::CutLogin(_) => "clients cut off",
            What::MuteLeader => "leaders without a voice",
            What::RebootNode(_) => "node reboots",
            What::KillNoded(_) => "noded kills",
            What::CutNode(_) => "nodes cut off",
            What::Rejoin(_) => "nodes that reach controllers again",
            What::MuteNode(_) => "nodes without a voice",
            What::DeafenNode(_) => "nodes that hear nothing",
            What::WipeSpool(_) => "wiped spools",
            What::LeaderClockAhead(_) => "leaders' clocks ahead",
            What::ClockJump(..) => "clocks that jump",
            What::AllClocksJump(_) => "jumps of all clocks",
            What::WipeDisk(_) => "disks replaced",
            What::DamageDisk(_) => "disks that lost what was synced",
            What::HarmStore(..) => "harmed stores",
            What::FullDisk(_) => "full disks",
            What::FailSyncs(_) => "disks that fail to sync",
            What::Upgrade(_) => "programs upgraded",
            What::Downgrade(_) => "programs put back",
            What::RaiseLevel => "levels to be raised",
            What::LeaderReturnsAlone => "leaders that return alone",
            What::ReinstallOthers => "majorities reinstalled",
            What::LoseOthers => "majorities lost",
            What::Recover => "forced recoveries",
            What::Restore => "restores",
            What::SlowNet(_) => "slow networks",
            What::SlowDisk(_, STALLED_MS..) => "stalled disks",
            What::SlowDisk(..) => "slow disks",
            What::AllDisksSlow(_) => "slow disks at all controllers",
            What::Distance(_) => "distant controllers",
            What::SilentLeader => "silent leaders",
            What::HangNoded(_) => "hung node daemons",
            What::HangSpool(_) => "hung spools",
            What::MoveControllers => "moves of all controllers",
            What::SilentNode(_) => "silent nodes",
            What::LoseGpu(_) => "lost GPUs",
            What::BreakNode(_) => "nodes that fail every job",
            What::BreakProlog(_) => "nodes whose prolog fails",
            What::HangScript => "hung scripts",
            What::FailScript => "failed scripts",
            What::StallJobs(_) => "nodes with stalled jobs",
        }
    }
}

/// A sync that takes this long, ms, counts as a stall.
pub(crate) const STALLED_MS: u64 = 1_000;
/// One year, ms.
const YEAR_MS: i64 = 365 * 24 * 3_600 * 1_000;
/// One in this many runs with changes has downgrades.
const PUT_BACK_EVERY: u64 = 4;
/// One in this many runs has broken or flapping links between controllers.
const BROKEN_LINKS_EVERY: u64 = 3;
/// Largest number of interruptions of a flapping link, their length, and the time between them, ms.
const FLAPS_MAX: u64 = 20;
const FLAP_MS: (u64, u64) = (20, 400);
/// Pause between two faults, ms.
const PAUSE_MS: (u64, u64) = (200, 1_800);

/// All faults of a run, in order of their start.
pub(crate) fn plan(seed: u64, shape: &Shape) -> Vec<Fault> {
    if let Some(story) = shape.story {
        return story.faults.to_vec();
    }
    if let Some(faults) = shape.links {
        return links::plan(seed, shape, faults);
    }
    if shape.training == Some(Training::Fleet) {
        return training::outages::plan(seed, shape);
    }
    let mut dice = Dice::new(seed, "faults");
    let mut faults = Vec::new();
    let mut at_ms = dice.between(300, 1_500);
    while shape.faults && at_ms < shape.safety_ms {
        let of_changes = shape.changes && dice.once_in(2);
        let what = if of_changes { what_changes(&mut dice, shape) } else { what(&mut dice, shape) };
        faults.push(Fault { at_ms, for_ms: duration(&mut dice, what), what });
        at_ms += dice.between(PAUSE_MS.0, PAUSE_MS.1);
    }
    if shape.changes {
        // In most runs all controllers are upgraded at some time, so that the new level can be put in force.
        faults.extend((0..shape.replicas).map(|one| {
            let at_ms = dice.between(500, shape.safety_ms);
            Fault { at_ms, for_ms: dice.between(50, 1_000), what: What::Upgrade(one) }
        }));
        faults.extend(plan_downgrades(seed, shape));
    }
    faults.extend(plan_broken_links(seed, shape));
    faults.extend(training::plan(seed, shape));
    faults.extend(repairs::plan(seed, shape));
    if shape.restore {
        let at_ms = dice.between(7_000, 12_000);
        faults.push(Fault { at_ms, for_ms: 100, what: What::Restore });
        // The disaster is often a power cut, which reboots the nodes too.
        if seed % 2 == 1 {
            faults.extend((0..shape.nodes).map(|node| Fault { at_ms, for_ms: 1_000, what: What::RebootNode(node) }));
        }
    }
    if shape.bad_day {
        faults = bad_day::after(faults, seed, shape);
    }
    faults.sort_by_key(|fault| fault.at_ms);
    faults
}

/// In some runs, the link between two controllers is broken or flapping, while others reach both.
fn plan_broken_links(seed: u64, shape: &Shape) -> Vec<Fault> {
    if !shape.faults || shape.replicas < 3 || !mixed(seed, "broken links").is_multiple_of(BROKEN_LINKS_EVERY) {
        return Vec::new();
    }
    let mut dice = Dice::new(seed, "broken links");
    let mut faults = Vec::new();
    for _ in 0..dice.between(1, 4) {
        let one = dice.index(shape.replicas);
        let other = (one + 1 + dice.index(shape.replicas - 1)) % shape.replicas;
        let mut at_ms = dice.between(500, shape.safety_ms);
        if dice.once_in(2) {
            faults.push(Fault { at_ms, for_ms: dice.between(500, 5_000), what: What::Bridge(one, other) });
            continue;
        }
        for _ in 0..dice.between(2, FLAPS_MAX) {
            let for_ms = dice.between(FLAP_MS.0, FLAP_MS.1);
            faults.push(Fault { at_ms, for_ms, what: What::Flap(one, other) });
            at_ms += for_ms + dice.between(FLAP_MS.0, FLAP_MS.1);
        }
    }
    faults.retain(|fault| fault.at_ms < shape.safety_ms);
    faults
}

/// In some runs, an upgrade is cancelled at some controllers, or the old program is installed again too late.
fn plan_downgrades(seed: u64, shape: &Shape) -> Vec<Fault> {
    // From a random number of its own, so that runs without downgrades stay the same.
    if !mixed(seed, "programs put back").is_multiple_of(PUT_BACK_EVERY) {
        return Vec::new();
    }
    let mut dice = Dice::new(seed, "programs put back");
    let count = dice.between(1, 4);
    let downgrade = |_| {
        let at_ms = dice.between(shape.safety_ms / 4, shape.safety_ms);
        Fault { at_ms, for_ms: dice.between(50, 1_000), what: What::Downgrade(dice.index(shape.replicas)) }
    };
    (0..count).map(downgrade).collect()
}

fn what(dice: &mut Dice, shape: &Shape) -> What {
    let one = dice.index(shape.replicas);
    let node = dice.index(shape.nodes);
    match dice.between(0, 26) {
        0..=3 => What::CrashLeader,
        4 => What::CrashController(one),
        5 => What::CrashAll,
        6 | 7 => What::IsolateLeader,
        8 => What::CutController(one),
        9 => What::OneWay(one, (one + 1 + dice.index(shape.replicas)) % shape.replicas),
        10 => What::CutLogin(one),
        11..=13 => What::RebootNode(node),
        14 | 15 => What::KillNoded(node),
        16 | 17 | 23 | 24 => What::CutNode(node),
        18 => What::SlowNet(dice.between(10, 80)),
        19 | 20 => What::MuteLeader,
        21 => What::MuteNode(node),
        22 => What::DeafenNode(node),
        _ => What::SlowDisk(one, dice.between(2, 40)),
    }
}

fn what_changes(dice: &mut Dice, shape: &Shape) -> What {
    let one = dice.index(shape.replicas);
    match dice.between(0, 13) {
        0..=2 => What::WipeDisk(one),
        3 => What::DamageDisk(one),
        4 => What::FullDisk(one),
        5 => What::FailSyncs(one),
        6 | 7 => What::SlowDisk(one, dice.between(STALLED_MS, 5_000)),
        8 => What::ClockJump(one, i64::try_from(dice.between(0, 20_000)).expect("small") - 10_000),
        9 => What::LeaderClockAhead(YEAR_MS),
        _ => What::Upgrade(one),
    }
}

fn duration(dice: &mut Dice, what: What) -> u64 {
    match what {
        What::CrashLeader | What::CrashController(_) | What::CrashAll => dice.between(50, 2_500),
        What::WipeDisk(_) | What::Upgrade(_) => dice.between(50, 1_500),
        What::DamageDisk(_) | What::FullDisk(_) | What::FailSyncs(_) => dice.between(500, 3_000),
        What::KillNoded(_) | What::WipeSpool(_) => dice.between(10, 1_500),
        What::RebootNode(_) => dice.between(200, 4_000),
        // Often longer than SlurmdTimeout, so that the node is lost.
        What::CutNode(_) | What::MuteNode(_) | What::DeafenNode(_) => dice.between(1_000, 7_000),
        _ => dice.between(200, 4_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_same_faults_and_another_seed_others() {
        let shape = Shape::default();
        assert_eq!(plan(1, &shape), plan(1, &shape));
        assert_ne!(plan(1, &shape), plan(2, &shape));
        assert_eq!(plan(1, &Shape { faults: false, ..shape }), Vec::new());
    }
}
