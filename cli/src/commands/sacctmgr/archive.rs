//! `archive dump` and `archive load`.

use std::fs::File;
use std::io::{self, BufReader};

use muster_dialect::conf::Records;
use muster_proto::archive;
use muster_proto::durable::{ArchivePart, StoredRow};
use muster_proto::wire::{PurgeHistory, reply, request};

use super::parse::word::Word;
use super::session::Session;
use super::stop::{Stop, printed};
use crate::connect::{show_progress, unexpected};
use crate::request::purge::purge;

/// Bytes of the rows in one request, unless it has only one.
const REQUEST_BYTES_MAX: usize = 256 * 1024;
/// Rows in one request.
const REQUEST_ROWS_MAX: usize = 2_000;

/// The words that turn an archive on, with the least letters and the key that they stand for.
const ARCHIVES: [(&str, usize, &str); 6] = [
    ("events", 1, "ArchiveEvents"),
    ("jobs", 1, "ArchiveJobs"),
    ("reservations", 1, "ArchiveResvs"),
    ("steps", 2, "ArchiveSteps"),
    ("txn", 1, "ArchiveTXN"),
    ("usage", 1, "ArchiveUsage"),
];
/// The history has no such records.
const WITHOUT_EFFECT: [&str; 6] =
    ["jobenv", "jobscript", "suspend", "purgejobenvafter", "purgejobscriptafter", "purgesuspendafter"];

pub(super) fn run(session: &Session, words: &[Word]) -> Result<(), Stop> {
    match words.split_first() {
        _ if session.readonly => Err(Stop::error("Can't run this command in readonly mode.")),
        Some((verb, rest)) if verb.is_flag("dump", 1) => dump(session, rest),
        Some((verb, rest)) if verb.is_flag("load", 1) => load(session, rest),
        _ => Err(Stop::error("No valid entity in archive command\nInput line must include, \"Dump\", or \"load\"")),
    }
}

fn dump(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let mut request = PurgeHistory::default();
    for word in words {
        let age = Records::KEYS.iter().find(|(_, key, _)| word.is(key, key.len() - "After".len()));
        let archive = ARCHIVES.iter().find(|(name, letters, _)| word.is_flag(name, *letters));
        let (key, value) = match (age, archive) {
            (Some((_, key, _)), _) => (*key, word.value()),
            (_, Some((.., key))) => (*key, "yes"),
            _ if word.is("directory", 2) => ("ArchiveDir", word.value()),
            _ if word.is("script", 2) => return Err(Stop::not_built("archive dump Script=")),
            _ if WITHOUT_EFFECT.iter().any(|name| word.is(name, name.len()) || word.is_flag(name, name.len())) => {
                continue;
            }
            _ => return Err(Stop::error(format!(" Unknown condition: {}", word.text))),
        };
        if value.is_empty() {
            return Err(word.empty());
        }
        request.keys.insert(key.to_owned(), value.to_owned());
    }
    if !session.is_wanted("This may result in loss of accounting database records (if Purge* options enabled).\nAre you sure you want to continue?") {
        return printed(" Changes Discarded\n");
    }
    let done = purge(session.reach()?, request);
    let files: String = done.archives.iter().map(|file| format!("Archived to {file}\n")).collect();
    if done.failure.is_none() || done.records > 0 {
        printed(&format!("{files}Purged {} records\n", done.records))?;
    }
    done.failure.map_or(Ok(()), |why| Err(Stop::refused(&why, "dumping archive")))
}

fn load(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let path = match words {
        [word] if word.is_bare() => word.text.as_str(),
        [word] if word.is("file", 1) => word.value(),
        _ if words.iter().any(|word| word.is("insert", 2)) => return Err(Stop::not_built("archive load Insert=")),
        _ => return Err(Stop::error(" archive load needs one File=")),
    };
    let (mut new, mut all) = (0, 0);
    let failed = |why: io::Error, new: u64| {
        show_progress("");
        Stop::error(format!(" Problem loading archive file {path}: {why}. {new} rows were loaded"))
    };
    let mut file = BufReader::new(File::open(path).map_err(|why| failed(why, 0))?);
    archive::open(&mut file).map_err(|why| failed(why, 0))?;
    while let Some(part) = archive::next_part(&mut file).map_err(|why| failed(why, new))? {
        all += part.rows.len();
        for rows in requests(part.rows) {
            match session.call(request::Body::LoadArchive(ArchivePart { cluster_id: part.cluster_id.clone(), rows }))? {
                Ok(reply::Body::Done(done)) => new += u64::from(done.count),
                other => return Err(Stop::refused(&other.err().unwrap_or_else(unexpected), "loading archive file")),
            }
        }
        show_progress(&format!("{all} rows so far"));
    }
    show_progress("");
    printed(&format!("Loaded {new} of {all} rows\n"))
}

/// Divides rows among requests.
fn requests(rows: Vec<StoredRow>) -> Vec<Vec<StoredRow>> {
    let (mut requests, mut bytes) = (Vec::<Vec<StoredRow>>::new(), 0);
    for row in rows {
        let size = row.key.len() + row.value.len();
        match requests.last_mut().filter(|last| last.len() < REQUEST_ROWS_MAX && bytes + size <= REQUEST_BYTES_MAX) {
            Some(last) => {
                last.push(row);
                bytes += size;
            }
            None => {
                requests.push(vec![row]);
                bytes = size;
            }
        }
    }
    requests
}
