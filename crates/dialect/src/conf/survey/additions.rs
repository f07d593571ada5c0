//! What a new version of the configuration may not add without the operator's consent.
//!
//! `muster adopt` stops at a setting that would not act as in Slurm, and at a file that the site hides from its users,
//! because every host gets the configuration and every user can read it. A later version gets the same check for what it
//! adds, whether a command sends it, the REST API, or a controller that starts with changed files.

use super::super::source::file_name;
use super::super::{Stored, parse, public_files};
use super::{Effect, Verdict, of_keys};

const PRIVATE_FILE: &str = "not all users can read this file, but all would get it from the cluster. Move its secrets \
    into another file, and make it readable for all";

/// Returns a line for each obstacle that `files` have and the version `in_force` lacks. Both have path and text,
/// slurm.conf first. `private`: the paths that not all users can read on the host of `files`.
pub fn added_obstacles(files: &[(String, String)], private: &[String], in_force: &[(String, String)]) -> Vec<String> {
    let known = obstacles_of_keys(in_force);
    let mut added = obstacles_of_keys(files);
    // A setting may have moved into another file.
    added.retain(|new| known.iter().all(|old| (&old.what, &old.remark) != (&new.what, &new.remark)));
    for verdict in of_private_files(files, private) {
        // The cluster publishes slurm.conf already, whatever a draft of it is called.
        let is_root = verdict.file == file_name(&files[0].0);
        if !is_root && in_force.iter().all(|(path, _)| file_name(path) != verdict.file) {
            added.push(verdict);
        }
    }
    added.iter().map(line_of).collect()
}

/// Returns a verdict for each of the `private` paths that the cluster would publish.
pub fn of_private_files(files: &[(String, String)], private: &[String]) -> Vec<Verdict> {
    let verdict = |path: &String| Verdict {
        effect: Effect::NotEnforced,
        file: file_name(path).to_owned(),
        remark: PRIVATE_FILE.to_owned(),
        what: String::new(),
    };
    private.iter().filter(|path| !is_for_controllers(path, files)).map(verdict).collect()
}

/// Whether only controllers get this one of the files, or its secrets.
pub fn is_for_controllers(path: &str, files: &[(String, String)]) -> bool {
    file_name(path) == "fence.conf"
        || public_files(files).iter().all(|(public, text)| public != path || text.is_empty())
}

fn obstacles_of_keys(files: &[(String, String)]) -> Vec<Verdict> {
    let Some((root, _)) = files.first() else { return Vec::new() };
    let mut verdicts = of_keys(&parse(&Stored(files), root));
    verdicts.retain(|verdict| matches!(verdict.effect, Effect::NotEnforced | Effect::Differs));
    verdicts
}

fn line_of(Verdict { file, what, remark, .. }: &Verdict) -> String {
    if what.is_empty() { format!("{file}: {remark}") } else { format!("{file}: {what} has no effect: {remark}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(root: &str, lines: &str, others: &[(&str, &str)]) -> Vec<(String, String)> {
        let text = format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n1\n{lines}\n");
        let others = others.iter().map(|(name, text)| (format!("/e/{name}"), (*text).to_owned()));
        [(format!("/e/{root}"), text)].into_iter().chain(others).collect()
    }

    fn added(before: &str, after: &str) -> Vec<String> {
        added_obstacles(&files("slurm.conf", after, &[]), &[], &files("slurm.conf", before, &[]))
    }

    #[test]
    fn a_setting_that_would_not_act_as_in_slurm_is_an_obstacle_only_when_it_is_added() {
        for line in [
            "MCSPlugin=mcs/user",
            "JobSubmitPlugins=pbs",
            "JobCompType=jobcomp/kafka",
            "JobCompType=jobcomp/site",
            "PrEpPlugins=prep/script,prep/site",
            "ArchiveJobScript=yes",
        ] {
            let key = line.split('=').next().unwrap();
            assert!(added("", line).concat().contains(key), "{line}: {:?}", added("", line));
            assert_eq!(added(line, &format!("KillWait=9\n{line}")), [""; 0], "{line}");
            assert_eq!(added(line, ""), [""; 0], "{line}");
        }
        let line = "slurm.conf: MCSPlugin has no effect: jobs with different labels share nodes";
        assert_eq!(added("", "MCSPlugin=mcs/user"), [line]);
    }

    #[test]
    fn harmless_settings_and_a_setting_that_moves_into_an_include_are_no_obstacle() {
        let harmless = "MCSPlugin=mcs/none\nPrEpPlugins=prep/script\nArchiveJobScript=no\nSchedulerParameters=defer";
        assert_eq!(added("", harmless), [""; 0]);
        let moved = files("slurm.conf", "Include more.conf", &[("more.conf", "MCSPlugin=mcs/user")]);
        assert_eq!(added_obstacles(&moved, &[], &files("slurm.conf", "MCSPlugin=mcs/user", &[])), [""; 0]);
    }

    #[test]
    fn a_private_file_is_an_obstacle_if_users_would_get_it_for_the_first_time() {
        let names = ["known.conf", "more.conf", "cli_filter.lua", "job_submit.lua", "fence.conf"];
        let new = files("draft.conf", "", &names.map(|name| (name, "# text\n")));
        let private: Vec<String> = new.iter().map(|(path, _)| path.clone()).collect();
        let in_force = files("slurm.conf", "", &[("known.conf", "# text\n")]);
        let expected = ["more.conf", "cli_filter.lua"].map(|name| format!("{name}: {PRIVATE_FILE}"));
        assert_eq!(added_obstacles(&new, &private, &in_force), expected);
        assert_eq!(added_obstacles(&new, &[], &in_force), [""; 0]);
    }
}
