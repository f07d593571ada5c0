//! Replicas on RocksDB, in real time.
//!
//! Each test stops its replicas: threads of an open store would use locks that the end of the process destroys.

use muster_raft_store::{OpenError, Options, Replica, StoreKind};

use crate::cluster::*;

fn forgetful(path: &std::path::Path, replica: u64) -> Options {
    let store = StoreKind::Disk(path.join(replica.to_string()));
    let mut options = Options { snapshot_every: 30, log_keep: 0, random_seed: None, ..options(store, replica) };
    // Long time-outs, because other tests use the same disk.
    options.timers.election_ms = 2_000;
    options
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restart_loads_the_rows_and_applies_the_rest_of_the_log() {
    let directory = tempfile::tempdir().unwrap();
    let network = Network::default();
    let first = open_with(&network, forgetful(directory.path(), 1), 1).await;
    first.found(founding(), address(1)).await.unwrap();
    for number in 0..100 {
        write(&first, number).await.unwrap();
    }
    let digest = first.digest();
    // The purge runs in the background.
    while first.metrics().purged_index <= 50 {
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
    network.disconnect(1);
    first.stop().await;

    let again = open_with(&network, forgetful(directory.path(), 1), 1).await;
    again.leadership().wait_for(|now| now.leads()).await.unwrap();
    again.read_index().await.unwrap();
    assert_eq!(again.digest().1, digest.1);
    assert_eq!(missing(&again, 0..100), []);
    assert_eq!(again.blob(&note_key(42)).unwrap().unwrap(), "note 42");
    assert!(again.metrics().purged_index > 50);
    again.stop().await;
}

/// Holds the read lock of the state until the sender is dropped, like a long listing.
async fn reader(of: &Replica) -> (std::sync::mpsc::Sender<()>, std::thread::JoinHandle<()>) {
    let state = of.state();
    let (reads, reading) = tokio::sync::oneshot::channel();
    let (go_on, wait) = std::sync::mpsc::channel();
    let thread = std::thread::spawn(move || {
        let _held = state.read().unwrap();
        reads.send(()).unwrap();
        let _ = wait.recv();
    });
    reading.await.unwrap();
    (go_on, thread)
}

async fn committed(replica: &Replica, index: u64) {
    while replica.metrics().committed_index < index {
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn commits_continue_while_applying_is_blocked() {
    let directory = tempfile::tempdir().unwrap();
    let first = open_with(&Network::default(), forgetful(directory.path(), 1), 1).await;
    first.found(founding(), address(1)).await.unwrap();
    let before = first.metrics().applied_index;
    let (go_on, reader) = reader(&first).await;
    let mut writes = Vec::new();
    for number in 1..=3 {
        let replica = first.clone();
        writes.push(tokio::spawn(async move { write(&replica, number).await }));
        committed(&first, before + number).await;
    }
    assert_eq!(first.metrics().applied_index, before);
    drop(go_on);
    for write in writes {
        write.await.unwrap().unwrap();
    }
    reader.join().unwrap();
    assert_eq!(missing(&first, 1..=3), []);
    first.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_replica_receives_a_snapshot() {
    let directory = tempfile::tempdir().unwrap();
    let network = Network::default();
    let first = open_with(&network, forgetful(directory.path(), 1), 1).await;
    first.found(founding(), address(1)).await.unwrap();
    for number in 0..100 {
        write(&first, number).await.unwrap();
    }
    let second = open_with(&network, forgetful(directory.path(), 2), 2).await;
    first.add_learner(peer(2)).await.unwrap();
    first.promote(2).await.unwrap();
    write(&first, 100).await.unwrap();
    second.read_index().await.unwrap();
    assert_eq!(missing(&second, 0..=100), []);
    assert_eq!(second.digest().1, first.digest().1);
    let digest = second.digest();
    network.disconnect(2);
    second.stop().await;

    let places = std::fs::read_dir(directory.path().join("2")).unwrap();
    let rows: Vec<String> = places
        .map(|place| place.unwrap().file_name().into_string().unwrap())
        .filter(|name| name.starts_with("rows-"))
        .collect();
    assert_eq!(rows.len(), 1, "the old rows are gone: {rows:?}");
    let again = open_with(&network, forgetful(directory.path(), 2), 2).await;
    assert_eq!(again.digest(), digest);
    assert_eq!(again.blob(&note_key(7)).unwrap().unwrap(), "note 7");
    again.stop().await;
    first.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_process_cannot_open_the_same_directory() {
    let directory = tempfile::tempdir().unwrap();
    let options = forgetful(directory.path(), 1);
    let identity = identity(1, &options.store);
    let first = open_with(&Network::default(), options.clone(), 1).await;
    let second = Replica::open(options, identity, Network::default().transport(1)).await;
    let Err(error @ OpenError::Locked { .. }) = second else { panic!("opened twice") };
    let expected = format!("{}: in use by another process", directory.path().join("1/lock").display());
    assert_eq!(error.to_string(), expected);
    first.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_lost_its_end_is_damaged() {
    let directory = tempfile::tempdir().unwrap();
    let network = Network::default();
    let mut options = forgetful(directory.path(), 1);
    options.snapshot_every = 1_000_000;
    let first = open_with(&network, options.clone(), 1).await;
    first.found(founding(), address(1)).await.unwrap();
    for number in 0..10 {
        write(&first, number).await.unwrap();
    }
    network.disconnect(1);
    first.stop().await;
    let log = directory.path().join("1/log");
    for file in std::fs::read_dir(&log).unwrap().map(|file| file.unwrap().path()) {
        if file.extension().is_some_and(|extension| extension == "log" || extension == "sst") {
            std::fs::OpenOptions::new().write(true).open(&file).unwrap().set_len(0).unwrap();
        }
    }
    let identity = identity(1, &options.store);
    let opened = Replica::open(options, identity, Network::default().transport(1)).await;
    let Err(OpenError::Damaged { .. }) = opened else { panic!("a damaged log was opened: {:?}", opened.err()) };
}

/// Copies the files of a running store, as kill -9 would leave them.
fn left_by_a_kill(store: &std::path::Path, to: &std::path::Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(store).unwrap().map(|entry| entry.unwrap()) {
        let copy = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => left_by_a_kill(&entry.path(), &copy),
            false => drop(std::fs::copy(entry.path(), copy).unwrap()),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_kill_after_a_flush_loses_no_row_of_any_table() {
    let directory = tempfile::tempdir().unwrap();
    let first = flushed(&directory.path().join("alive")).await;
    let digest = first.digest();
    let dead = directory.path().join("dead");
    left_by_a_kill(&directory.path().join("alive"), &dead);
    let again = open_with(&Network::default(), forgetful(&dead, 1), 1).await;
    again.leadership().wait_for(|now| now.leads()).await.unwrap();
    again.read_index().await.unwrap();
    assert_eq!(missing(&again, (0..100).map(|number| number * 1_000)), []);
    assert_eq!(again.digest().1, digest.1);
    assert_eq!(again.blob(&note_key(7_000)).unwrap().unwrap(), "note 7000");
    again.stop().await;
    first.stop().await;
}

/// Files with rows are larger than this. The file with the applied record is smaller.
const ROW_FILE_BYTES_MIN: u64 = 2_000;

/// Overwrites bytes at the beginning of every file that has rows.
fn spoil_rows(store: &std::path::Path) -> Vec<String> {
    let places = std::fs::read_dir(store).unwrap().map(|place| place.unwrap().path());
    let rows = places.filter(|path| path.is_dir() && path.file_name().unwrap().to_str().unwrap().starts_with("rows-"));
    let files = rows.flat_map(|place| std::fs::read_dir(place).unwrap().map(|file| file.unwrap().path()));
    let mut spoilt = Vec::new();
    for path in files.filter(|path| path.extension().is_some_and(|ending| ending == "sst")) {
        if std::fs::metadata(&path).unwrap().len() < ROW_FILE_BYTES_MIN {
            continue;
        }
        // In place, so that a process that has the file open reads the new bytes.
        let file = std::fs::OpenOptions::new().write(true).open(&path).unwrap();
        std::os::unix::fs::FileExt::write_all_at(&file, &[0xa5; 48], 0).unwrap();
        spoilt.push(path.display().to_string());
    }
    spoilt
}

/// One replica that has flushed its rows once.
async fn flushed(directory: &std::path::Path) -> Replica {
    let network = Network::default();
    let options = Options { snapshot_every: 60, ..forgetful(directory, 1) };
    let first = open_with(&network, options, 1).await;
    first.found(founding(), address(1)).await.unwrap();
    for number in 0..100 {
        write(&first, number * 1_000).await.unwrap();
    }
    while first.metrics().snapshot_index < 50 {
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
    first
}

fn note_text(number: u64) -> String {
    format!("note {}", number * 1_000)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_of_damaged_rows_fails_and_ends_the_replica() {
    let directory = tempfile::tempdir().unwrap();
    let first = flushed(directory.path()).await;
    let spoilt = spoil_rows(&directory.path().join("1"));
    let read: Vec<_> = (0..60).map(|number| first.blob(&note_key(number * 1_000))).collect();
    for (number, read) in read.iter().enumerate() {
        assert!(read.is_err() || *read == Ok(Some(note_text(number as u64).into())), "wrong rows: {read:?}");
    }
    let why = first.failed().await.why;
    assert!(why.contains("orruption") && spoilt.iter().any(|file| why.contains(file)), "{why}; spoilt: {spoilt:?}");
    first.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damage_that_a_compaction_finds_ends_the_replica_with_its_cause() {
    let directory = tempfile::tempdir().unwrap();
    let first = flushed(directory.path()).await;
    let spoilt = spoil_rows(&directory.path().join("1"));
    let writing = async {
        for number in 1..2_000 {
            // Keys between the existing ones, because RocksDB moves a file without reading it if nothing overlaps.
            if write(&first, number * 331 % 60_000 + 1).await.is_err() {
                return;
            }
        }
        panic!("no compaction met it");
    };
    let (why, ()) = tokio::join!(async { first.failed().await.why }, writing);
    assert!(why.contains("orruption") && spoilt.iter().any(|file| why.contains(file)), "{why}; spoilt: {spoilt:?}");
    first.stop().await;
}

/// Deletes one row with RocksDB itself, so that no checksum shows it.
fn lose_a_row(store: &std::path::Path) {
    let places = std::fs::read_dir(store).unwrap().map(|place| place.unwrap().path());
    let rows = places.filter(|path| path.file_name().unwrap().to_str().unwrap().starts_with("rows-")).max().unwrap();
    let options = rocksdb::Options::default();
    let families = rocksdb::DB::list_cf(&options, &rows).unwrap();
    let db = rocksdb::DB::open_cf(&options, &rows, &families).unwrap();
    let blobs = db.cf_handle("blobs").unwrap();
    let (key, _) = db.iterator_cf(blobs, rocksdb::IteratorMode::Start).next().expect("it has a row").unwrap();
    db.delete_cf(blobs, key).unwrap();
    db.flush_cf(blobs).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_with_a_missing_row_ends() {
    let directory = tempfile::tempdir().unwrap();
    let network = Network::default();
    let at = |replica| Options { snapshot_every: 1_000_000, ..forgetful(directory.path(), replica) };
    let first = open_with(&network, at(1), 1).await;
    first.found(founding(), address(1)).await.unwrap();
    let (second, third) = (open_with(&network, at(2), 2).await, open_with(&network, at(3), 3).await);
    for replica in [2, 3] {
        first.add_learner(peer(replica)).await.unwrap();
        first.promote(replica).await.unwrap();
    }
    for number in 0..10 {
        write(&first, number).await.unwrap();
    }
    third.read_index().await.unwrap();
    network.disconnect(3);
    third.stop().await;
    lose_a_row(&directory.path().join("3"));
    let again = open_with(&network, at(3), 3).await;
    let why = again.failed().await.why;
    assert!(
        why.starts_with("the replicated state differs at entry ") && why.contains(", at replicas [1, 2] "),
        "{why}"
    );
    again.stop().await;
    write(&first, 10).await.unwrap();
    second.read_index().await.unwrap();
    assert_eq!(missing(&second, 0..=10), [], "the others continue");
    second.stop().await;
    first.stop().await;
}
