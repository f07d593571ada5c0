//! Behaviour of the node's agent, in short scenarios.

use muster_proto::durable::{EndCause, JobSpec, StepExit, StepSpec, Timing, WarnSignal};
use muster_proto::wire::{self, order, report};

use super::*;

const OPTIONS: AgentOptions =
    AgentOptions { kill_wait_s: 30, prolog: true, epilog: true, has_freezer: false, names_proof: true };
const KEY: AttemptKey = AttemptKey { sluid: 100, attempt: 1 };
const BATCH: u32 = 0xffff_fffb;
const STEP: StepKey = StepKey { attempt: KEY, step: BATCH };

fn fencing_token(generation: u64, term: u64) -> wire::FencingToken {
    wire::FencingToken { cluster_id: vec![1; 16].into(), generation, term, log_index: 0 }
}

fn registered() -> Agent {
    let (mut agent, _) = Agent::restore(OPTIONS, "boot", vec![], vec![], 0);
    let fencing_token = Some(fencing_token(1, 5));
    let registered = wire::Registered { fencing_token, node: 3, epoch: 7, ..wire::Registered::default() };
    agent.on(Input::Registered(Box::new(registered)), 0);
    agent
}

fn order_of(fencing_token: wire::FencingToken, body: order::Body) -> Input {
    let fencing_token = Some(fencing_token);
    let (sluid, attempt) = (KEY.sluid, KEY.attempt);
    Input::Order(Box::new(wire::Order { fencing_token, epoch: 7, node: 3, sluid, attempt, body: Some(body) }))
}

fn order(body: order::Body) -> Input {
    order_of(fencing_token(1, 5), body)
}

fn prepare(limit: u32) -> order::Body {
    order::Body::PrepareAttempt(wire::PrepareAttempt {
        time_limit_s: limit,
        spec: Some(JobSpec::default()),
        ..wire::PrepareAttempt::default()
    })
}

fn launch() -> order::Body {
    let spec = Some(StepSpec { step_id: BATCH, ..StepSpec::default() });
    order::Body::LaunchStep(wire::LaunchStep { spec, ..wire::LaunchStep::default() })
}

fn end() -> order::Body {
    order::Body::EndAttempt(wire::EndAttempt {
        cause: EndCause::Cancelled as i32,
        kill_wait_s: 30,
        ..Default::default()
    })
}

fn prolog_ended(failure: Option<&str>) -> Input {
    Input::PrologEnded { attempt: KEY, failure: failure.map(str::to_owned), epilog_failure: None }
}

fn running(limit: u32) -> Agent {
    let mut agent = registered();
    agent.on(order(prepare(limit)), 0);
    agent.on(prolog_ended(None), 0);
    agent.on(order(launch()), 1_000);
    agent.on(Input::StepStarted { step: STEP }, 1_000);
    agent
}

fn reports(actions: &[Action]) -> Vec<report::Body> {
    let bodies = actions.iter().filter_map(|action| match action {
        Action::Report(report) => report.body.clone(),
        _ => None,
    });
    bodies.collect()
}

fn without_journal(actions: Vec<Action>) -> Vec<Action> {
    actions.into_iter().filter(|action| !matches!(action, Action::Journal(_))).collect()
}

#[test]
fn an_attempt_is_journalled_before_its_prolog_runs() {
    let actions = registered().on(order(prepare(60)), 0);
    assert!(matches!(&actions[..], [Action::Journal(_), Action::RunProlog { .. }]), "{actions:?}");
}

#[test]
fn a_launch_is_journalled_before_it_starts_and_a_repeat_starts_nothing() {
    let mut agent = registered();
    agent.on(order(prepare(60)), 0);
    agent.on(prolog_ended(None), 0);
    let actions = agent.on(order(launch()), 0);
    assert!(matches!(&actions[..], [Action::Journal(_), Action::StartStep { .. }]), "{actions:?}");
    assert_eq!(agent.on(order(launch()), 0), []);
    let started = agent.on(Input::StepStarted { step: STEP }, 0);
    assert_eq!(reports(&agent.on(order(launch()), 0)), reports(&started));
}

#[test]
fn a_failed_prolog_is_a_tombstone() {
    let mut agent = registered();
    agent.on(order(prepare(60)), 0);
    let told = reports(&agent.on(prolog_ended(Some("Prolog error")), 0));
    let [report::Body::Refused(refused)] = &told[..] else { panic!("{told:?}") };
    assert!(refused.tombstone && refused.prolog_failed);
    assert_eq!(reports(&agent.on(order(prepare(60)), 0)), told);
    assert_eq!(reports(&agent.on(order(launch()), 0)), told);
}

#[test]
fn the_end_of_an_unknown_attempt_refuses_it_for_ever() {
    let mut agent = registered();
    let told = reports(&agent.on(order(end()), 0));
    let [report::Body::Refused(refused)] = &told[..] else { panic!("{told:?}") };
    assert!(refused.tombstone && !refused.prolog_failed);
    assert_eq!(reports(&agent.on(order(prepare(60)), 0)), told);
    agent.on(order(order::Body::Forget(wire::Forget {})), 0);
    let late = agent.on(order(prepare(60)), 0);
    assert!(matches!(&late[..], [Action::Refuse { .. }]), "{late:?}");
}

#[test]
fn an_older_fencing_token_changes_nothing() {
    let mut agent = running(60);
    let ack = wire::HeartbeatAck { fencing_token: Some(fencing_token(2, 1)), ..wire::HeartbeatAck::default() };
    agent.on(Input::HeartbeatAcked(Box::new(ack)), 0);
    let before = agent.clone();
    for stale in [fencing_token(1, 99), fencing_token(2, 0)] {
        let actions = agent.on(order_of(stale, end()), 0);
        assert!(matches!(&actions[..], [Action::Refuse { .. }]), "{actions:?}");
        assert_eq!(agent, before);
    }
    assert!(!without_journal(agent.on(order_of(fencing_token(2, 1), end()), 0)).is_empty());
}

#[test]
fn the_newest_log_index_costs_no_write_and_is_stored_with_the_next_record() {
    let mut agent = registered();
    let mut journal = agent.snapshot();
    let token = |generation, log_index| wire::FencingToken { log_index, ..fencing_token(generation, 5) };
    let mut actions = Vec::new();
    agent.admit(&token(1, 40), 0, &mut actions).unwrap();
    assert!(actions.is_empty(), "{actions:?}");
    for action in agent.on(order_of(token(1, 39), prepare(60)), 0) {
        if let Action::Journal(record) = action {
            journal.push(*record);
        }
    }
    let (mut restarted, _) = Agent::restore(OPTIONS, "boot", journal, vec![], 0);
    assert_eq!(restarted.newest(), &token(1, 40));
    restarted.admit(&token(2, 7), 0, &mut actions).unwrap();
    assert_eq!(restarted.newest(), &token(2, 7), "a restored log is shorter");
}

#[test]
fn an_order_of_another_epoch_or_cluster_is_refused() {
    let mut agent = running(60);
    let Input::Order(mut of_epoch) = order(end()) else { unreachable!() };
    of_epoch.epoch = 6;
    assert!(matches!(&agent.on(Input::Order(of_epoch), 0)[..], [Action::Refuse { .. }]));
    let other = wire::FencingToken { cluster_id: vec![2; 16].into(), ..fencing_token(9, 9) };
    assert!(matches!(&agent.on(order_of(other, end()), 0)[..], [Action::Refuse { .. }]));
}

#[test]
fn an_attempt_is_released_after_steps_containment_and_epilog_in_that_order() {
    let mut agent = running(60);
    let actions = without_journal(agent.on(order(end()), 2_000));
    assert!(matches!(&actions[..], [Action::EndStep { whole: true, .. }]), "{actions:?}");
    let exit = StepExit { wait_status: 15, ..StepExit::default() };
    let actions = without_journal(agent.on(Input::StepExited { step: STEP, exit }, 2_500));
    assert!(matches!(&actions[..], [Action::VerifyEmpty { .. }, Action::Report(_)]), "{actions:?}");
    let empty = Input::ContainmentEmpty { attempt: KEY };
    let actions = without_journal(agent.on(empty, 3_000));
    assert!(matches!(&actions[..], [Action::RunEpilog { .. }]), "{actions:?}");
    let told = reports(&agent.on(Input::EpilogEnded { attempt: KEY, failure: None }, 3_000));
    assert!(matches!(&told[..], [report::Body::Released(_)]), "{told:?}");
}

#[test]
fn a_process_that_cannot_be_killed_is_told_at_once_and_released_when_it_is_gone() {
    let mut agent = running(60);
    agent.on(order(end()), 2_000);
    agent.on(Input::StepExited { step: STEP, exit: StepExit::default() }, 2_500);
    let told = reports(&agent.on(Input::KillFailed { attempt: KEY, drain_reason: "Kill task failed".into() }, 62_500));
    let [report::Body::Released(record)] = &told[..] else { panic!("{told:?}") };
    assert_eq!((record.kill_failed, &record.drain_reason[..]), (true, "Kill task failed"));
    agent.on(Input::ContainmentEmpty { attempt: KEY }, 90_000);
    let told = reports(&agent.on(Input::EpilogEnded { attempt: KEY, failure: None }, 90_000));
    let [report::Body::Released(record)] = &told[..] else { panic!("{told:?}") };
    assert_eq!((record.kill_failed, &record.drain_reason[..]), (false, ""));
}

#[test]
fn what_a_supervisor_saw_empty_is_not_looked_for_again() {
    let mut agent = running(60);
    agent.on(order(end()), 2_000);
    let exit = StepExit { wait_status: 15, empty: true, ..StepExit::default() };
    let actions = without_journal(agent.on(Input::StepExited { step: STEP, exit }, 2_500));
    assert!(matches!(&actions[..], [Action::RunEpilog { .. }, Action::Report(_)]), "{actions:?}");
}

#[test]
fn one_step_without_proof_is_enough_to_look_for_all() {
    let mut agent = running(60);
    let other = StepKey { attempt: KEY, step: 0 };
    let launch = wire::LaunchStep { spec: Some(StepSpec::default()), ..wire::LaunchStep::default() };
    agent.on(order(order::Body::LaunchStep(launch)), 1_000);
    agent.on(Input::StepExited { step: other, exit: StepExit::default() }, 1_500);
    // A restart does not change this.
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
    let (mut agent, _) = Agent::restore(OPTIONS, "boot", journal_of(&agent), found, 1_600);
    agent.on(order(end()), 2_000);
    let exit = StepExit { empty: true, ..StepExit::default() };
    let actions = without_journal(agent.on(Input::StepExited { step: STEP, exit }, 2_500));
    assert!(matches!(&actions[..], [Action::VerifyEmpty { .. }, Action::Report(_)]), "{actions:?}");
}

#[test]
fn a_step_that_the_node_could_not_start_is_reported_with_the_reason_to_drain_it() {
    let mut agent = running(60);
    let exit = StepExit { wait_status: 1 << 8, drain_reason: "full".into(), ..StepExit::default() };
    let told = reports(&agent.on(Input::StepExited { step: STEP, exit }, 2_000));
    let [report::Body::StepExit(exit)] = &told[..] else { panic!("{told:?}") };
    assert_eq!(exit.exit.drain_reason, "full");
}

#[test]
fn an_attempt_that_ends_during_its_prolog_is_never_prepared() {
    let mut agent = registered();
    agent.on(order(prepare(60)), 0);
    assert_eq!(without_journal(agent.on(order(end()), 0)), []);
    let actions = without_journal(agent.on(prolog_ended(None), 0));
    assert!(matches!(&actions[..], [Action::RunEpilog { .. }]), "{actions:?}");
}

#[test]
fn the_next_attempt_is_not_prepared_beside_the_last() {
    let mut agent = running(60);
    let Input::Order(mut next) = order(prepare(60)) else { unreachable!() };
    next.attempt = 2;
    assert!(matches!(&agent.on(Input::Order(next), 0)[..], [Action::Refuse { .. }]));
}

#[test]
fn the_time_limit_counts_from_the_first_launch_and_its_exit_says_so() {
    let mut agent = running(60);
    assert_eq!(agent.next_deadline_ms(), Some(61_000));
    assert_eq!(agent.on(Input::Tick, 60_999), []);
    let actions = without_journal(agent.on(Input::Tick, 61_000));
    let [Action::EndStep { cause, kill_wait_s, .. }] = &actions[..] else { panic!("{actions:?}") };
    assert_eq!((*cause, *kill_wait_s), (EndCause::Timeout, 30));
    assert_eq!(agent.on(Input::Tick, 95_999), []);
    assert_eq!(agent.on(Input::Tick, 96_000), [Action::Kill { step: STEP }]);
    let exit = StepExit { wait_status: 15, ..StepExit::default() };
    let told = reports(&agent.on(Input::StepExited { step: STEP, exit }, 97_000));
    let [report::Body::StepExit(exit)] = &told[..] else { panic!("{told:?}") };
    assert!(exit.exit.timed_out);
}

#[test]
fn without_kill_wait_a_step_is_killed_at_once() {
    let mut agent = running(600);
    let (step_id, cause) = (STEP.step, EndCause::Cancelled as i32);
    let end = wire::EndStep { step_id, cause, kill_wait_s: 30, at_once: true };
    let actions = without_journal(agent.on(order(order::Body::EndStep(end)), 1_000));
    assert!(matches!(&actions[..], [Action::EndStep { at_once: true, whole: false, .. }]), "{actions:?}");
    assert_eq!(agent.on(Input::Tick, 6_000), [Action::Kill { step: STEP }]);
}

#[test]
fn a_step_ends_at_a_limit_that_it_got_later() {
    let mut agent = running(600);
    agent.on(order(order::Body::LimitStep(wire::LimitStep { step_id: STEP.step, time_limit_s: 60 })), 0);
    let actions = without_journal(agent.on(Input::Tick, 61_000));
    assert!(matches!(&actions[..], [Action::EndStep { cause: EndCause::Timeout, whole: false, .. }]), "{actions:?}");
}

#[test]
fn a_longer_limit_told_later_holds() {
    let mut agent = running(60);
    agent.on(order(order::Body::UpdateAttempt(wire::UpdateAttempt { time_limit_s: 120, ..Default::default() })), 0);
    assert_eq!(agent.on(Input::Tick, 61_000), []);
    assert!(!agent.on(Input::Tick, 121_000).is_empty());
}

#[test]
fn a_suspension_stops_the_time_limit_and_outlasts_a_restart() {
    let set = |suspended| {
        order(order::Body::UpdateAttempt(wire::UpdateAttempt {
            time_limit_s: 60,
            grace_s: 0,
            suspended,
            hang_timeout_s: 0,
            mem_mib: 0,
        }))
    };
    let told = |suspended| [Action::Suspend { step: STEP, suspended }];
    let restarted = |agent: &Agent, now_ms| {
        let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
        Agent::restore(OPTIONS, "boot", agent.snapshot(), found, now_ms)
    };
    let mut agent = running(60);
    assert_eq!(without_journal(agent.on(set(true), 11_000)), told(true));
    assert_eq!(agent.on(set(true), 12_000), []);
    let (mut agent, actions) = restarted(&agent, 90_000);
    assert_eq!(actions, told(true));
    assert_eq!((agent.on(Input::Tick, 90_000), agent.next_deadline_ms()), (vec![], None));
    assert_eq!(without_journal(agent.on(set(false), 100_000)), told(false));
    assert_eq!(agent.next_deadline_ms(), Some(150_000));
    assert_eq!(restarted(&agent, 101_000).1, told(false));
}

#[test]
fn the_warning_comes_once_before_the_limit() {
    let mut agent = registered();
    let warn = Some(WarnSignal { signal: 10, seconds_before: 20, batch_only: true });
    let spec = Some(JobSpec { timing: Timing { warn, ..Timing::default() }, ..JobSpec::default() });
    agent.on(
        order(order::Body::PrepareAttempt(wire::PrepareAttempt {
            spec,
            time_limit_s: 60,
            ..wire::PrepareAttempt::default()
        })),
        0,
    );
    agent.on(prolog_ended(None), 0);
    agent.on(order(launch()), 1_000);
    let signal = Action::Signal { step: STEP, signal: 10, batch_only: true };
    assert_eq!(without_journal(agent.on(Input::Tick, 41_000)), [signal]);
    assert_eq!(agent.on(Input::Tick, 42_000), []);
}

#[test]
fn a_signal_is_sent_once_and_confirmed_each_time() {
    let mut agent = running(60);
    let signal = wire::SignalTasks { step_id: BATCH, signal_id: 4, signal: 10, batch_only: true, ..Default::default() };
    let first = agent.on(order(order::Body::SignalTasks(signal.clone())), 0);
    assert!(first.contains(&Action::Signal { step: STEP, signal: 10, batch_only: true }));
    let again = agent.on(order(order::Body::SignalTasks(signal)), 0);
    assert_eq!(reports(&again), reports(&first));
    assert_eq!(again.len(), 1);
}

#[test]
fn a_report_is_repeated_until_it_is_acknowledged() {
    let mut agent = running(60);
    let waiting = agent.unacknowledged(0);
    assert_eq!(waiting.len(), 2);
    agent.on(Input::Acked { seq: waiting[0].seq }, 0);
    assert_eq!(agent.unacknowledged(0), waiting[1..]);
}

fn journal_of(agent: &Agent) -> Vec<Record> {
    agent.snapshot()
}

#[test]
fn a_step_that_never_began_is_started_when_its_launch_is_repeated() {
    let mut agent = running(60);
    let launch = wire::LaunchStep { spec: Some(StepSpec::default()), ..wire::LaunchStep::default() };
    let launch = order(order::Body::LaunchStep(launch));
    agent.on(launch.clone(), 0);
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
    let (mut agent, actions) = Agent::restore(OPTIONS, "boot", journal_of(&agent), found, 0);
    assert_eq!(without_journal(actions), []);
    assert!(matches!(&without_journal(agent.on(launch.clone(), 0))[..], [Action::StartStep { .. }]));
    assert_eq!(without_journal(agent.on(launch, 0)), []);
}

#[test]
fn a_confirmed_script_that_never_began_ends_its_attempt_without_an_exit() {
    let mut agent = running(60);
    agent.on(Input::StepStarted { step: STEP }, 0);
    let (_, actions) = Agent::restore(OPTIONS, "boot", journal_of(&agent), vec![], 0);
    assert_eq!(without_journal(actions), [Action::VerifyEmpty { attempt: KEY }]);
}

#[test]
fn a_step_that_may_have_begun_is_reported_lost_and_never_started_again() {
    let records = journal_of(&running(60));
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Lost }];
    let (mut agent, actions) = Agent::restore(OPTIONS, "boot", records, found, 0);
    let told = reports(&actions);
    let [report::Body::StepExit(exit)] = &told[..] else { panic!("{told:?}") };
    assert!(!exit.exit.error.is_empty() && exit.exit.wait_status != 0);
    let again = agent.on(order(launch()), 0);
    assert!(!again.iter().any(|action| matches!(action, Action::StartStep { .. })));
}

#[test]
fn an_exit_found_at_start_is_reported() {
    let records = journal_of(&running(60));
    let exit = StepExit { wait_status: 0x500, ..StepExit::default() };
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Exited(exit) }];
    let (_, actions) = Agent::restore(OPTIONS, "boot", records, found, 0);
    assert!(matches!(&reports(&actions)[..], [report::Body::StepExit(exit)] if exit.exit.wait_status == 0x500));
}

#[test]
fn an_end_that_was_under_way_goes_on_after_a_restart() {
    let mut agent = running(60);
    agent.on(order(end()), 0);
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
    let (_, actions) = Agent::restore(OPTIONS, "boot", journal_of(&agent), found, 0);
    let actions = without_journal(actions);
    assert!(matches!(&actions[..], [Action::EndStep { .. }]), "{actions:?}");
}

#[test]
fn a_supervisor_that_no_journal_knows_is_killed() {
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
    let (_, actions) = Agent::restore(OPTIONS, "boot", vec![], found, 0);
    assert_eq!(without_journal(actions), [Action::Kill { step: STEP }]);
}

#[test]
fn a_new_boot_ends_what_ran_in_the_last() {
    let records = journal_of(&running(60));
    let (mut agent, actions) = Agent::restore(OPTIONS, "next boot", records, vec![], 0);
    assert_eq!(without_journal(actions), []);
    assert_eq!(agent.attempt(KEY).unwrap().phase(), Phase::Released);
    assert_eq!(agent.next_deadline_ms(), None);
    agent.on(order(order::Body::Forget(wire::Forget {})), 0);
    assert_eq!(agent.inventory(), []);
}

#[test]
fn a_job_of_many_steps_keeps_a_short_row_and_never_runs_one_twice() {
    let mut agent = running(u32::MAX);
    for id in 0..1_000 {
        let spec = Some(StepSpec { step_id: id, ..StepSpec::default() });
        let launch = wire::LaunchStep { spec, ..wire::LaunchStep::default() };
        agent.on(order(order::Body::LaunchStep(launch)), 0);
        let step = StepKey { attempt: KEY, step: id };
        agent.on(Input::StepExited { step, exit: StepExit::default() }, 0);
        let waiting = agent.unacknowledged(0);
        waiting.iter().for_each(|report| drop(agent.on(Input::Acked { seq: report.seq }, 0)));
    }
    let row = agent.attempt(KEY).unwrap();
    assert!(row.steps.len() < 50 && row.done.len() == 2, "{} {:?}", row.steps.len(), row.done);
    let spec = Some(StepSpec { step_id: 3, ..StepSpec::default() });
    let again = wire::LaunchStep { spec, ..wire::LaunchStep::default() };
    let actions = agent.on(order(order::Body::LaunchStep(again)), 0);
    assert!(matches!(&actions[..], [Action::Refuse { .. }]), "{actions:?}");
}

/// A site without a prolog. The order to prepare includes the batch step.
fn launched_when_prepared() -> (Agent, Vec<Action>) {
    let mut agent = registered();
    agent.options.prolog = false;
    let spec = Some(StepSpec { step_id: BATCH, ..StepSpec::default() });
    let launch = Some(wire::LaunchStep { spec, script: vec![1].into(), ..wire::LaunchStep::default() });
    let spec = Some(JobSpec { name: "j".to_owned(), ..JobSpec::default() });
    let prepare = wire::PrepareAttempt { time_limit_s: 60, spec, launch, ..wire::PrepareAttempt::default() };
    let actions = agent.on(order(order::Body::PrepareAttempt(prepare)), 1_000);
    (agent, actions)
}

#[test]
fn an_attempt_that_comes_with_its_step_is_journalled_once_and_reported_once() {
    let (mut agent, actions) = launched_when_prepared();
    let [Action::Journal(_), Action::StartStep { step: STEP, launch }, Action::Report(report)] = &actions[..] else {
        panic!("{actions:?}");
    };
    assert_eq!((launch.job.as_ref().unwrap().name.as_str(), &launch.script[..]), ("j", &[1][..]));
    assert!(matches!(&report.body, Some(report::Body::Prepared(prepared)) if prepared.launched));
    assert_eq!(agent.on(Input::StepStarted { step: STEP }, 1_100), []);
    let repeated = agent.unacknowledged(9_000).remove(0).body;
    assert!(matches!(repeated, Some(report::Body::Prepared(prepared)) if prepared.age_ms == 8_000));
    // Neither a repeated order nor a restart of the daemon starts anything.
    let (_, mut twice) = launched_when_prepared();
    twice.extend(agent.on(order(prepare(60)), 1_200));
    assert_eq!(twice.iter().filter(|action| matches!(action, Action::StartStep { .. })).count(), 1);
    let found = vec![FoundStep { step: STEP, found: SupervisorState::Lives }];
    let (agent, actions) = Agent::restore(OPTIONS, "boot", journal_of(&agent), found, 1_300);
    assert_eq!(actions, []);
    assert!(agent.attempt(KEY).unwrap().has_live_steps());
}

#[test]
fn without_an_epilog_the_last_exit_releases_the_node_in_one_report() {
    let (mut agent, _) = launched_when_prepared();
    agent.options.epilog = false;
    let exit = StepExit { wait_status: 0x300, empty: true, ..StepExit::default() };
    let actions = agent.on(Input::StepExited { step: STEP, exit }, 2_000);
    let [Action::Journal(_), Action::Report(report)] = &actions[..] else { panic!("{actions:?}") };
    let Some(report::Body::Released(released)) = &report.body else { panic!("{report:?}") };
    assert_eq!(released.exit.as_ref().map(|exit| (exit.step_id, exit.exit.wait_status)), Some((BATCH, 0x300)));
    assert_eq!(agent.attempt(KEY).unwrap().phase(), Phase::Released);
    // The same report answers orders that were sent before it arrived.
    assert_eq!(reports(&agent.on(order(end()), 2_100)), reports(&actions));
    assert_eq!(reports(&agent.on(order(launch()), 2_100)), reports(&actions));
}

#[test]
fn a_script_that_leaves_a_step_behind_or_no_proof_releases_nothing_by_itself() {
    for (other_lives, empty) in [(true, true), (false, false)] {
        let mut agent = running(60);
        agent.options.epilog = false;
        if other_lives {
            let launch = wire::LaunchStep { spec: Some(StepSpec::default()), ..wire::LaunchStep::default() };
            agent.on(order(order::Body::LaunchStep(launch)), 1_000);
        }
        let exit = StepExit { empty, ..StepExit::default() };
        let actions = without_journal(agent.on(Input::StepExited { step: STEP, exit }, 2_000));
        assert!(matches!(&reports(&actions)[..], [report::Body::StepExit(_)]), "{actions:?}");
        assert_eq!(agent.attempt(KEY).unwrap().phase(), Phase::Prepared);
    }
}
