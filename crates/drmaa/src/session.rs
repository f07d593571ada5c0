//! The one session of a process: it submits, controls and awaits jobs. No lock is held while a command runs.

use std::collections::BTreeSet;
use std::ffi::c_int;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::categories::Categories;
use crate::commands::{self, run_in};
use crate::error::{Code, Outcome};
use crate::job::{self, Job};
use crate::job_id::JobId;
use crate::template::Template;

const ALL: &str = "DRMAA_JOB_IDS_SESSION_ALL";
const ANY: &str = "DRMAA_JOB_IDS_SESSION_ANY";
/// Between the first two looks at jobs that have not ended. Each further pause is twice as long.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
/// The longest pause between two looks at the jobs of a DRMAA session.
const PAUSE_MAX: Duration = Duration::from_secs(2);

static SESSION: Mutex<Option<Session>> = Mutex::new(None);

#[derive(Default)]
struct Session {
    categories: Categories,
    /// Submitted in this session, and not yet reaped.
    jobs: BTreeSet<String>,
    /// The standard gives the end of a job only once.
    reaped: BTreeSet<String>,
}

pub(crate) fn open() -> Outcome {
    let categories = Categories::read()?;
    let mut session = SESSION.lock().unwrap_or_else(PoisonError::into_inner);
    if session.is_some() {
        return Err(Code::AlreadyActiveSession.because("drmaa_init was called already"));
    }
    *session = Some(Session { categories, ..Session::default() });
    Ok(())
}

/// Its jobs run on.
pub(crate) fn close() -> Outcome {
    check_open()?;
    *SESSION.lock().unwrap_or_else(PoisonError::into_inner) = None;
    Ok(())
}

pub(crate) fn check_open() -> Outcome {
    with(|_| ())
}

pub(crate) fn submit(template: &Template) -> Outcome<String> {
    let id = sbatch(template, None)?;
    with(|session| session.jobs.insert(id.clone()))?;
    Ok(id)
}

/// One array. Returns the ids of its tasks.
pub(crate) fn submit_bulk(template: &Template, first: c_int, last: c_int, step: c_int) -> Outcome<Vec<String>> {
    if first < 0 || last < first || step < 1 {
        return Err(Code::InvalidArgument.because(format!("{first} to {last} by {step} is no range")));
    }
    let array = sbatch(template, Some(format!("--array={first}-{last}:{step}")))?;
    let array = JobId::parse(&array)?;
    let ids: Vec<String> = (first..=last).step_by(step as usize).map(|task| array.task(task)).collect();
    with(|session| session.jobs.extend(ids.clone()))?;
    Ok(ids)
}

/// `action`: a number of the C binding.
pub(crate) fn control(id: &str, action: c_int) -> Outcome {
    let (program, verb, refusal) = match action {
        0 => ("scontrol", "suspend", Code::SuspendInconsistentState),
        1 => ("scontrol", "resume", Code::ResumeInconsistentState),
        2 => ("scontrol", "uhold", Code::HoldInconsistentState),
        3 => ("scontrol", "release", Code::ReleaseInconsistentState),
        4 => ("scancel", "--quiet", Code::Internal),
        _ => return Err(Code::InvalidArgument.because(format!("{action} is no action"))),
    };
    let ids = expanded(&[id.to_owned()], ALL)?;
    let jobs = job::find_all(&ids)?;
    let concerned = ids.iter().zip(jobs).filter(|(_, job)| id != ALL || !job.has_ended());
    let change = |id: &str| {
        let id = JobId::parse(id)?;
        run_in(id.cluster, program, &[verb, id.number], refusal).map(drop)
    };
    let results: Vec<_> = concerned.map(|(id, _)| change(id)).collect();
    results.into_iter().collect()
}

/// Returns when all of them have ended. `limit`: `None` for ever.
pub(crate) fn synchronize(ids: &[String], limit: Option<Duration>, reaps: bool) -> Outcome {
    let ids = expanded(ids, ALL)?;
    poll(limit, || Ok(job::find_all(&ids)?.iter().all(Job::has_ended).then_some(())))?;
    ids.iter().filter(|_| reaps).try_for_each(|id| reap(id).map(drop))
}

/// Returns the first of the jobs that ends.
pub(crate) fn wait(id: &str, limit: Option<Duration>) -> Outcome<(String, Job)> {
    poll(limit, || {
        let ids = expanded(&[id.to_owned()], ANY)?;
        if ids.is_empty() || with(|session| session.reaped.contains(id))? {
            return Err(Code::InvalidJob.because("the end of the job was given already"));
        }
        let jobs = job::find_all(&ids)?;
        for (id, job) in ids.into_iter().zip(jobs).filter(|(_, job)| job.has_ended()) {
            // Another thread may have been faster.
            if reap(&id)? {
                return Ok(Some((id, job)));
            }
        }
        Ok(None)
    })
}

fn sbatch(template: &Template, array: Option<String>) -> Outcome<String> {
    let mut options = with(|session| template.options(&session.categories))??;
    options.extend(array);
    commands::sbatch(&options, &template.script()?)
}

/// `word` stands for the jobs of the session.
fn expanded(ids: &[String], word: &str) -> Outcome<Vec<String>> {
    with(|session| {
        let each = |id: &String| if id == word { session.jobs.iter().cloned().collect() } else { vec![id.clone()] };
        ids.iter().flat_map(each).collect()
    })
}

/// Returns whether this call did it.
fn reap(id: &str) -> Outcome<bool> {
    with(|session| {
        session.jobs.remove(id);
        session.reaped.insert(id.to_owned())
    })
}

/// An outage of the controllers does not end a wait.
fn poll<T>(limit: Option<Duration>, look: impl Fn() -> Outcome<Option<T>>) -> Outcome<T> {
    let (began, mut pause) = (Instant::now(), PAUSE_FIRST);
    loop {
        match look() {
            Ok(Some(found)) => return Ok(found),
            Err(error) if error.code != Code::CommunicationFailure => return Err(error),
            Ok(None) | Err(_) => {}
        }
        let left = limit.map_or(pause, |limit| limit.saturating_sub(began.elapsed()));
        if left.is_zero() {
            return Err(Code::ExitTimeout.because("the time to wait is over"));
        }
        std::thread::sleep(pause.min(left));
        pause = (pause * 2).min(PAUSE_MAX);
    }
}

fn with<T>(work: impl FnOnce(&mut Session) -> T) -> Outcome<T> {
    let mut session = SESSION.lock().unwrap_or_else(PoisonError::into_inner);
    session.as_mut().map(work).ok_or_else(|| Code::NoActiveSession.because("call drmaa_init first"))
}
