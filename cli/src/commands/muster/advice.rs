//! The advice of `muster status` if no leader answers: the smallest step that can help.
//!
//! It never suggests to destroy state. Forced recovery is for lost disks, which this command
//! cannot detect: see docs/operating/backup.md.

use muster_fields::own::tell_problems;
use muster_proto::wire::{Need, Pong};

use super::ping::Answer;

/// Steps in the order in which to take them.
pub(super) fn without_leader(seen: &[(&str, &Answer)]) -> Vec<String> {
    let not_asked = seen.iter().find_map(|(_, answer)| match answer {
        Answer::NotAsked(why) => Some(why),
        _ => None,
    });
    if let Some(why) = not_asked {
        return vec![format!(
            "This host cannot make a credential: {why}. Start munged here (sackd with auth/slurm), and ask again."
        )];
    }
    let mut steps: Vec<String> = seen.iter().filter_map(|(name, answer)| problem(name, answer)).collect();
    let silent: Vec<&str> = seen.iter().filter(|(_, answer)| **answer == Answer::None).map(|(name, _)| *name).collect();
    if !silent.is_empty() {
        steps.push(format!("No answer from {}: start the controller there. A majority must run.", silent.join(", ")));
    }
    let pongs: Vec<&Pong> = seen.iter().filter_map(|(_, answer)| answer.pong()).collect();
    let founded = pongs.iter().any(|pong| !pong.cluster_id.is_empty()) || seen.iter().any(|(_, it)| it.lacks_store());
    if !pongs.is_empty() && !founded {
        steps.push(match pongs.len() == seen.len() {
            true => "The cluster does not exist yet. Create it with: muster init".to_owned(),
            // The controllers that do not answer may have the state of an existing cluster.
            false => "If this cluster is new, start all controllers, and then create it with: muster init".to_owned(),
        });
    }
    if seen.iter().any(|(_, answer)| answer.lacks_store()) {
        steps.push(
            "A repair needs a leader. Keep all stores, and see docs/operating/backup.md if a majority is lost."
                .to_owned(),
        );
    }
    // A broken link to a controller has a remark of its own.
    let is_link_broken = seen.iter().any(|(_, answer)| matches!(answer, Answer::Unreached { .. }));
    if steps.is_empty() && !is_link_broken {
        steps.push("An election takes about a second: ask again.".to_owned());
        steps.push(
            "If that does not help, controllers do not reach each other at muster_replica_port: see SlurmctldLogFile."
                .to_owned(),
        );
    }
    steps
}

fn problem(name: &str, answer: &Answer) -> Option<String> {
    match answer {
        Answer::Refused(why) => Some(format!("{name} refuses: {why}")),
        // Neither a missing program of the site nor a damaged history keeps a controller from leading.
        Answer::Pong(pong)
            if pong.problems.iter().any(|it| !matches!(it.need(), Need::SitePrograms | Need::History)) =>
        {
            tell_problems(name, &pong.problems)
        }
        _ => answer.silence_explained(name),
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::Problem;

    use super::*;

    fn member() -> Answer {
        Answer::Pong(Pong { cluster_id: vec![1; 16].into(), ..Pong::default() })
    }

    fn empty() -> Answer {
        Answer::Pong(Pong::default())
    }

    fn full() -> Answer {
        let problem = Problem { need: Need::Disk.into(), why: "3 MiB are free at /state".into() };
        Answer::Pong(Pong { cluster_id: vec![1; 16].into(), problems: vec![problem], ..Pong::default() })
    }

    #[test]
    fn the_smallest_step_that_can_help_is_advised_and_none_that_destroys() {
        let munge = || Answer::Refused("munged at /run/m: no socket (is munged running?)".to_owned());
        let no_munge_here = || Answer::NotAsked("munged: no socket".to_owned());
        let none = || Answer::None;
        let table: [([Answer; 3], &[&str]); 13] = [
            ([Answer::Unreached { from: "This host".into(), heard_by: "b".into() }, member(), member()], &[]),
            ([Answer::Hung, member(), member()], &["a hangs"]),
            ([Answer::Unresolved("no DNS".to_owned()), none(), member()], &["a was not asked: no DNS", "from b:"]),
            ([no_munge_here(), no_munge_here(), no_munge_here()], &["Start munged here"]),
            ([munge(), member(), member()], &["a refuses: munged at /run/m"]),
            ([full(), member(), member()], &["a cannot serve: 3 MiB are free at /state"]),
            ([munge(), none(), member()], &["a refuses", "No answer from b: start the controller there"]),
            ([none(), none(), none()], &["No answer from a, b, c: start the controller there"]),
            ([none(), none(), member()], &["No answer from a, b: start the controller there"]),
            ([empty(), empty(), empty()], &["does not exist yet. Create it with: muster init"]),
            ([empty(), none(), none()], &["No answer from b, c", "If this cluster is new"]),
            ([empty(), member(), none()], &["No answer from c"]),
            ([member(), member(), member()], &["ask again", "muster_replica_port"]),
        ];
        for (answers, expected) in table {
            let seen: Vec<(&str, &Answer)> = ["a", "b", "c"].into_iter().zip(&answers).collect();
            let steps = without_leader(&seen);
            assert_eq!(steps.len(), expected.len(), "{answers:?}: {steps:?}");
            assert!(steps.iter().zip(expected).all(|(step, words)| step.contains(words)), "{answers:?}: {steps:?}");
            assert!(
                !steps.iter().any(|step| ["--recover", "remove", "replace"].iter().any(|word| step.contains(word)))
            );
        }
    }
}
