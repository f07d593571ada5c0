//! Scenarios ("stories") with a name, a fixed seed and their own faults. Each is a known way in
//! which such clusters have failed.
//!
//! `sim --story NAME` runs one and prints its trace, `sim --stories` lists them, `tests/stories.rs` runs all of them.

mod a_clock_put_right_as_others_are_asked;
mod a_damaged_log;
mod a_job_that_recovers;
mod a_leader_ahead_of_its_time;
mod a_leader_dies_and_nothing_else;
mod a_leader_restarted_on_old_state;
mod a_leader_without_a_quorum;
mod a_leader_without_a_route_to_bmcs;
mod a_network_fault;
mod a_node_lost_as_it_returns;
mod a_power_cut_as_logs_are_purged;
mod a_power_cut_between_rows_and_log;
mod a_program_put_back;
mod a_spool_wiped_under_living_steps;
mod a_user_who_asks_for_all_he_may;
mod a_wrong_time_server;
mod accounts_under_faults;
mod all_lose_power_thrice;
mod all_nodes_are_away;
mod budgets_under_faults;
mod devices_of_every_manner;
mod disks_replaced_one_after_the_other;
mod features_change_under_plans;
mod gangs_take_turns;
mod late_strike;
mod launches_late_for_their_cancels;
mod leaders_die_at_each_step_of_a_fence;
mod leaders_die_one_after_the_other;
mod leases;
mod munged_dies_at_the_leader;
mod noded_dies_under_steps;
mod nodes_return_as_they_are_given_up;
mod only_one_follower_gets_large_packets;
mod repairs;
mod retries_that_must_not_be_carried_out;
mod the_dead_return_after_forced_recovery;
mod two_reinstalled_replicas;
mod witnesses;

use super::bmc::{BmcLink, Manner};
use super::faults::{Fault, What};
use super::moment::{Moment, Step};
use super::training::Training;

/// See the module.
#[derive(Debug, PartialEq, Eq)]
pub struct Story {
    /// The name of its file, or one of several in the file.
    pub name: &'static str,
    /// Decides everything that the story does not define.
    pub seed: u64,
    /// Controllers.
    pub replicas: usize,
    /// Fence devices, if there are any.
    pub(super) devices: Option<Devices>,
    /// The links to them of the leader that makes the first call.
    pub(super) leaders_bmc_links: BmcLink,
    /// Whether its faults cut links, so that P13 is checked.
    pub(super) cuts_links: bool,
    /// Whether nodes keep leases.
    pub(super) leases: bool,
    /// Whether six nodes keep leases, and extend those of each other.
    pub(super) witnesses: bool,
    /// Whether jobs take turns on the cores of only two nodes.
    pub(super) gangs: bool,
    /// Whether there are accounts, limits and preemption.
    pub(super) accounts: bool,
    /// Whether there are power budgets.
    pub(super) budgets: bool,
    /// Whether the features of a node change while jobs are planned for it.
    pub(super) images: bool,
    /// A job that recovers by itself.
    pub(super) training: Option<Training>,
    /// Faults, in order of time.
    pub(super) faults: &'static [Fault],
    /// More faults, which begin when the condition is true.
    pub(super) then: Option<(Moment, &'static [Fault])>,
    /// Whether a client repeats requests in invalid ways.
    pub(super) repeats: bool,
    /// Whether a user sends the most expensive valid requests.
    pub(super) heavy: bool,
    /// Whether a job runs on the first node from before the first fault, for the whole story.
    pub(super) lasting: bool,
    /// Whether all nodes are away for longer than the time limits of some jobs, whose recorded times are then checked.
    pub(super) outlasts_limits: bool,
    /// Whether controllers start with the older program.
    pub(super) upgrades: bool,
    /// Counts that must not be 0. Otherwise the story did not test its subject.
    pub(super) must_reach: &'static [&'static str],
    /// Counts that must be 0.
    pub(super) must_not_reach: &'static [&'static str],
}

/// The fence devices of all nodes in a story.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Devices {
    /// Behaviour of the devices of the first level.
    pub(super) manner: Manner,
    /// `MaxFences`.
    pub(super) max_fences: u32,
    /// `FenceDelay` and `FenceRetry`, seconds.
    pub(super) wait_s: u32,
}

/// All stories.
pub const ALL: [&Story; 72] = [
    &a_clock_put_right_as_others_are_asked::STORY,
    &a_damaged_log::STORY,
    &a_job_that_recovers::SILENT_NODE,
    &a_job_that_recovers::SILENT_NODE_WITHOUT_BMC,
    &a_job_that_recovers::RANKS_NOTICE_FIRST,
    &a_job_that_recovers::GPU_AND_HANG,
    &a_job_that_recovers::DAEMONS_RESTART,
    &a_job_that_recovers::HOPELESS,
    &a_job_that_recovers::BAD_NODE,
    &a_job_that_recovers::ONE_USER,
    &a_job_that_recovers::BAD_PROLOGS,
    &a_leader_ahead_of_its_time::STORY,
    &a_leader_dies_and_nothing_else::STORY,
    &a_leader_restarted_on_old_state::STORY,
    &a_leader_without_a_quorum::STORY,
    &a_leader_without_a_route_to_bmcs::CUT,
    &a_leader_without_a_route_to_bmcs::ONE_WAY,
    &a_leader_without_a_route_to_bmcs::LEADER_DIES,
    &a_network_fault::STORY,
    &a_node_lost_as_it_returns::STORY,
    &a_power_cut_as_logs_are_purged::STORY,
    &a_power_cut_between_rows_and_log::STORY,
    &a_program_put_back::STORY,
    &a_spool_wiped_under_living_steps::STORY,
    &a_user_who_asks_for_all_he_may::STORY,
    &a_wrong_time_server::STORY,
    &accounts_under_faults::STORY,
    &all_lose_power_thrice::STORY,
    &all_nodes_are_away::CUT_OFF,
    &all_nodes_are_away::WITHOUT_POWER,
    &all_nodes_are_away::LEADER_DIES,
    &all_nodes_are_away::FEWER_THAN_MAX_FENCES,
    &budgets_under_faults::STORY,
    &devices_of_every_manner::SLOW,
    &devices_of_every_manner::DEAD,
    &devices_of_every_manner::LYING,
    &devices_of_every_manner::DOUBLED,
    &disks_replaced_one_after_the_other::STORY,
    &features_change_under_plans::STORY,
    &gangs_take_turns::STORY,
    &late_strike::STORY,
    &launches_late_for_their_cancels::STORY,
    &leases::CUT_OFF,
    &leases::NEXT_LEADER,
    &leases::NO_QUORUM,
    &leases::RENEWED,
    &leases::FENCED,
    &leases::HUNG_DAEMON,
    &leases::HUNG_SPOOL,
    &leases::HUNG_SPOOL_CUT_OFF,
    &leaders_die_at_each_step_of_a_fence::REQUESTED,
    &leaders_die_at_each_step_of_a_fence::CALLED,
    &leaders_die_at_each_step_of_a_fence::STRUCK,
    &leaders_die_at_each_step_of_a_fence::ASKED,
    &leaders_die_at_each_step_of_a_fence::CONFIRMED,
    &leaders_die_one_after_the_other::STORY,
    &munged_dies_at_the_leader::STORY,
    &nodes_return_as_they_are_given_up::STORY,
    &noded_dies_under_steps::STORY,
    &only_one_follower_gets_large_packets::STORY,
    &repairs::LEADER_THEN_FOLLOWER,
    &repairs::TWO_OF_FIVE,
    &repairs::TWO_OF_THREE,
    &repairs::REVERTED,
    &repairs::HISTORY_OF_LEADER,
    &repairs::ALL_HISTORIES,
    &repairs::NO_EVIDENCE_NO_ROOM,
    &retries_that_must_not_be_carried_out::STORY,
    &the_dead_return_after_forced_recovery::STORY,
    &two_reinstalled_replicas::STORY,
    &witnesses::OUTAGE,
    &witnesses::SPLIT,
];

/// Defaults for most stories.
const PLAIN: Story = Story {
    name: "",
    seed: 0,
    replicas: 3,
    devices: None,
    leaders_bmc_links: BmcLink::Up,
    cuts_links: false,
    leases: false,
    witnesses: false,
    gangs: false,
    accounts: false,
    budgets: false,
    images: false,
    training: None,
    faults: &[],
    then: None,
    repeats: false,
    heavy: false,
    lasting: false,
    outlasts_limits: false,
    upgrades: false,
    must_reach: &[],
    must_not_reach: &[],
};

/// Devices that work.
const WORKING: Option<Devices> = Some(Devices { manner: Manner::Well, max_fences: 3, wait_s: 1 });

/// The fault `what` at `at_ms`, for `for_ms`.
const fn fault(at_ms: u64, for_ms: u64, what: What) -> Fault {
    Fault { at_ms, for_ms, what }
}

impl Story {
    /// Finds a story by name.
    pub fn named(name: &str) -> Option<&'static Story> {
        ALL.into_iter().find(|story| story.name == name)
    }

    /// States that the story should reach and did not. `reached`: the count of each state. Only an error with the
    /// story's own seed, because another seed may change the course.
    pub(super) fn untold(&self, reached: impl Fn(&str) -> u64) -> Vec<String> {
        let missing = self.must_reach.iter().filter(|state| reached(state) == 0);
        missing.map(|state| format!("the story was not told: no {state}")).collect()
    }

    /// States that the story must not reach with any seed, and did.
    pub(super) fn unwanted(&self, reached: impl Fn(&str) -> u64) -> Vec<String> {
        let unwanted = self.must_not_reach.iter().filter(|state| reached(state) != 0);
        unwanted.map(|state| format!("the story ended otherwise: {state}")).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stories_are_told_in_the_order_of_time_and_named_once() {
        for story in ALL {
            assert!(story.faults.is_sorted_by_key(|fault| fault.at_ms), "{}", story.name);
            assert_eq!(ALL.iter().filter(|other| other.name == story.name).count(), 1, "{}", story.name);
            let known = |state: &&str| super::super::states::STATES.contains(state);
            assert!(story.must_reach.iter().all(known), "{}: {:?}", story.name, story.must_reach);
            assert!(story.must_not_reach.iter().all(known), "{}: {:?}", story.name, story.must_not_reach);
        }
    }
}
