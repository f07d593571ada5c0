//! The files of a namespace. Later versions must find them: do not rename them.
//!
//! ```text
//! SPOOL/namespaces/SLUID.ATTEMPT ─► BasePath/JOBID/    root's, mode 700
//!                                     .node            the node that made it
//!                                     .dirs            `Dirs`, one on each line
//!                                     .ns              the namespace is mounted here
//!                                     _tmp             the user's /tmp
//! ```

use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use muster_dialect::conf::JobContainer;
use muster_model::agent::AttemptKey;
use nix::libc;
use tracing::warn;

use super::{mounts, removal};

const LINKS: &str = "namespaces";
const NODE: &str = ".node";
pub(super) const DIRS: &str = ".dirs";
const HANDLE: &str = ".ns";

/// The directory of one attempt, by its link in the spool. So it is found after `BasePath` has changed.
#[derive(Clone)]
pub(crate) struct JobDirectory {
    link: PathBuf,
}

impl JobDirectory {
    pub(crate) fn of(spool: &Path, attempt: AttemptKey) -> Self {
        Self { link: spool.join(LINKS).join(attempt.to_string()) }
    }

    pub(crate) fn all(spool: &Path) -> impl Iterator<Item = Self> {
        entries(&spool.join(LINKS)).into_iter().map(|link| Self { link })
    }

    /// True if that is not known: a task must fail rather than run outside.
    pub(crate) fn exists(&self) -> bool {
        !self.link.symlink_metadata().is_err_and(|e| e.kind() == ErrorKind::NotFound)
    }

    /// The path for [`enter`](super::enter). Empty: the job has no namespace.
    pub(crate) fn handle(&self) -> String {
        if self.exists() { self.link.join(HANDLE).to_string_lossy().into_owned() } else { String::new() }
    }

    /// Its namespace was never finished, or has ended, for example with a reboot.
    pub(crate) fn is_stale(&self) -> bool {
        mounts::is_gone(&self.link.join(HANDLE))
    }

    pub(crate) fn path(&self) -> io::Result<PathBuf> {
        fs::read_link(&self.link)
    }

    pub(crate) fn create(&self, conf: &JobContainer, job_id: u32, node: &str) -> Result<()> {
        let path = make_in_base(conf, job_id).with_context(|| format!("BasePath {}", conf.base_path))?;
        DirBuilder::new().recursive(true).mode(0o700).create(self.link.parent().expect("it is in the spool"))?;
        symlink(&path, &self.link)?;
        fs::write(path.join(NODE), node)?;
        Ok(fs::write(path.join(DIRS), conf.dirs.join("\n"))?)
    }

    pub(crate) fn mount(&self, conf: &JobContainer, uid: u32) -> Result<()> {
        let namespace = mounts::create(&self.link, conf, uid)?;
        mounts::keep(&namespace, &self.link.join(HANDLE)).context("cannot mount its handle")
    }

    /// After a failure the link stays, so the next start of the daemon tries again.
    pub(crate) fn remove(&self) {
        if self.path().is_ok_and(|path| remove_logged(&path)) {
            let _ = fs::remove_file(&self.link);
        }
    }
}

/// Removes the stale directories of `node` in `base`. A spool in memory loses their links in a reboot.
pub(crate) fn remove_unlinked(base: &Path, node: &str) {
    let is_own = |path: &Path| {
        is_private(path).unwrap_or(false) && fs::read_to_string(path.join(NODE)).is_ok_and(|name| name == node)
    };
    for path in entries(base).into_iter().filter(|path| is_own(path) && mounts::is_gone(&path.join(HANDLE))) {
        remove_logged(&path);
    }
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

/// Users may be able to write in `BasePath`, and to take a name that has become free.
fn is_private(path: &Path) -> io::Result<bool> {
    match path.symlink_metadata() {
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(false),
        about => about.map(|it| it.is_dir() && it.uid() == rustix::process::geteuid().as_raw()),
    }
}

/// Something that has the job's name already is left alone.
fn make_in_base(conf: &JobContainer, job_id: u32) -> Result<PathBuf> {
    let base = Path::new(&conf.base_path);
    if conf.auto_base_path {
        DirBuilder::new().recursive(true).mode(0o755).create(base)?;
    }
    let mode = base.metadata()?.mode();
    ensure!(mode & 0o022 == 0 || mode & libc::S_ISVTX != 0, "other users can rename its entries (chmod go-w)");
    let make = |path: PathBuf| DirBuilder::new().mode(0o700).create(&path).map(|()| path);
    Ok(make(base.join(job_id.to_string()))
        .or_else(|_| make(base.join(format!("{job_id}.{:x}", rand::random::<u64>()))))?)
}

fn remove_logged(path: &Path) -> bool {
    remove(path).inspect_err(|e| warn!("cannot remove {}: {e}", path.display())).is_ok()
}

/// [`NODE`] goes last, so that an interrupted removal is continued.
fn remove(path: &Path) -> io::Result<()> {
    if !is_private(path)? {
        return Ok(());
    }
    mounts::release(&path.join(HANDLE));
    removal::empty(path, NODE)?;
    let _ = fs::remove_file(path.join(NODE));
    fs::remove_dir(path)
}
