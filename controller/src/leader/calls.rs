//! Calls: runs `PrologSlurmctld`, `EpilogSlurmctld`, and the programs of triggers and of power saving, at least once each
//! (docs/adr/0031).

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use muster_channel::programs;
use muster_model::cluster::Event;
use muster_model::config::InForce;
use muster_proto::durable::{CallRow, FinishCall, call_row::Kind, command};
use tokio::task::JoinSet;

use super::resume_file;
use super::term::Term;
use super::wake::Wake;
use crate::services::program::ProgramCall;

/// Longest run of a trigger's program, by strigger(1). Programs of power saving get this too, or their nodes' timeout.
const COMMAND_MAX: Duration = Duration::from_secs(300);

pub(super) async fn run(term: Term) {
    let (mut tasks, mut running, mut wake) = (JoinSet::new(), BTreeSet::new(), None);
    loop {
        let new: Vec<CallRow> = term
            .member
            .local
            .read(|cluster| cluster.calls.runnable().filter(|row| !running.contains(&row.id)).cloned().collect());
        for row in new {
            running.insert(row.id);
            tasks.spawn(carry_out(term.clone(), row));
        }
        tokio::select! {
            Some(id) = tasks.join_next() => {
                running.remove(&id.expect("a call does not panic"));
            }
            () = pause(&term, &mut wake) => {}
        }
    }
}

/// Jobs wait for their prologs, so events wake this duty. Sites without one do not pay for that.
async fn pause(term: &Term, wake: &mut Option<Wake>) {
    let look_again = term.controller.settings.timers.look_again;
    if term.member.config().is_none_or(|config| config.conf.scripts.prolog_slurmctld.is_empty()) {
        *wake = None;
        return tokio::time::sleep(look_again).await;
    }
    let wake = wake.get_or_insert_with(|| Wake::new(term.member.local.replica.events(), look_again));
    wake.next(|event| matches!(event, Event::JobChanged { .. })).await;
}

/// Returns the id of the call when its end is committed.
async fn carry_out(term: Term, row: CallRow) -> u64 {
    let config = term.member.config().expect("a cluster with calls has a configuration");
    let result = call(&term, &config, &row).await;
    if let Err(why) = &result {
        let job = (row.sluid != 0).then(|| tracing::field::display(term.job_text(row.sluid)));
        tracing::warn!(kind = row.kind().as_str_name(), job, why, "a program of the site failed");
    }
    let finish = FinishCall { id: row.id, failed: result.is_err() };
    while term.member.proposer.propose_as_leader(command::Body::FinishCall(finish)).await.is_err() {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
    }
    row.id
}

/// Stops at the first program that fails.
async fn call(term: &Term, config: &InForce, row: &CallRow) -> Result<(), String> {
    let mut variables: Vec<_> = row.variables.clone().into_iter().collect();
    variables.push(("MUSTER_CALL_ID".to_owned(), row.id.to_string()));
    variables.extend(config.files.files.first().map(|file| ("SLURM_CONF".to_owned(), file.path.clone())));
    let scripts = &config.conf.scripts;
    let (patterns, limit_s) = match row.kind() {
        Kind::Prolog => (&scripts.prolog_slurmctld, scripts.prolog_timeout_s),
        Kind::Epilog => (&scripts.epilog_slurmctld, scripts.epilog_timeout_s),
        Kind::Command => return run_command(term, row, &variables).await,
        Kind::Suspend | Kind::Resume => {
            tracing::info!(command = row.command.join(" "), "power saving runs a program");
            let file =
                row.command.last().filter(|_| row.kind() == Kind::Resume).and_then(|it| resume_file::write(term, it));
            variables.extend(file.as_ref().map(|path| ("SLURM_RESUME_FILE".to_owned(), path.display().to_string())));
            return run_command(term, row, &variables).await;
        }
    };
    let limit = limit_s.map_or(Duration::MAX, |seconds| Duration::from_secs(seconds.into()));
    for pattern in patterns {
        for path in programs(pattern) {
            let call = ProgramCall { program: &path, arguments: &[], variables: &variables, limit };
            term.controller.settings.programs.run(call).await?;
        }
    }
    Ok(())
}

async fn run_command(term: &Term, row: &CallRow, variables: &[(String, String)]) -> Result<(), String> {
    let (path, arguments) = row.command.split_first().ok_or("no program")?;
    let limit = COMMAND_MAX.max(Duration::from_secs(row.timeout_s.into()));
    term.controller.settings.programs.run(ProgramCall { program: Path::new(path), arguments, variables, limit }).await
}
