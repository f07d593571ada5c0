//! The format of a spool, and how one of format 1 becomes one of format 2.
//!
//! The two differ only in their attempts. So a spool of format 1 is taken over when all attempts have ended. The
//! cluster has their results: `muster-migrate` refuses a store that lacks one.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use muster_model::agent::{ForgottenRow, Phase, Record, record};
use muster_proto::format::{self, FORMAT, FORMAT_FILE};
use prost::Message;

use super::{paths, step_directory};
use crate::journal::{FileJournal, JournalStore};

/// A record of format 1 with an attempt. Such a record of format 2 does not decode as this.
#[derive(Clone, PartialEq, Message)]
struct OldRecord {
    #[prost(uint64, tag = "1")]
    next_seq: u64,
    #[prost(message, required, tag = "4")]
    attempt: OldAttempt,
}

#[derive(Clone, PartialEq, Message)]
struct OldAttempt {
    #[prost(uint64, tag = "1")]
    sluid: u64,
    #[prost(uint32, tag = "2")]
    attempt: u32,
    #[prost(enumeration = "Phase", tag = "3")]
    phase: i32,
    #[prost(message, required, tag = "4")]
    order: OldOrder,
}

#[derive(Clone, PartialEq, Message)]
struct OldOrder {
    #[prost(message, required, tag = "1")]
    spec: OldSpec,
    #[prost(message, required, tag = "3")]
    facts: OldFacts,
}

/// Field 1 is a number in format 1, and a message in format 2.
#[derive(Clone, PartialEq, Message)]
struct OldSpec {
    #[prost(uint32, tag = "1")]
    kind: u32,
}

#[derive(Clone, PartialEq, Message)]
struct OldFacts {
    #[prost(uint32, tag = "1")]
    job_id: u32,
}

/// Makes sure that the locked spool has this program's format, and records that in it.
///
/// # Errors
/// It has another format. The message says which, and what to do.
pub(super) fn check(spool: &Path, journal: &Path, boot_id: &str) -> io::Result<()> {
    let marker = spool.join(FORMAT_FILE);
    match fs::read(&marker) {
        Ok(text) => match format::parse_marker(&text).map_err(io::Error::other)? {
            FORMAT => return Ok(()),
            newer if newer > FORMAT => return Err(io::Error::other(format::describe_other(newer))),
            _ => {}
        },
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    if journal.try_exists()? {
        take_over(spool, &FileJournal::open(journal)?, boot_id)?;
    }
    // A full disk must not keep the daemon from starting. The next start checks the journal again.
    if let Err(error) = muster_channel::replace_file(&marker, format::marker(), 0o644, None) {
        tracing::warn!("cannot record the format of the spool: {error}");
    }
    Ok(())
}

/// Forgets the attempts of format 1, if there are any. Those of an earlier boot have ended with it.
fn take_over(spool: &Path, journal: &FileJournal, boot_id: &str) -> io::Result<()> {
    let (mut records, mut attempts, mut is_same_boot) = (journal.load()?.records, BTreeMap::new(), true);
    let mut has_format_1 = false;
    for bytes in &mut records {
        if let Some(old) = OldRecord::decode(&bytes[..]).ok().filter(|old| old.attempt.order.spec.kind != 0) {
            let (sluid, attempt) = (old.attempt.sluid, old.attempt.attempt);
            let body = Some(record::Body::Forgotten(ForgottenRow { sluid, attempt, task: None }));
            *bytes = Record { next_seq: old.next_seq, body, log_index: 0 }.encode_to_vec();
            attempts.insert((sluid, attempt), old.attempt);
            has_format_1 = true;
            continue;
        }
        match Record::decode(&bytes[..]).ok().and_then(|record| record.body) {
            Some(record::Body::Forgotten(row)) => _ = attempts.remove(&(row.sluid, row.attempt)),
            Some(record::Body::Boot(id)) => is_same_boot = id == boot_id,
            _ => {}
        }
    }
    if !has_format_1 {
        return Ok(());
    }
    if let Some(open) = attempts.values().find(|attempt| is_same_boot && attempt.phase() < Phase::Released) {
        return Err(io::Error::other(format!(
            "it has format 1, and this program reads format {FORMAT}. It takes the spool over when all jobs have \
             ended, and job {} has not: let it end with the old version of Muster, or reboot this node",
            open.order.facts.job_id
        )));
    }
    remove_files(spool, attempts.values())?;
    journal.replace(&records)
}

/// Removes the scripts and the folders of steps, which this program cannot read.
fn remove_files<'a>(spool: &Path, attempts: impl Iterator<Item = &'a OldAttempt>) -> io::Result<()> {
    let scripts = attempts.map(|old| paths::job(spool, old.order.facts.job_id, old.attempt));
    let steps = step_directory::list(spool)?.into_iter().map(|step| paths::step(spool, step));
    scripts.chain(steps).filter(|folder| folder.exists()).try_for_each(fs::remove_dir_all)
}
