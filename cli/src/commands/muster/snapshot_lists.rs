//! `muster snapshot list`: the scheduled snapshots.

use futures::future::join_all;
use muster_channel::CallError;
use muster_dialect::time;
use muster_proto::wire::{ListSnapshots, SnapshotFile, reply, request};

use super::table::aligned;
use super::{REPORTER, print};
use crate::connect::{Reach, Refusal, Site, local, now_ms, unexpected};

/// Asks each controller by itself, so it works without a majority. Exit code 1: one has a problem, or does not answer.
pub(super) async fn list(site: &Site, reach: &Reach) -> u8 {
    let controllers = site.controllers();
    let ask = |address| reach.client.call_one(address, request::Body::ListSnapshots(ListSnapshots {}));
    let answers = join_all(controllers.iter().map(|(_, address)| ask(address))).await;
    let (mut rows, mut problems) = (vec![heading(&["CONTROLLER", "SAVED", "AGE", "BYTES", "FILE"])], Vec::new());
    for ((name, _), answer) in controllers.iter().zip(answers) {
        let problem = match answer {
            Ok(reply::Body::Snapshots(list)) => {
                rows.extend(list.files.iter().map(|file| file_row(name, file)));
                let none = "no snapshots are scheduled: add muster_snapshot_dir=DIR to SlurmctldParameters";
                if list.scheduled { list.problem } else { none.to_owned() }
            }
            other => refused(other),
        };
        problems.extend((!problem.is_empty()).then(|| format!("{name}: {problem}")));
    }
    let code = print(&aligned(&rows));
    problems.iter().for_each(|problem| REPORTER.error(problem));
    code.max(u8::from(!problems.is_empty()))
}

fn file_row(controller: &str, file: &SnapshotFile) -> Vec<String> {
    let age = time::long((now_ms() / 1_000).saturating_sub(file.saved_s));
    vec![controller.to_owned(), local(file.saved_s * 1_000), age, file.bytes.to_string(), file.path.clone()]
}

pub(super) fn heading(titles: &[&str]) -> Vec<String> {
    titles.iter().map(|title| (*title).to_owned()).collect()
}

pub(super) fn refused(answer: Result<reply::Body, CallError>) -> String {
    Refusal::of(&answer.err().unwrap_or_else(unexpected), "whether it was done").text
}
