//! `muster watch`: what changes, as it changes, until it is interrupted. It goes on by itself when its controller goes
//! away.

use muster_channel::{CallError, Watching};
use muster_fields::request::target;
use muster_proto::wire::watched::Kind;
use muster_proto::wire::{Watch, Watched};

use super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::filter::{jobs, users};
use super::watch_text::{Line, lines};
use super::{REPORTER, told, with_site};
use crate::connect::{Reach, Refusal, block_on, to_stdout};

pub(super) const SUBCOMMANDS: &[Subcommand] =
    &[Subcommand::new("watch", run).about("", "print changes of jobs, steps and nodes as they happen").options(&[
        valued("since", "INDEX", "continue after this entry of the log"),
        flag("jobs", "show jobs, which is the default"),
        flag("steps", "show steps"),
        flag("nodes", "show nodes"),
        valued("job", "IDS", "show only these jobs"),
        valued("user", "NAMES", "show only the jobs of these users"),
        JSON,
    ])];

fn run(arguments: &Arguments<'_>) -> u8 {
    match read(arguments) {
        Ok(asked) => with_site(|_, reach| block_on(follow(reach, asked, arguments.json()))),
        Err(why) => told(&why),
    }
}

fn read(arguments: &Arguments<'_>) -> Result<Watch, String> {
    let since = arguments.value("since").map(str::parse).transpose().map_err(|_| "--since: not an index")?;
    Ok(Watch {
        after_index: since.unwrap_or(0),
        targets: jobs(arguments)?.iter().map(target).collect(),
        users: users(arguments)?,
        jobs: arguments.has("jobs"),
        steps: arguments.has("steps"),
        nodes: arguments.has("nodes"),
    })
}

async fn follow(reach: &Reach, asked: Watch, json: bool) -> u8 {
    let mut watching = reach.client.watch(asked);
    loop {
        let watched = match next(reach, &mut watching).await {
            Ok(watched) => watched,
            Err(error) => {
                REPORTER.info(&format!("go on with --since {}", watching.index()));
                return Refusal::of(&error, "what changed since").report(REPORTER, "the watch ended");
            }
        };
        if !to_stdout(&text(&watched, json)) {
            return 1;
        }
    }
}

/// Once a controller answered, others have some time to take its place.
async fn next(reach: &Reach, watching: &mut Watching) -> Result<Watched, CallError> {
    tokio::select! {
        watched = watching.next() => watched,
        why = reach.client.not_reached() => Err(why),
    }
}

fn text(watched: &Watched, json: bool) -> String {
    let print = |line: &Line| if json { format!("{}\n", line.json()) } else { line.text() };
    match watched.kind() {
        // Marks are for programs: they contain the index from which to continue.
        Kind::Changes if watched.index != 0 && json => {
            let mark = Line::Mark { index: watched.index };
            lines(watched).chain([mark]).map(|line| print(&line)).collect()
        }
        _ => lines(watched).map(|line| print(&line)).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(words: &[&str]) -> Result<Watch, String> {
        super::read(&Arguments::read(&[&["watch"], words].concat())?)
    }

    #[test]
    fn words_say_what_is_watched_and_from_where() {
        let asked = read(&["--since", "12", "--nodes", "--job=3,4_5", "--user", "0"]).unwrap();
        assert_eq!((asked.after_index, asked.nodes, asked.jobs, asked.users), (12, true, false, vec![0]));
        let ids: Vec<_> = asked.targets.iter().map(|target| (target.job_id, target.array_task)).collect();
        assert_eq!(ids, [(3, None), (4, Some(5))]);
        for bad in [&["--since"][..], &["--since", "x"], &["--nodes=1"], &["7"], &["--job", "a"]] {
            assert!(read(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_quiet_message_is_a_mark_for_programs_and_nothing_for_people() {
        let quiet = Watched { index: 9, ..Watched::default() };
        assert_eq!(text(&quiet, true), "{\"event\":\"mark\",\"index\":9}\n");
        assert_eq!(text(&quiet, false), "");
    }
}
