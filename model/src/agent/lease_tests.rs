//! Facts about the node's lease.

use muster_proto::durable::{EndCause, JobSpec, StepExit, StepSpec};
use muster_proto::wire::{self, order, report};

use super::*;

const OPTIONS: AgentOptions =
    AgentOptions { kill_wait_s: 30, prolog: false, epilog: false, has_freezer: false, names_proof: true };
const LEASE_MS: u64 = 20_000;
const KEY: AttemptKey = AttemptKey { sluid: 100, attempt: 1 };
const BATCH: u32 = 0xffff_fffb;
const STEP: StepKey = StepKey { attempt: KEY, step: BATCH };

fn fencing_token() -> Option<wire::FencingToken> {
    Some(wire::FencingToken { cluster_id: vec![1; 16].into(), generation: 1, term: 5, log_index: 0 })
}

fn registered(recorded_ms: u64, wanted_ms: u64) -> Input {
    let (lease_ms, lease_wanted_ms) = (recorded_ms, wanted_ms);
    let fencing_token = fencing_token();
    let registered =
        wire::Registered { fencing_token, node: 3, epoch: 7, lease_ms, lease_wanted_ms, ..Default::default() };
    Input::Registered(Box::new(registered))
}

fn order(body: order::Body) -> Input {
    let fencing_token = fencing_token();
    let (sluid, attempt) = (KEY.sluid, KEY.attempt);
    Input::Order(Box::new(wire::Order { fencing_token, epoch: 7, node: 3, sluid, attempt, body: Some(body) }))
}

/// An order that includes the batch step.
fn prepare() -> Input {
    let spec = Some(StepSpec { step_id: BATCH, ..StepSpec::default() });
    let launch = Some(wire::LaunchStep { spec, ..wire::LaunchStep::default() });
    let time_limit_s = u32::MAX;
    let spec = Some(JobSpec::default());
    order(order::Body::PrepareAttempt(wire::PrepareAttempt {
        spec,
        launch,
        time_limit_s,
        ..wire::PrepareAttempt::default()
    }))
}

fn acked(seq: u64, renews: bool, wanted_ms: u64) -> Input {
    let (fencing_token, lease_wanted_ms) = (fencing_token(), wanted_ms);
    Input::HeartbeatAcked(Box::new(wire::HeartbeatAck {
        seq,
        fencing_token,
        renews,
        lease_wanted_ms,
        ..Default::default()
    }))
}

/// A heartbeat was sent at `left` and answered at `came`.
fn renewed(agent: &mut Agent, seq: u64, left: u64, came: u64) -> Vec<Action> {
    agent.on(Input::Beat { seq }, left);
    agent.on(acked(seq, true, LEASE_MS), came)
}

/// An agent without attempts. Its lease is on record, and was renewed at 1,000.
fn leased() -> Agent {
    let (mut agent, _) = Agent::restore(OPTIONS, "boot", vec![], vec![], 0);
    let told = agent.on(registered(0, LEASE_MS), 0);
    assert!(told.contains(&Action::RegisterAgain), "{told:?}");
    assert_eq!(agent.lease_to_say_ms(), LEASE_MS);
    agent.on(registered(LEASE_MS, LEASE_MS), 0);
    assert_eq!(renewed(&mut agent, 1, 1_000, 1_500), [Action::KeepLease { until_ms: 21_000 }]);
    agent
}

fn running() -> Agent {
    let mut agent = leased();
    agent.on(prepare(), 2_000);
    agent.on(Input::StepStarted { step: STEP }, 2_000);
    agent
}

fn exit(lease_over: bool) -> Input {
    Input::StepExited {
        step: STEP,
        exit: StepExit { wait_status: 9, empty: true, void: lease_over, ..StepExit::default() },
    }
}

fn launches(actions: &[Action]) -> bool {
    actions.iter().any(|action| matches!(action, Action::StartStep { .. }))
}

fn reports(actions: &[Action]) -> Vec<report::Body> {
    let bodies = actions.iter().filter_map(|action| match action {
        Action::Report(report) => report.body.clone(),
        _ => None,
    });
    bodies.collect()
}

#[test]
fn a_renewal_counts_from_the_instant_at_which_the_heartbeat_left() {
    let mut agent = leased();
    assert_eq!(agent.next_deadline_ms(), Some(21_000));
    assert_eq!(renewed(&mut agent, 2, 5_000, 9_000), [Action::KeepLease { until_ms: 25_000 }]);
    agent.on(Input::Beat { seq: 3 }, 6_000);
    assert_eq!(agent.on(acked(3, false, LEASE_MS), 9_001), [], "of a leader that has not asked its quorum");
    assert_eq!(agent.on(acked(9, true, LEASE_MS), 9_002), [], "of a heartbeat that nobody sent");
    assert_eq!(agent.next_deadline_ms(), Some(25_000));
}

#[test]
fn an_answer_of_an_older_authority_renews_nothing() {
    let mut agent = leased();
    agent.on(Input::Beat { seq: 2 }, 5_000);
    let older = Some(wire::FencingToken { term: 4, ..fencing_token().unwrap() });
    let ack = wire::HeartbeatAck {
        seq: 2,
        fencing_token: older,
        renews: true,
        lease_wanted_ms: LEASE_MS,
        ..Default::default()
    };
    let told = agent.on(Input::HeartbeatAcked(Box::new(ack)), 5_000);
    assert!(matches!(&told[..], [Action::Refuse { .. }]), "{told:?}");
    assert_eq!(agent.next_deadline_ms(), Some(21_000));
}

#[test]
fn when_the_lease_ends_everything_is_killed_and_nothing_is_begun_until_a_new_one() {
    let mut agent = running();
    assert_eq!(agent.on(Input::Tick, 20_999), [Action::RegisterAgain]);
    let told = agent.on(Input::Tick, 21_000);
    assert!(told.contains(&Action::LeaseOver { attempts: 1 }), "{told:?}");
    let (cause, kill_wait_s) = (EndCause::NodeFail, 0);
    assert!(told.contains(&Action::EndStep { step: STEP, cause, kill_wait_s, whole: true, at_once: true }), "{told:?}");
    let ended = agent.on(exit(true), 21_050);
    assert!(matches!(&ended[..], [Action::Journal(_), Action::RunEpilog { .. }]), "no exit is told: {ended:?}");
    let told = reports(&agent.on(Input::EpilogEnded { attempt: KEY, failure: None }, 21_060));
    assert!(matches!(&told[..], [report::Body::Released(released)] if released.exit.is_none()), "{told:?}");
    let other = |agent: &mut Agent, now| {
        let Input::Order(mut order) = prepare() else { unreachable!() };
        order.sluid += 1;
        agent.on(Input::Order(order), now)
    };
    assert!(matches!(&other(&mut agent, 21_100)[..], [Action::Refuse { .. }]));
    assert_eq!(renewed(&mut agent, 2, 22_000, 22_100), [Action::KeepLease { until_ms: 42_000 }]);
    assert!(launches(&other(&mut agent, 22_200)));
}

#[test]
fn a_node_looks_for_another_leader_when_half_of_its_lease_has_passed() {
    let mut agent = running();
    let beat = |agent: &mut Agent, seq, now| agent.on(Input::Beat { seq }, now);
    assert_eq!(beat(&mut agent, 2, 10_999), []);
    assert_eq!(beat(&mut agent, 3, 11_000), [Action::RegisterAgain]);
    assert_eq!(beat(&mut agent, 4, 11_500), [], "not with each heartbeat");
    assert_eq!(beat(&mut agent, 5, 12_000), [Action::RegisterAgain]);
    agent.on(acked(5, true, LEASE_MS), 12_100);
    assert_eq!(beat(&mut agent, 6, 14_000), []);
}

#[test]
fn a_session_that_begins_late_in_the_lease_has_time_to_renew_it() {
    let mut agent = running();
    assert_eq!(agent.on(registered(LEASE_MS, LEASE_MS), 15_000), []);
    assert_eq!(agent.on(Input::Beat { seq: 2 }, 16_999), []);
    assert_eq!(agent.on(Input::Beat { seq: 3 }, 17_000), [Action::RegisterAgain]);
}

#[test]
fn an_answer_that_comes_too_late_does_not_save_the_work() {
    let mut agent = running();
    agent.on(Input::Beat { seq: 2 }, 20_000);
    let told = agent.on(acked(2, true, LEASE_MS), 21_000);
    assert_eq!(told.iter().filter(|action| matches!(action, Action::LeaseOver { .. })).count(), 1);
    assert!(told.contains(&Action::KeepLease { until_ms: 40_000 }));
}

#[test]
fn a_supervisor_that_was_first_ends_its_attempt() {
    let mut agent = running();
    let told = agent.on(exit(true), 20_990);
    assert!(reports(&told).is_empty(), "its status says nothing of the job: {told:?}");
    assert!(told.iter().any(|action| matches!(action, Action::RunEpilog { .. })), "{told:?}");
    let mut agent = running();
    agent.on(Input::Tick, 21_000);
    let by_itself = StepExit { wait_status: 0, empty: true, ..StepExit::default() };
    let told = reports(&agent.on(Input::StepExited { step: STEP, exit: by_itself }, 21_001));
    assert!(matches!(&told[..], [report::Body::Released(released)] if released.exit.is_some()), "{told:?}");
}

#[test]
fn a_hold_whose_prolog_runs_as_the_lease_ends_launches_nothing() {
    let mut agent = leased();
    agent.set_options(AgentOptions { prolog: true, ..OPTIONS });
    agent.on(prepare(), 20_000);
    let told = agent.on(Input::PrologEnded { attempt: KEY, failure: None, epilog_failure: None }, 21_000);
    assert!(!launches(&told), "{told:?}");
    assert!(told.iter().any(|action| matches!(action, Action::RunEpilog { .. })), "{told:?}");
}

#[test]
fn what_was_launched_without_a_lease_keeps_the_node_from_saying_that_it_has_one() {
    let (mut agent, _) = Agent::restore(OPTIONS, "boot", vec![], vec![], 0);
    agent.on(registered(0, 0), 0);
    assert!(launches(&agent.on(prepare(), 0)));
    agent.on(Input::Beat { seq: 1 }, 1_000);
    let told = agent.on(acked(1, false, LEASE_MS), 1_001);
    assert!(matches!(&told[..], [Action::Journal(_)]), "kept at once, and not told yet: {told:?}");
    assert_eq!((agent.lease_to_say_ms(), agent.next_deadline_ms()), (0, None));
    renewed(&mut agent, 2, 2_000, 2_001);
    let told = agent.on(exit(false), 3_000);
    assert!(told.contains(&Action::RegisterAgain), "{told:?}");
    assert_eq!(agent.lease_to_say_ms(), LEASE_MS);
}

#[test]
fn a_longer_lease_counts_when_it_is_on_record_and_a_shorter_one_at_once() {
    let mut agent = leased();
    agent.on(Input::Beat { seq: 2 }, 5_000);
    assert_eq!(agent.on(acked(2, false, 60_000), 5_001), [Action::RegisterAgain]);
    assert_eq!(agent.lease_to_say_ms(), 60_000);
    renewed_as(&mut agent, 3, 6_000, 60_000);
    assert_eq!(agent.next_deadline_ms(), Some(26_000), "still the shorter one");
    agent.on(registered(60_000, 60_000), 7_000);
    renewed_as(&mut agent, 4, 8_000, 60_000);
    assert_eq!(agent.next_deadline_ms(), Some(68_000));
    agent.on(Input::Beat { seq: 5 }, 9_000);
    let told = agent.on(acked(5, false, LEASE_MS), 9_001);
    assert!(
        told.contains(&Action::KeepLease { until_ms: 28_000 }) && told.contains(&Action::RegisterAgain),
        "{told:?}"
    );
}

fn renewed_as(agent: &mut Agent, seq: u64, left: u64, wanted_ms: u64) {
    agent.on(Input::Beat { seq }, left);
    agent.on(acked(seq, true, wanted_ms), left);
}

#[test]
fn a_lease_is_dropped_only_when_the_cluster_has_that_on_record() {
    let mut agent = running();
    agent.on(Input::Beat { seq: 2 }, 5_000);
    assert_eq!(agent.on(acked(2, true, 0), 5_001), [Action::KeepLease { until_ms: 25_000 }, Action::RegisterAgain]);
    let told = agent.on(registered(0, 0), 6_000);
    assert!(told.contains(&Action::KeepLease { until_ms: NO_END }), "{told:?}");
    assert_eq!(agent.next_deadline_ms(), None);
    let told = agent.on(registered(0, LEASE_MS), 7_000);
    assert!(!told.contains(&Action::RegisterAgain), "its supervisor knows of no end any more: {told:?}");
}

#[test]
fn a_restarted_daemon_goes_on_with_the_lease_that_was_written_down() {
    let agent = running();
    let journal = agent.snapshot();
    let lives = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
    let again = |found| Agent::restore(OPTIONS, "boot", journal.clone(), found, 15_000).0;
    let mut in_time = again(lives.clone());
    assert_eq!(in_time.resume_lease(21_000, 15_000), [Action::KeepLease { until_ms: 21_000 }]);
    assert_eq!((in_time.next_deadline_ms(), in_time.lease_to_say_ms()), (Some(21_000), LEASE_MS));
    let told = again(lives).resume_lease(21_000, 30_000);
    assert!(told.iter().any(|action| matches!(action, Action::EndStep { at_once: true, .. })), "{told:?}");
    let mut unknown = again(vec![FoundStep { step: STEP, found: SupervisorState::Lost }]);
    assert_eq!(unknown.resume_lease(0, 15_000), [], "nothing is begun, and supervisors know their end");
    assert!(!launches(&unknown.on(prepare(), 15_000)));
}

#[test]
fn by_default_only_a_node_with_a_freezer_offers_to_take_a_lease() {
    for (has_freezer, names_proof, takes) in [(false, false, false), (true, false, true), (false, true, true)] {
        let options = AgentOptions { has_freezer, names_proof, ..OPTIONS };
        let (agent, _) = Agent::restore(options, "boot", vec![], vec![], 0);
        assert_eq!((agent.accepts_leases(), agent.takes_any_lease()), (takes, takes), "{options:?}");
    }
}

#[test]
fn a_node_that_counts_as_switched_off_ends_its_work_at_once() {
    let mut agent = running();
    let told = agent.on(Input::BootOver, 3_000);
    assert!(told.iter().any(|action| matches!(action, Action::EndStep { step: STEP, at_once: true, .. })), "{told:?}");
}

/// Gives the agent a freezer, and starts a job with a limit of one minute at 2,000.
fn start_job_that_freezes(agent: &mut Agent) {
    agent.set_options(AgentOptions { has_freezer: true, ..OPTIONS });
    let Input::Order(mut order) = prepare() else { unreachable!() };
    let Some(order::Body::PrepareAttempt(prepare)) = &mut order.body else { unreachable!() };
    prepare.facts = Some(wire::AttemptFacts { freezes: true, ..Default::default() });
    prepare.time_limit_s = 60;
    agent.on(Input::Order(order), 2_000);
}

/// An agent whose job is frozen since 21,000.
fn frozen() -> Agent {
    let mut agent = leased();
    start_job_that_freezes(&mut agent);
    agent.on(Input::Beat { seq: 2 }, 20_000);
    assert!(agent.on(Input::Tick, 21_000).contains(&Action::Frozen { attempts: 1 }));
    agent
}

fn confirmation(seq: u64, generation: u64) -> Input {
    let Input::HeartbeatAcked(mut ack) = acked(seq, true, LEASE_MS) else { unreachable!() };
    ack.confirmed = vec![wire::ConfirmedAttempt { sluid: KEY.sluid, attempt: KEY.attempt, time_limit_s: 180 }];
    ack.fencing_token.as_mut().unwrap().generation = generation;
    Input::HeartbeatAcked(ack)
}

/// What these actions do to the step.
fn fate(actions: &[Action]) -> Vec<&'static str> {
    let word = |action: &Action| match action {
        Action::Thaw { .. } => Some("thawed"),
        Action::EndStep { at_once: true, .. } => Some("killed"),
        Action::EndStep { .. } => Some("terminated"),
        _ => None,
    };
    actions.iter().filter_map(word).collect()
}

#[test]
fn frozen_work_outlasts_its_time_limit_and_continues_when_a_leader_confirms_it() {
    let mut agent = frozen();
    assert_eq!(fate(&agent.on(acked(2, true, LEASE_MS), 22_000)), [""; 0], "that heartbeat has not listed the attempt");
    assert_eq!(fate(&agent.on(Input::Tick, 100_000)), [""; 0]);
    agent.on(Input::Beat { seq: 3 }, 100_000);
    assert_eq!(agent.frozen_attempts(100_000)[0].frozen_ms, 79_000);
    assert_eq!(fate(&agent.on(confirmation(3, 1), 100_100)), ["thawed"]);
    assert_eq!(fate(&agent.on(Input::Tick, 101_000)), [""; 0], "it has a longer limit");
}

#[test]
fn time_in_which_a_node_without_a_lease_has_stood_still_does_not_count_for_a_limit() {
    let (mut agent, _) = Agent::restore(OPTIONS, "boot", vec![], vec![], 0);
    agent.on(registered(0, 0), 0);
    start_job_that_freezes(&mut agent);
    let answer = |seq| {
        let Input::HeartbeatAcked(mut ack) = confirmation(seq, 1) else { unreachable!() };
        ack.lease_wanted_ms = 0;
        Input::HeartbeatAcked(ack)
    };
    agent.on(Input::Beat { seq: 1 }, 10_000);
    agent.on(Input::StoodStill { for_ms: 90_000 }, 100_000);
    agent.on(answer(1), 100_000);
    assert_eq!((agent.on(Input::Tick, 100_000), agent.next_deadline_ms()), (vec![], None));
    agent.on(Input::Beat { seq: 2 }, 101_000);
    assert_eq!(agent.frozen_attempts(101_000)[0].frozen_ms, 90_000, "the first heartbeat had not listed it");
    agent.on(answer(2), 101_100);
    assert_eq!(agent.frozen_attempts(102_000), []);
    assert_eq!(fate(&agent.on(Input::Tick, 181_999)), [""; 0]);
    assert_eq!(fate(&agent.on(Input::Tick, 182_000)), ["terminated"]);
}

#[test]
fn work_from_before_the_current_lease_outlasts_its_end() {
    for earlier_ms in [0, 60_000] {
        let (mut agent, _) = Agent::restore(OPTIONS, "boot", vec![], vec![], 0);
        agent.on(registered(earlier_ms, earlier_ms), 0);
        renewed_as(&mut agent, 1, 1_000, earlier_ms);
        start_job_that_freezes(&mut agent);
        renewed(&mut agent, 2, 3_000, 3_000);
        assert_eq!(agent.is_lease_relied_on(), earlier_ms != 0);
        agent.on(registered(0, LEASE_MS), 3_100);
        assert!(!agent.is_lease_relied_on());

        assert_eq!(fate(&agent.on(Input::Tick, 30_000)), [""; 0]);
        assert_eq!(agent.lease_to_say_ms(), 0);
        agent.on(Input::Beat { seq: 3 }, 40_000);
        assert_eq!(fate(&agent.on(confirmation(3, 1), 40_100)), ["thawed"]);
    }
}

#[test]
fn frozen_work_is_killed_without_a_thaw_in_every_other_case() {
    let cancel = order(order::Body::EndAttempt(wire::EndAttempt { kill_wait_s: 30, ..Default::default() }));
    for input in [acked(3, true, LEASE_MS), confirmation(3, 2), cancel, Input::BootOver] {
        let mut agent = frozen();
        agent.on(Input::Beat { seq: 3 }, 30_000);
        let mut actions = agent.on(input.clone(), 30_100);
        actions.extend(renewed(&mut agent, 4, 31_000, 31_100));
        assert_eq!(fate(&actions), ["killed"], "frozen work was not killed after {input:?}");
    }
}

#[test]
fn a_restarted_daemon_asks_about_frozen_work_also_without_the_file_of_the_lease() {
    for (until_ms, has_freezer) in [(21_000, true), (0, true), (0, false)] {
        let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
        let options = AgentOptions { has_freezer, ..OPTIONS };
        let (mut agent, _) = Agent::restore(options, "boot", frozen().snapshot(), found, 40_000);
        assert_eq!(fate(&agent.resume_lease(until_ms, 40_000)), [""; 0]);
        assert_eq!(fate(&renewed(&mut agent, 1, 41_000, 41_100)), ["killed"]);
    }
}

#[test]
fn confirmed_work_is_thawed_although_the_configuration_has_lost_its_freezer() {
    let mut agent = frozen();
    agent.set_options(OPTIONS);
    agent.on(Input::Beat { seq: 3 }, 30_000);
    assert_eq!(fate(&agent.on(confirmation(3, 1), 30_100)), ["thawed"]);
}

/// An agent whose frozen job was confirmed at 30,100.
fn confirmed() -> Agent {
    let mut agent = frozen();
    agent.on(Input::Beat { seq: 3 }, 30_000);
    assert_eq!(fate(&agent.on(confirmation(3, 1), 30_100)), ["thawed"]);
    agent
}

#[test]
fn confirmed_work_that_does_not_thaw_ends_as_a_failure_of_the_node() {
    let told = confirmed().on(Input::ThawFailed { step: STEP }, 36_000);
    let end = Action::EndStep { step: STEP, cause: EndCause::NodeFail, kill_wait_s: 0, whole: true, at_once: true };
    assert!(told.contains(&end), "{told:?}");
}

#[test]
fn work_that_is_frozen_for_another_reason_has_not_failed_to_thaw() {
    let mut suspended = confirmed();
    suspended.set_suspended(KEY, true, 31_000, &mut Vec::new());
    assert_eq!(fate(&suspended.on(Input::ThawFailed { step: STEP }, 36_000)), [""; 0]);
    assert_eq!(fate(&confirmed().on(Input::ThawFailed { step: STEP }, 50_000)), [""; 0], "the next lease has ended");
}

/// Opens a session at `now` that no leader answers. Returns how long the node keeps it, in whole seconds.
fn length_of_silent_session(agent: &mut Agent, now: u64) -> u64 {
    agent.on(registered(LEASE_MS, LEASE_MS), now);
    (1..100).find(|seconds| agent.on(Input::Tick, now + seconds * 1_000).contains(&Action::RegisterAgain)).unwrap()
}

#[test]
fn each_session_that_was_too_slow_doubles_the_time_of_the_next_one_until_a_renewal() {
    let mut agent = frozen();
    let lengths = [1, 2, 3, 4, 5, 6].map(|turn| length_of_silent_session(&mut agent, turn * 30_000));
    assert_eq!(lengths, [2, 4, 8, 16, 20, 20]);

    agent.on(registered(LEASE_MS, LEASE_MS), 210_000);
    assert_eq!(agent.on(Input::Beat { seq: 3 }, 210_000), []);
    assert_eq!(fate(&agent.on(confirmation(3, 1), 217_000)), ["thawed"]);
    assert_eq!(length_of_silent_session(&mut agent, 222_000), 2);
}
