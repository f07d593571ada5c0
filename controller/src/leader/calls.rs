//! Calls: runs `PrologSlurmctld`, `EpilogSlurmctld`, and the programs of triggers and of power saving, at least once each
//! (docs/internals/extensions.md#programs-of-the-leader).

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use muster_model::cluster::Event;
use muster_model::config::InForce;
use muster_proto::durable::{CallRow, FinishCall, call_row::Kind, command};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::resume_file;
use super::term::Term;
use super::wake::Wake;
use crate::services::program::{ProgramCall, ProgramError, ProgramKind, reboot_program};

/// Longest run of a trigger's program, by strigger(1). Programs of power saving get this too, or their nodes' timeout.
const COMMAND_MAX: Duration = Duration::from_secs(300);
/// How long an epilog waits for a program that cannot be started. That is enough to hand leadership over.
const EPILOG_WAIT_MAX: Duration = Duration::from_secs(30);
/// Pause before such a program is tried again.
const START_PAUSE: Duration = Duration::from_secs(1);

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

/// Jobs wait for their prologs and epilogs, so events wake this duty. Sites without them do not pay for that.
async fn pause(term: &Term, wake: &mut Option<Wake>) {
    let look_again = term.controller.settings.timers.look_again;
    if term.member.config().is_none_or(|config| {
        config.conf.scripts.prolog_slurmctld.is_empty() && config.conf.scripts.epilog_slurmctld.is_empty()
    }) {
        *wake = None;
        return tokio::time::sleep(look_again).await;
    }
    let wake = wake.get_or_insert_with(|| Wake::new(term.member.local.replica.events(), look_again));
    wake.next(|event| matches!(event, Event::JobChanged { .. })).await;
}

/// Returns the id of the call when its end is committed.
async fn carry_out(term: Term, row: CallRow) -> u64 {
    let result = call_when_startable(&term, &row).await;
    if let Err(why) = &result {
        let job = (row.sluid != 0).then(|| tracing::field::display(term.job_text(row.sluid)));
        tracing::warn!(kind = row.kind().as_str_name(), job, %why, "a program of the site failed");
    }
    let finish = FinishCall { id: row.id, failed: result.is_err() };
    while term.member.proposer.propose_as_leader(command::Body::FinishCall(finish)).await.is_err() {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
    }
    row.id
}

/// A program that cannot be started is no fault of the job. So a prolog waits until it is back or another controller leads.
async fn call_when_startable(term: &Term, row: &CallRow) -> Result<(), ProgramError> {
    let troubles = &term.controller.health.troubles;
    let began = Instant::now();
    let mut done = BTreeSet::new();
    let waits = || match row.kind() {
        Kind::Prolog => term.member.local.read(|cluster| cluster.job_awaiting(row).is_some()),
        Kind::Epilog => began.elapsed() < EPILOG_WAIT_MAX,
        Kind::Command | Kind::UserCommand | Kind::Suspend | Kind::Resume => false,
    };
    loop {
        let config = term.member.config().expect("a cluster with calls has a configuration");
        let kind = program_kind(&config, row);
        let result = call(term, &config, row, &mut done).await;
        // The failure of a user's program is no trouble of the controller.
        if row.kind() != Kind::UserCommand {
            troubles.record_run(kind.key(), result.clone().map_err(|why| why.to_string()));
        }
        if !matches!(result, Err(ProgramError::NotStarted(_))) {
            return result;
        }
        // The trial finds out when the program is back, for all calls that wait.
        loop {
            if !waits() {
                return result;
            }
            tokio::time::sleep(START_PAUSE).await;
            if !troubles.fails_trial(kind.key()) {
                break;
            }
        }
    }
}

fn program_kind(config: &InForce, row: &CallRow) -> ProgramKind {
    let power = &config.conf.power;
    let runs = |program: Option<&str>| program.map(|it| power.path_of(it)) == row.command.first().map(String::as_str);
    match row.kind() {
        Kind::Prolog => ProgramKind::Prolog,
        Kind::Epilog => ProgramKind::Epilog,
        Kind::Suspend if runs(power.resume_fail_program.as_deref()) && !runs(power.suspend_program.as_deref()) => {
            ProgramKind::ResumeFail
        }
        Kind::Suspend => ProgramKind::Suspend,
        Kind::Resume => ProgramKind::Resume,
        Kind::Command if row.command.first().map(String::as_str) == reboot_program(&config.conf) => ProgramKind::Reboot,
        Kind::Command | Kind::UserCommand => ProgramKind::Trigger,
    }
}

/// Stops at the first program that fails. `done` has the programs that have succeeded, in this try or an earlier one.
async fn call(
    term: &Term,
    config: &InForce,
    row: &CallRow,
    done: &mut BTreeSet<(usize, PathBuf)>,
) -> Result<(), ProgramError> {
    let kind = program_kind(config, row);
    let mut variables: Vec<_> = row.variables.clone().into_iter().collect();
    variables.push(("MUSTER_CALL_ID".to_owned(), row.id.to_string()));
    variables.extend(config.files.files.first().map(|file| ("SLURM_CONF".to_owned(), file.path.clone())));
    let scripts = &config.conf.scripts;
    let (patterns, limit_s) = match row.kind() {
        Kind::Prolog => (&scripts.prolog_slurmctld, scripts.prolog_timeout_s),
        Kind::Epilog => (&scripts.epilog_slurmctld, scripts.epilog_timeout_s),
        Kind::Command => return run_command(term, kind, row, &variables).await,
        Kind::UserCommand => return run_as_user(term, row, variables).await,
        Kind::Suspend | Kind::Resume => {
            tracing::info!(command = row.command.join(" "), "power saving runs a program");
            let file = match row.command.last() {
                Some(nodes) if kind == ProgramKind::Resume => resume_file::write(term, nodes).await,
                _ => None,
            };
            variables.extend(file.as_ref().map(|it| ("SLURM_RESUME_FILE".to_owned(), it.get().display().to_string())));
            return run_command(term, kind, row, &variables).await;
        }
    };
    let limit = limit_s.map_or(Duration::MAX, |seconds| Duration::from_secs(seconds.into()));
    let programs = &term.controller.settings.programs;
    for (line, pattern) in patterns.iter().enumerate() {
        for path in programs.matching(kind, pattern).await? {
            if !done.contains(&(line, path.clone())) {
                programs
                    .run(ProgramCall { kind, program: &path, arguments: &[], variables: &variables, limit, user: None })
                    .await?;
                done.insert((line, path));
            }
        }
    }
    Ok(())
}

async fn run_command(
    term: &Term,
    kind: ProgramKind,
    row: &CallRow,
    variables: &[(String, String)],
) -> Result<(), ProgramError> {
    let (path, arguments) = row.command.split_first().ok_or_else(|| ProgramError::Failed("no program".to_owned()))?;
    let limit = COMMAND_MAX.max(Duration::from_secs(row.timeout_s.into()));
    let call = ProgramCall { kind, program: Path::new(path), arguments, variables, limit, user: None };
    term.controller.settings.programs.run(call).await
}

/// A shell of the user opens the program, so that root never touches a path that a user has chosen.
async fn run_as_user(term: &Term, row: &CallRow, mut variables: Vec<(String, String)>) -> Result<(), ProgramError> {
    let user = loop {
        match term.controller.users.by_uid(row.user).await {
            Ok(Some(user)) => break user,
            Ok(None) => return Err(ProgramError::Failed(format!("no user has the uid {}", row.user))),
            Err(_) => tokio::time::sleep(START_PAUSE).await,
        }
    };
    variables.push(("HOME".to_owned(), user.home.clone()));
    variables.push(("USER".to_owned(), user.name.clone()));
    let mut arguments = vec!["-c".to_owned(), r#"exec "$0" "$@""#.to_owned()];
    arguments.extend_from_slice(&row.command);
    let call = ProgramCall {
        kind: ProgramKind::Trigger,
        program: Path::new("/bin/sh"),
        arguments: &arguments,
        variables: &variables,
        limit: COMMAND_MAX,
        user: Some(&user),
    };
    term.controller.settings.programs.run(call).await
}
