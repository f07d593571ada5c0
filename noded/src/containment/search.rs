//! One search for processes. It goes on after a read that fails, so that all that can be found is killed. But it
//! remembers the failure: such a search does not prove that nothing lives.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::proc_files;
use super::process::{self, Image, Process};
use crate::host::reading::{text, unless_gone};

/// Looks at a process that is in exec, one each millisecond. After them the search has failed.
const EXEC_POLLS_MAX: u32 = 2_000;
const EXEC_POLL: Duration = Duration::from_millis(1);

/// See the module.
#[derive(Default)]
pub(crate) struct Search {
    failure: OnceCell<String>,
}

impl Search {
    /// The first read that failed. `None`: what was not found does not exist.
    pub(crate) fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    pub(super) fn fail(&self, why: &str) {
        self.failure.get_or_init(|| why.to_owned());
    }

    /// The result of a read of `path`. `None` if it is gone, or if the read failed.
    pub(super) fn note<T>(&self, path: &Path, read: io::Result<T>) -> Option<T> {
        unless_gone(read).inspect_err(|e| self.fail(&format!("cannot read {}: {e}", path.display()))).ok()?
    }

    /// The same for what needs the right to trace a process. A refusal is no failure, because it never passes.
    pub(super) fn note_if_allowed<T>(&self, path: &Path, read: io::Result<T>) -> Option<T> {
        if read.as_ref().is_err_and(is_refusal) { None } else { self.note(path, read) }
    }

    /// The process with this pid.
    pub(crate) fn read(&self, pid: i32) -> Option<Process> {
        let directory = process::directory(pid);
        let process = if proc_files::is_in_exec(pid) {
            process::parse_status(&self.text(&directory.join("status"))?)
        } else {
            process::parse(&self.text(&directory.join("stat"))?)
        };
        if process.is_none() {
            self.fail(&format!("cannot understand /proc/{pid}/stat"));
        }
        process
    }

    /// Every process of this host.
    pub(crate) fn all(&self) -> Vec<Process> {
        let entries = self.entries(&process::root());
        entries.iter().filter_map(|entry| self.read(entry.file_name()?.to_str()?.parse().ok()?)).collect()
    }

    /// The descendants of `root`, each after its parent, including those that are dead and not reaped yet.
    pub(crate) fn descendants(&self, root: i32) -> Vec<Process> {
        if process::root().join("thread-self/children").exists() {
            return self.walk(root, |pid| self.children(pid));
        }
        // A kernel without CONFIG_PROC_CHILDREN: find children by the parent of every process.
        let mut of: BTreeMap<i32, Vec<i32>> = BTreeMap::new();
        for process in self.all() {
            of.entry(process.parent).or_default().push(process.pid);
        }
        self.walk(root, |pid| of.get(&pid).cloned().unwrap_or_default())
    }

    /// The directories of all threads of a process: `/proc/PID/task/TID`.
    pub(crate) fn threads(&self, pid: i32) -> Vec<PathBuf> {
        self.entries(&process::directory(pid).join("task"))
    }

    /// Children of all threads of a process.
    pub(crate) fn children(&self, pid: i32) -> Vec<i32> {
        let lines: Vec<String> = self.threads(pid).iter().filter_map(|it| self.text(&it.join("children"))).collect();
        lines.iter().flat_map(|line| line.split_whitespace()).filter_map(|pid| pid.parse().ok()).collect()
    }

    /// A variable of a process's environment as it was at exec. Only root may read that of other users.
    pub(crate) fn variable(&self, pid: i32, name: &str) -> Option<String> {
        let environment = self.environment(pid)?;
        environment.split('\0').find_map(|variable| variable.strip_prefix(name)?.strip_prefix('=').map(str::to_owned))
    }

    /// Real user id of a process.
    pub(crate) fn owner(&self, pid: i32) -> Option<u32> {
        self.status_number(&process::directory(pid), "Uid:")
    }

    /// The first number after `field` in the status file of a process or thread.
    pub(crate) fn status_number(&self, dir: &Path, field: &str) -> Option<u32> {
        let status = self.text(&dir.join("status"))?;
        status.lines().find_map(|line| line.strip_prefix(field))?.split_whitespace().next()?.parse().ok()
    }

    /// While a process is in exec, its environment reads as empty or ends early, without an error.
    fn environment(&self, pid: i32) -> Option<String> {
        let [path, stat] = ["environ", "stat"].map(|file| process::directory(pid).join(file));
        let image = || self.text(&stat).map(|stat| Image::of(&stat));
        for _ in 0..EXEC_POLLS_MAX {
            if !proc_files::is_in_exec(pid) {
                let (before, environment) = (image()?, self.note_if_allowed(&path, text(&path))?);
                if image()? == before && !(environment.is_empty() && before.is_loading()) {
                    return Some(environment);
                }
            }
            thread::sleep(EXEC_POLL);
        }
        self.fail(&format!("process {pid} does not finish starting a program"));
        None
    }

    fn walk(&self, root: i32, children: impl Fn(i32) -> Vec<i32>) -> Vec<Process> {
        let mut found = Vec::new();
        let mut seen = BTreeSet::from([root]);
        let mut open = vec![root];
        while let Some(pid) = open.pop() {
            for child in children(pid) {
                if seen.insert(child) {
                    open.push(child);
                    found.extend(self.read(child));
                }
            }
        }
        found
    }

    fn entries(&self, dir: &Path) -> Vec<PathBuf> {
        let entries = self.note_of_process(dir, fs::read_dir(dir)).into_iter().flatten();
        entries.map_while(|entry| self.note(dir, entry)).map(|entry| entry.path()).collect()
    }

    fn text(&self, path: &Path) -> Option<String> {
        self.note_of_process(path, text(path))
    }

    /// With `hidepid`, a daemon without root may not read the processes of other users. It runs no jobs for them.
    fn note_of_process<T>(&self, path: &Path, read: io::Result<T>) -> Option<T> {
        let is_hidden = read.as_ref().is_err_and(|e| is_refusal(e) && !rustix::process::geteuid().is_root());
        if is_hidden { None } else { self.note(path, read) }
    }
}

fn is_refusal(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::PermissionDenied
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn a_name_that_is_no_text_hides_nothing() {
        let named = thread::spawn(|| {
            nix::sys::prctl::set_name(c"a\xd0) \n\xff").unwrap();
            let (search, thread) = (Search::default(), nix::unistd::gettid().as_raw());
            assert_eq!(search.read(thread).unwrap().name, "a\u{fffd}) \n\u{fffd}");
            assert_eq!(search.owner(thread), Some(rustix::process::getuid().as_raw()));
            assert_eq!((search.read(i32::MAX), search.failure()), (None, None));
        });
        named.join().unwrap();
    }

    #[test]
    fn a_process_that_starts_a_program_hides_no_variable() {
        let again = r#"exec sh -c "$AGAIN""#;
        let mut child = Command::new("sh").args(["-c", again]).env("AGAIN", again).spawn().unwrap();
        let is_hidden =
            |search: Search| search.variable(child.id() as i32, "AGAIN").is_none() && search.failure().is_none();
        let hidden = (0..500).filter(|_| is_hidden(Search::default())).count();
        child.kill().unwrap();
        // Another test that searches for orphans may reap it.
        let _ = child.wait();
        assert_eq!(hidden, 0);
    }

    #[test]
    fn an_empty_environment_is_no_failure() {
        let mut child = Command::new("/bin/cat").env_clear().stdin(Stdio::piped()).spawn().unwrap();
        let search = Search::default();
        let found = search.variable(child.id() as i32, "PATH");
        let _ = child.wait();
        assert_eq!((found, search.failure()), (None, None));
    }
}
