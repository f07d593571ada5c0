//! Tries each thing that the configuration names, again and again, and lists those that fail, hang or are slow.
//!
//! Each thing has its own task, so one that hangs delays no other. It keeps one thread until it answers.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::finding::{Fault, Finding};
use super::hangs::hangs;
use super::lane::{HANGS_AFTER, Lane, Unanswered};
use super::thing::{Check, Thing};

/// A call that takes so long is late.
pub const SLOW_FROM: Duration = Duration::from_secs(1);
/// A thing is slow after so many late calls. A single one says little.
pub const SLOW_CALLS_MIN: u32 = 3;
/// A trial that takes longer is repeated, to find out whether the thing is slow.
const QUICK_MAX: Duration = Duration::from_millis(250);
/// The repetitions end after so many calls in a row that were not late. A busy server often answers a few at once.
const TIMELY_CALLS_MIN: u32 = 4;
/// The pause before that repetition.
const REPEAT_PAUSE: Duration = Duration::from_millis(500);
/// Findings that are listed for one key. A key can name thousands of files, which must not crowd out the other keys.
const FINDINGS_PER_KEY_MAX: usize = 4;
/// Trials that run at once. The lane gives each key only a few threads, and this is enough for all keys.
const THREADS_MAX: usize = 256;

/// The trials list their hangs themselves, under the keys of their things.
static LANE: Lane = Lane::new("trials", THREADS_MAX).hangs_after(Duration::MAX);

/// See the module. The trials end when this is dropped.
#[derive(Default)]
pub struct Trials(Mutex<BTreeMap<(&'static str, String), Trial>>);

struct Trial {
    thing: watch::Sender<Thing>,
    state: Arc<State>,
    /// Another configuration does not end it.
    is_permanent: bool,
}

#[derive(Default)]
struct State(Mutex<Observed>);

#[derive(Default)]
struct Observed {
    /// When the check that runs now began.
    running_since: Option<Instant>,
    /// The fault that the last trial found, and when a fault of that kind was first found.
    fault: Option<(Fault, Instant)>,
}

impl Trials {
    /// Tries nothing yet.
    #[must_use]
    pub const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    /// Tries these things for as long as the daemon runs. It must be called within a runtime.
    pub fn add_permanent(&self, things: impl IntoIterator<Item = Thing>) {
        let mut trials = self.trials();
        for thing in things {
            trials.insert((thing.key, thing.target.clone()), Trial::start(thing, true));
        }
    }

    /// Replaces the things of the last call, and tries each at once. A thing that stays keeps its finding until then.
    /// It must be called within a runtime.
    pub fn configure(&self, things: Vec<Thing>) {
        let mut wanted: BTreeMap<_, _> = things.into_iter().map(|it| ((it.key, it.target.clone()), it)).collect();
        let mut trials = self.trials();
        trials.retain(|name, trial| match wanted.remove(name) {
            Some(thing) => {
                trial.thing.send_replace(thing);
                true
            }
            None => trial.is_permanent,
        });
        for (name, thing) in wanted {
            trials.insert(name, Trial::start(thing, false));
        }
    }

    /// What the trials have found, in the order of the keys.
    pub fn findings_of_trials(&self) -> Vec<Finding> {
        let mut found: Vec<Finding> = Vec::new();
        for ((key, target), trial) in self.trials().iter() {
            for (fault, lasted) in trial.state.faults() {
                let of_key = found.iter().rev().take_while(|it| it.subject == *key).count();
                if of_key < FINDINGS_PER_KEY_MAX {
                    found.push(Finding { subject: key, target: target.clone(), fault, lasted });
                }
            }
        }
        found
    }

    /// What the trials have found, and all other calls of this process that hang. The oldest comes first.
    pub fn findings(&self) -> Vec<Finding> {
        let mut all = self.findings_of_trials();
        all.extend(hangs().into_iter().map(Finding::from));
        all.sort_by_key(|finding| std::cmp::Reverse(finding.lasted));
        let mut found: Vec<Finding> = Vec::new();
        for finding in all {
            if !found.iter().any(|older| older.is_same_as(&finding)) {
                found.push(finding);
            }
        }
        found
    }

    fn trials(&self) -> MutexGuard<'_, BTreeMap<(&'static str, String), Trial>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Trials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.trials().keys()).finish()
    }
}

impl Trial {
    fn start(thing: Thing, is_permanent: bool) -> Self {
        let (thing, followed) = watch::channel(thing);
        let state = Arc::new(State::default());
        crate::tasks::spawn(trial_loop(followed, state.clone()));
        Self { thing, state, is_permanent }
    }
}

impl State {
    /// The faults with their durations. A hang does not end an earlier failure, because its result is unknown.
    fn faults(&self) -> Vec<(Fault, Duration)> {
        let observed = self.observed();
        let mut faults = Vec::new();
        if let Some((fault, since)) = &observed.fault {
            faults.push((fault.clone(), since.elapsed()));
        }
        if let Some(waited) = observed.running_since.map(|since| since.elapsed())
            && waited >= HANGS_AFTER
        {
            faults.push((Fault::Hangs, waited));
        }
        faults
    }

    fn record(&self, fault: Option<Fault>) {
        let mut observed = self.observed();
        let since = match (&observed.fault, &fault) {
            (Some((Fault::Fails(_), since)), Some(Fault::Fails(_)))
            | (Some((Fault::IsSlow(_), since)), Some(Fault::IsSlow(_))) => *since,
            _ => Instant::now(),
        };
        observed.fault = fault.map(|fault| (fault, since));
    }

    fn end_failure(&self) {
        self.observed().fault.take_if(|(fault, _)| matches!(fault, Fault::Fails(_)));
    }

    fn observed(&self) -> MutexGuard<'_, Observed> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends when the thing is no longer configured.
async fn trial_loop(mut followed: watch::Receiver<Thing>, state: Arc<State>) {
    let mut was_slow = false;
    // A new configuration does not put the regular trial off. Its own trial follows other uses of the thing, and so
    // tends to come just when a slow server answers.
    let mut pause_began = None;
    loop {
        let thing = followed.borrow_and_update().clone();
        let mut pause = thing.pause;
        // A host without a thread to spare has learned nothing about the thing.
        if let Ok(fault) = examine(&thing, &state, was_slow).await {
            was_slow = matches!(fault, Some(Fault::IsSlow(_)));
            if matches!(fault, Some(Fault::Fails(_))) {
                pause = thing.pause_after_failure;
            }
            state.record(fault);
        }
        let paused = pause_began.get_or_insert_with(Instant::now).elapsed();
        match timeout(pause.saturating_sub(paused), followed.changed()).await {
            Ok(Ok(())) => {}
            Ok(Err(_)) => return,
            Err(_) => pause_began = None,
        }
    }
}

/// Returns the fault of the thing. A healthy thing is checked once, but one quick answer does not clear a slow thing.
async fn examine(thing: &Thing, state: &Arc<State>, was_slow: bool) -> Result<Option<Fault>, Unanswered> {
    let mut late_calls = 0;
    let mut late_total = Duration::ZERO;
    let mut timely_in_a_row = 0;
    loop {
        let (result, took) = check_once(thing, state).await?;
        if let Err(why) = result {
            return Ok(Some(Fault::Fails(why)));
        }
        state.end_failure();
        if took >= SLOW_FROM {
            late_calls += 1;
            late_total += took;
            timely_in_a_row = 0;
        } else {
            timely_in_a_row += 1;
        }
        if late_calls == SLOW_CALLS_MIN {
            return Ok(Some(Fault::IsSlow(late_total / late_calls)));
        }
        let is_quick_at_once = !was_slow && late_calls == 0 && timely_in_a_row == 1 && took < QUICK_MAX;
        if is_quick_at_once || timely_in_a_row == TIMELY_CALLS_MIN {
            return Ok(None);
        }
        sleep(REPEAT_PAUSE).await;
    }
}

/// Returns the result with the time that the check took. The wait for a thread does not count.
async fn check_once(thing: &Thing, state: &Arc<State>) -> Result<(Result<(), String>, Duration), Unanswered> {
    match thing.check.clone() {
        Check::Bounded(check) => {
            let began = Instant::now();
            let result = check().await;
            Ok((result, began.elapsed()))
        }
        Check::Blocking(check) => {
            let state = state.clone();
            let timed = move || {
                let began = Instant::now();
                state.observed().running_since = Some(began);
                let result = check();
                state.observed().running_since = None;
                (result, began.elapsed())
            };
            LANE.call(thing.key, Duration::MAX, timed).await
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// The test sets how long the check takes, and whether it passes.
    fn controlled(key: &'static str, target: &str, behaviour: &watch::Sender<(Duration, bool)>) -> Thing {
        let behaviour = behaviour.subscribe();
        Thing::bounded(key, target, move || {
            let (takes, passes) = *behaviour.borrow();
            Box::pin(async move {
                sleep(takes).await;
                if passes { Ok(()) } else { Err("gone".to_owned()) }
            })
        })
    }

    fn faults(trials: &Trials) -> Vec<(&'static str, Fault, u64)> {
        trials.findings_of_trials().into_iter().map(|it| (it.subject, it.fault, it.lasted.as_secs())).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_failure_keeps_its_age_under_a_new_configuration_and_ends_when_the_thing_heals() {
        let behaviour = watch::Sender::new((Duration::ZERO, false));
        let trials = Trials::new();
        for _ in 0..2 {
            trials.configure(vec![controlled("Prolog", "/a", &behaviour)]);
            sleep(15 * SECOND).await;
        }
        assert_eq!(faults(&trials), [("Prolog", Fault::Fails("gone".to_owned()), 30)]);
        behaviour.send_replace((Duration::ZERO, true));
        sleep(10 * SECOND).await;
        assert_eq!(faults(&trials), []);
    }

    #[tokio::test(start_paused = true)]
    async fn one_late_answer_is_no_finding_and_three_are() {
        let behaviour = watch::Sender::new((2 * SECOND, true));
        let trials = Trials::new();
        trials.configure(vec![controlled("Prolog", "/a", &behaviour)]);
        sleep(SECOND).await;
        behaviour.send_replace((Duration::ZERO, true));
        sleep(9 * SECOND).await;
        assert_eq!(faults(&trials), []);
        behaviour.send_replace((2 * SECOND, true));
        // The next trial begins after 14 s, and its three calls with their pauses take 7 s.
        sleep(Duration::from_millis(11_500)).await;
        assert_eq!(faults(&trials), [("Prolog", Fault::IsSlow(2 * SECOND), 0)]);
        behaviour.send_replace((Duration::ZERO, true));
        sleep(12 * SECOND).await;
        assert_eq!(faults(&trials), []);
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_thing_stays_slow_after_one_quick_answer() {
        let behaviour = watch::Sender::new((2 * SECOND, true));
        let trials = Trials::new();
        trials.configure(vec![controlled("Prolog", "/a", &behaviour)]);
        sleep(8 * SECOND).await;
        behaviour.send_replace((Duration::ZERO, true));
        // The next trial begins after 17 s. Only its first call is quick.
        sleep(Duration::from_millis(9_200)).await;
        behaviour.send_replace((2 * SECOND, true));
        sleep(SECOND).await;
        assert_eq!(faults(&trials), [("Prolog", Fault::IsSlow(2 * SECOND), 11)]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_configuration_does_not_put_the_regular_trial_off() {
        let behaviour = watch::Sender::new((Duration::ZERO, true));
        let trials = Trials::new();
        for _ in 0..2 {
            trials.configure(vec![controlled("Prolog", "/a", &behaviour)]);
            sleep(4 * SECOND).await;
        }
        behaviour.send_replace((Duration::ZERO, false));
        sleep(3 * SECOND).await;
        assert_eq!(faults(&trials), [("Prolog", Fault::Fails("gone".to_owned()), 1)]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_key_has_few_findings_and_only_permanent_ones_outlast_their_configuration() {
        let behaviour = watch::Sender::new((Duration::ZERO, false));
        let trials = Trials::new();
        trials.add_permanent([controlled("SlurmdLogFile", "/log", &behaviour)]);
        trials.configure((0..9).map(|number| controlled("File", &number.to_string(), &behaviour)).collect());
        sleep(SECOND).await;
        assert_eq!(faults(&trials).len(), FINDINGS_PER_KEY_MAX + 1);
        trials.configure(Vec::new());
        assert_eq!(faults(&trials), [("SlurmdLogFile", Fault::Fails("gone".to_owned()), 1)]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_thing_that_hangs_hides_no_other_of_its_key() {
        let (_heal, healed) = mpsc::channel::<()>();
        let healed = Mutex::new(healed);
        let hung = Thing::new("Epilog", "/hung", move || healed.lock().unwrap().recv().map_err(|why| why.to_string()));
        let trials = Trials::new();
        trials.configure(vec![hung, Thing::folder("Epilog", "/nonexistent").every(Duration::MAX)]);
        let missing = "/nonexistent: No such file or directory (os error 2)".to_owned();
        let expected = [Fault::Hangs, Fault::Fails(missing)];
        let found = || Vec::from_iter(faults(&trials).into_iter().map(|(_, fault, _)| fault));
        // The threads of the lane run in real time.
        let began = std::time::Instant::now();
        while found() != expected {
            assert!(began.elapsed() < 60 * SECOND, "{:?}", found());
            sleep(SECOND).await;
        }
    }
}
