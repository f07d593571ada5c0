//! `muster snapshot list`: the scheduled snapshots. `muster snapshot adopted` and `resume`: the jobs after a restore.

use futures::future::join_all;
use muster_channel::CallError;
use muster_dialect::time;
use muster_proto::durable::{AdoptionRow, EndAdoption, adoption_row::Outcome};
use muster_proto::wire::{AdoptionList, ListAdoptions, ListSnapshots, SnapshotFile, reply, request};

use super::table::aligned;
use super::{REPORTER, print, told};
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

pub(super) async fn adopted(reach: &Reach) -> u8 {
    match reach.client.call(request::Body::ListAdoptions(ListAdoptions {})).await {
        Ok(reply::Body::Adoptions(list)) => print(&adoptions(&list)),
        other => told(&refused(other)),
    }
}

fn adoptions(list: &AdoptionList) -> String {
    let Some(adoption) = list.adoption else { return "This cluster was never restored.\n".to_owned() };
    let rows =
        [heading(&["JOBID", "USER", "START", "NODES", "RESULT"])].into_iter().chain(list.jobs.iter().map(job_row));
    let nodes = &list.unreported;
    let end = match () {
        () if nodes.is_empty() => "All nodes have reported.\n".to_owned(),
        () if adoption.waits => format!(
            "These nodes have not reported: {nodes}. Jobs from before the restore do not start, because they may run there.\n\
             Start the nodes, or use \"muster node confirm-dead\". \"muster snapshot resume --why TEXT\" takes the risk.\n"
        ),
        () => format!("These nodes have not reported: {nodes}. No job waits for them.\n"),
    };
    format!("Restored to the state of {}.\n{}{end}", local(adoption.restored_ms), aligned(&rows.collect::<Vec<_>>()))
}

fn job_row(row: &AdoptionRow) -> Vec<String> {
    let result = match row.outcome() {
        Outcome::Adopted => "adopted".to_owned(),
        Outcome::Refused => format!("ended: {}", row.why),
        Outcome::Held => "held: it has run since".to_owned(),
        Outcome::Vanished => "NODE_FAIL: it has ended since, and its result is lost".to_owned(),
    };
    let start = if row.start_ms == 0 { String::new() } else { local(row.start_ms) };
    let cells = [row.job.clone(), row.user.clone(), start, row.nodes.clone(), result];
    cells.map(|cell| if cell.is_empty() { "-".to_owned() } else { cell.escape_debug().to_string() }).into()
}

pub(super) async fn resume(reach: &Reach, why: &str) -> u8 {
    match reach.client.call(request::Body::EndAdoption(EndAdoption { why: why.to_owned() })).await {
        Ok(reply::Body::Done(_)) => print("Jobs from before the restore may start.\n"),
        other => told(&refused(other)),
    }
}

fn heading(titles: &[&str]) -> Vec<String> {
    titles.iter().map(|title| (*title).to_owned()).collect()
}

fn refused(answer: Result<reply::Body, CallError>) -> String {
    Refusal::of(&answer.err().unwrap_or_else(unexpected), "whether it was done").text
}
