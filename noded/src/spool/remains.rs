//! What is left of jobs on this node: from the spool alone, so no daemon has to answer.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use muster_model::agent::{AttemptKey, AttemptRow, Phase, Record, record};
use prost::Message;

use super::directory::JOURNAL;
use super::{paths, step_directory};
use crate::host::reading::unless_gone;
use crate::journal::FileJournal;

/// See the module.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Remains {
    /// The ids of the jobs that have a step here, or that the node has not released.
    /// A step that names no job has the id 0.
    pub open: BTreeSet<u32>,
    /// The ids of the jobs that have ended here. The node has not heard yet that the cluster knows it.
    pub ended: BTreeSet<u32>,
    /// Whether a node daemon uses the spool.
    pub has_daemon: bool,
}

impl Remains {
    /// A spool that does not exist has none.
    ///
    /// # Errors
    /// The spool cannot be read.
    pub fn read(spool: &Path) -> io::Result<Self> {
        // The steps are listed first, so the journal has the attempt of each step that is being launched.
        let steps = step_directory::list(spool)?;
        let attempts = attempts(spool)?;
        // The spool's own lock has the same name as that of a step.
        let mut remains = Self { has_daemon: step_directory::is_locked(spool), ..Self::default() };
        for row in attempts.values() {
            // An attempt that was never prepared here has only a tombstone.
            let Some(facts) = row.prepare.as_ref().and_then(|prepare| prepare.facts.as_ref()) else { continue };
            let jobs = if is_open(row) { &mut remains.open } else { &mut remains.ended };
            jobs.insert(facts.job_id);
        }
        for step in steps {
            // To try the lock of a step that is being launched would make the launch fail.
            if attempts.get(&step.attempt).is_some_and(is_open) {
                continue;
            }
            let dir = paths::step(spool, step);
            if step_directory::is_locked(&dir) {
                let launch = step_directory::launch(&dir).unwrap_or_default();
                remains.open.insert(launch.facts().map_or(0, |facts| facts.job_id));
            }
        }
        Ok(remains)
    }
}

fn is_open(row: &AttemptRow) -> bool {
    row.phase() < Phase::Released
}

/// The attempts that the leader has not ordered to forget.
fn attempts(spool: &Path) -> io::Result<BTreeMap<AttemptKey, AttemptRow>> {
    let journal = unless_gone(FileJournal::read(&spool.join(JOURNAL)))?.unwrap_or_default();
    let mut attempts = BTreeMap::new();
    for bytes in journal.records {
        match Record::decode(&bytes[..])?.body {
            Some(record::Body::Attempt(row)) => {
                attempts.insert(row.key(), *row);
            }
            Some(record::Body::Forgotten(row)) => {
                attempts.remove(&AttemptKey { sluid: row.sluid, attempt: row.attempt });
            }
            _ => {}
        }
    }
    Ok(attempts)
}
