//! Finds the processes of a step or an attempt whose supervisor was killed, by properties that
//! not all of them can have changed.
//!
//! A user chooses the environment of his processes, and so could name another step there. So a process counts only if
//! it has the step's user, and if no supervisor lives above it.

use std::path::{Path, PathBuf};

use nix::unistd::getsid;

use super::own_step::MARKER;
use super::process::Process;
use super::search::Search;
use super::{daemon_children, orphaned_steps};
use crate::spool::{exit_record, step_directory};

/// The properties that identify them.
pub(super) struct Remains {
    /// Their marker begins with this. They may have cleared their environment.
    marker: String,
    /// Sessions that their supervisors led. They may have started another one.
    sessions: Vec<i32>,
    /// Their users. A process of one of them that is an orphan below this daemon belonged to a supervisor, if the daemon has lived
    /// since it was started.
    users: Vec<u32>,
    /// The directory of all steps.
    steps: PathBuf,
}

impl Remains {
    /// Of the steps in these directories, except those whose supervisor saw that nothing was left.
    pub(super) fn of<'a>(search: &Search, marker: &str, directories: impl Iterator<Item = &'a Path>) -> Self {
        let marker = marker.to_owned();
        let mut remains = Self { marker, sessions: Vec::new(), users: Vec::new(), steps: PathBuf::new() };
        for dir in directories.filter(|dir| exit_record::read(dir).is_none_or(|record| !record.empty)) {
            // If the leader's pid belongs to a living process, the session is over and its number was reused.
            let is_reused = |pid: i32| search.read(pid).is_some_and(|process| !process.is_zombie());
            remains
                .sessions
                .extend(search.note(dir, step_directory::session(dir)).flatten().filter(|pid| !is_reused(*pid)));
            let launch = search.note(dir, step_directory::try_launch(dir)).flatten();
            remains.users.extend(launch.and_then(|launch| launch.user()));
            remains.steps = dir.parent().unwrap_or(dir).to_owned();
        }
        remains
    }

    /// Reads all of /proc.
    pub(super) fn find(&self, search: &Search) -> Vec<Process> {
        if self.users.is_empty() {
            return Vec::new();
        }
        // Before the marker is read: that waits for an exec, which may hang in another job.
        let may_remain = |process: &Process| {
            !process.is_zombie()
                && self.is_of_user(search, process)
                && !orphaned_steps::is_supervised(process, &self.steps)
        };
        let mut found = search.all();
        found.retain(|it| may_remain(it) && (self.sessions.contains(&it.session) || self.is_marked(search, it)));
        found.extend(daemon_children::orphans(search).into_iter().filter(is_of_job).filter(may_remain));
        found
    }

    fn is_marked(&self, search: &Search, process: &Process) -> bool {
        search.variable(process.pid, MARKER).is_some_and(|value| value.starts_with(&self.marker))
    }

    fn is_of_user(&self, search: &Search, process: &Process) -> bool {
        search.owner(process.pid).is_some_and(|uid| self.users.contains(&uid))
    }
}

/// Processes that a prolog left behind belong to the site. They are in this daemon's session, which no process of a job
/// can join.
fn is_of_job(orphan: &Process) -> bool {
    getsid(None).is_ok_and(|own| own.as_raw() != orphan.session)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::{Child, Command};
    use std::time::{Duration, Instant};

    use muster_proto::durable::{Identity, JobSpec};
    use muster_proto::wire::LaunchStep;
    use prost::Message;
    use rustix::process::getuid;

    use super::*;
    use crate::step_protocol::messages::Launch;

    const MARK: &str = "m/7.1.";

    /// The remains of a step of this user, whose supervisor was killed.
    fn remains(steps: &Path, uid: u32) -> Remains {
        let job = Some(JobSpec { identity: Identity { uid, ..Identity::default() }, ..JobSpec::default() });
        let order = Some(Box::new(LaunchStep { job, ..LaunchStep::default() }));
        let dir = steps.join("7.1.0");
        fs::create_dir_all(&dir).unwrap();
        fs::write(dir.join("launch"), Launch { order, ..Launch::default() }.encode_to_vec()).unwrap();
        Remains::of(&Search::default(), MARK, [&*dir].into_iter())
    }

    fn start(command: &mut Command) -> Child {
        command.env(MARKER, "m/7.1.0").spawn().unwrap()
    }

    fn end(child: &mut Child) {
        child.kill().unwrap();
        // Another test that searches for orphans may reap it.
        let _ = child.wait();
    }

    fn finds(remains: &Remains, pid: u32) -> bool {
        remains.find(&Search::default()).iter().any(|process| process.pid == pid as i32)
    }

    #[test]
    fn a_marker_of_another_users_step_means_nothing() {
        let steps = tempfile::tempdir().unwrap();
        let own = getuid().as_raw();
        let mut marked = start(Command::new("sleep").arg("1000"));
        let found = [own, own + 1].map(|uid| finds(&remains(steps.path(), uid), marked.id()));
        end(&mut marked);
        assert_eq!(found, [true, false]);
    }

    #[test]
    fn a_process_below_a_living_supervisor_belongs_to_its_step() {
        let steps = tempfile::tempdir().unwrap();
        let steps = fs::canonicalize(steps.path()).unwrap();
        let (remains, other) = (remains(&steps, getuid().as_raw()), steps.join("8.1.0"));
        fs::create_dir(&other).unwrap();
        // A supervisor is recognised by its first argument and its directory.
        fs::write(other.join("stepd"), "sleep 1000 & echo $! >pid; wait").unwrap();
        let mut supervisor = start(Command::new("sh").arg("stepd").current_dir(&other));
        let began = Instant::now();
        let task = loop {
            assert!(began.elapsed() < Duration::from_secs(60), "the task never started");
            let text = fs::read_to_string(other.join("pid")).unwrap_or_default();
            if let Some(pid) = text.strip_suffix('\n') {
                break pid.parse::<u32>().unwrap();
            }
        };
        let is_found = finds(&remains, task);
        end(&mut supervisor);
        let is_found_alone = finds(&remains, task);
        Search::default().read(task as i32).unwrap().signal(nix::libc::SIGKILL);
        assert_eq!((is_found, is_found_alone), (false, true));
    }
}
