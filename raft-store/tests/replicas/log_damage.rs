//! Damaged bytes in the log, while the replica runs or after its end. Acknowledged entries never get lost without an
//! error.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use muster_raft_store::{OpenError, Options, Replica, StoreKind};

use crate::cluster::*;

/// Notes that are acknowledged before the damage.
const NOTES: u64 = 60;
/// Positions in the file that are damaged, each in another store.
const PLACES: u64 = 24;

fn patient(directory: &Path) -> Options {
    let store = StoreKind::Disk(directory.to_path_buf());
    let mut options = Options { random_seed: None, ..options(store, 1) };
    // Long time-outs, because other tests use the same disk.
    options.timers.election_ms = 2_000;
    options
}

/// A replica with acknowledged notes in its write-ahead log.
async fn written(directory: &Path) -> Replica {
    let replica = open_with(&Network::default(), patient(directory), 1).await;
    replica.found(founding(), address(1)).await.unwrap();
    for number in 0..NOTES {
        write(&replica, number).await.unwrap();
    }
    replica
}

/// The newest file of the log's own database.
fn log_file(store: &Path) -> PathBuf {
    let files = fs::read_dir(store.join("log")).unwrap().map(|file| file.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|ending| ending == "log")).max().expect("it has a log")
}

/// Inverts bytes in place, so that a process that has the file open reads the new ones.
fn spoil(file: &Path, at: u64, bytes: usize) {
    let file = OpenOptions::new().read(true).write(true).open(file).unwrap();
    let mut there = vec![0; bytes];
    file.read_exact_at(&mut there, at).unwrap();
    there.iter_mut().for_each(|byte| *byte ^= 0xff);
    file.write_all_at(&there, at).unwrap();
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(|entry| entry.unwrap()) {
        let target = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => copy(&entry.path(), &target),
            false => drop(fs::copy(entry.path(), target).unwrap()),
        }
    }
}

async fn open(directory: &Path) -> Result<Replica, OpenError> {
    let options = patient(directory);
    let identity = identity(1, &options.store);
    Replica::open(options, identity, Network::default().transport(1)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_continues_on_a_damaged_log_but_does_not_start_again() {
    let directory = tempfile::tempdir().unwrap();
    let running = written(directory.path()).await;
    let file = log_file(directory.path());
    spoil(&file, fs::metadata(&file).unwrap().len() / 2, 64);
    for number in NOTES..2 * NOTES {
        write(&running, number).await.unwrap();
    }
    assert_eq!(missing(&running, 0..2 * NOTES), [], "the log is only read at the start");
    running.stop().await;
    for _ in 0..2 {
        let Err(why @ OpenError::Damaged { .. }) = open(directory.path()).await else { panic!("it was opened") };
        let (why, name) = (why.to_string(), file.file_name().unwrap().to_str().unwrap());
        assert!(why.contains(directory.path().to_str().unwrap()) && why.contains(name), "{why}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_log_never_loses_acknowledged_entries_without_an_error() {
    let directory = tempfile::tempdir().unwrap();
    let whole = directory.path().join("whole");
    // After a clean stop the watermark is exact.
    written(&whole).await.stop().await;
    let length = fs::metadata(log_file(&whole)).unwrap().len();
    let mut refused = 0;
    for place in 0..PLACES {
        let damaged = directory.path().join(place.to_string());
        copy(&whole, &damaged);
        let at = length * place / PLACES;
        spoil(&log_file(&damaged), at, 16);
        match open(&damaged).await {
            Err(OpenError::Damaged { .. }) => refused += 1,
            Err(other) => panic!("at {at} of {length}: {other}"),
            Ok(replica) => {
                replica.leadership().wait_for(|now| now.leads()).await.unwrap();
                replica.read_index().await.unwrap();
                assert_eq!(missing(&replica, 0..NOTES), [], "at {at} of {length}");
                replica.stop().await;
            }
        }
    }
    assert!(refused > PLACES / 2, "only {refused} of {PLACES} were found");
}
