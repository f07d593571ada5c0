//! Whether files have a stale base: they would undo a version that they have never contained.
//!
//! Files do not say which version they were edited from. So the versions are searched, newest first, for one that the
//! files are known to descend from. Each newer version whose change the files take back counts as undone.

use super::statements::{Setting, Statements};

/// Where the files of a version came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// From the place of the files that are checked, or from a place that has the same files now.
    SameFiles,
    /// From other files.
    OtherFiles,
    /// From an edit of the version before it, or from a rollback.
    Cluster,
}

/// One version of the history.
#[derive(Clone, Debug)]
pub struct PastVersion {
    pub number: u64,
    pub statements: Statements,
    pub origin: Origin,
}

impl Statements {
    /// The versions that these files would undo, newest first, each with the lines of its change that would be lost.
    /// `history`: oldest first, and the last one is in force.
    pub fn undone(&self, history: &[PastVersion]) -> Vec<(u64, Vec<String>)> {
        let mut undone = Vec::new();
        let Some(in_force) = history.last().map(|version| &version.statements) else { return undone };
        for (index, version) in history.iter().enumerate().skip(1).rev() {
            let (earlier, before, after) = (&history[..index], &history[index - 1].statements, &version.statements);
            let changed: Vec<&Setting> = before.changed(after).collect();
            // A value that this version had first shows that the files have seen it. An absent key shows nothing.
            let is_taken_over = |setting: &&Setting| {
                let value = after.value(setting);
                let is_new = earlier.iter().all(|older| older.statements.value(setting) != value);
                value.is_some() && is_new && self.value(setting) == value
            };
            match (version.origin, changed.iter().any(is_taken_over)) {
                (Origin::SameFiles, _) | (Origin::OtherFiles, true) => break,
                // An edit can be copied into files that lack the edits before it.
                (Origin::Cluster, true) => continue,
                (Origin::OtherFiles | Origin::Cluster, false) => {}
            }
            let is_lost = |setting: &&Setting| {
                let own = self.value(setting);
                own == before.value(setting) && own != in_force.value(setting) && !self.regroups(setting, history)
            };
            let lost: Vec<&Setting> = changed.into_iter().filter(is_lost).collect();
            if !lost.is_empty() {
                undone.push((version.number, before.part(&lost).diff(&after.part(&lost))));
            }
        }
        undone
    }

    /// Whether the line of `setting` is absent only because a new line names its nodes: `n[1-8]` has become `n[1-9]`.
    fn regroups(&self, setting: &Setting, history: &[PastVersion]) -> bool {
        let line = Setting { key: String::new(), ..setting.clone() };
        let nodes = line.nodes();
        let is_new = |own: &&Setting| history.iter().all(|version| version.statements.value(own).is_none());
        let mut new_lines = self.0.keys().filter(|own| own.file == line.file && own.key.is_empty()).filter(is_new);
        !nodes.is_empty() && self.value(&line).is_none() && new_lines.any(|own| !own.nodes().is_disjoint(&nodes))
    }

    fn part(&self, settings: &[&Setting]) -> Self {
        let found = settings.iter().filter_map(|setting| self.0.get_key_value(setting));
        Self(found.map(|(setting, written)| (setting.clone(), written.clone())).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::Origin::{Cluster, OtherFiles, SameFiles};
    use super::*;

    fn of(text: &str) -> Statements {
        Statements::of(&[("slurm.conf".to_owned(), text.replace("; ", "\n"))])
    }

    /// The history begins with version 1, which is `A=1; B=1`.
    fn history(later: &[(&str, Origin)]) -> Vec<PastVersion> {
        let all = [("A=1; B=1", OtherFiles)].into_iter().chain(later.iter().copied());
        (1..).zip(all).map(|(number, (text, origin))| PastVersion { number, statements: of(text), origin }).collect()
    }

    fn undone(later: &[(&str, Origin)], files: &str) -> Vec<u64> {
        of(files).undone(&history(later)).into_iter().map(|(number, _)| number).collect()
    }

    const NONE: [u64; 0] = [];

    #[test]
    fn old_files_are_stale_also_if_they_were_edited() {
        let later = [("A=2; B=1", OtherFiles), ("A=2; B=1; C=1", Cluster)];
        assert_eq!(undone(&later, "A=1; B=1"), [3, 2]);
        assert_eq!(undone(&later, "A=1; B=7"), [3, 2]);
        assert_eq!(undone(&later, "A=2; B=7"), [3]);
        assert_eq!(undone(&later, "A=1; B=1; C=1"), [2], "only the edit was copied");
        assert_eq!(undone(&later, "A=2; B=7; C=1"), NONE);
        assert_eq!(of("A=1; C=1").undone(&history(&later)), [(2, vec!["- A=1".to_owned(), "+ A=2".to_owned()])]);
    }

    #[test]
    fn files_may_take_back_a_change_that_they_have_contained() {
        assert_eq!(undone(&[("A=2; B=1", SameFiles)], "A=1; B=1"), NONE);
        assert_eq!(undone(&[("A=2; B=1", OtherFiles), ("A=2; B=2", OtherFiles)], "A=1; B=2"), NONE);
        assert_eq!(undone(&[("A=2; B=1", OtherFiles)], "A=3; B=1"), NONE, "a third value");
    }

    #[test]
    fn the_files_of_a_version_that_was_rolled_back_are_stale_and_those_before_it_are_not() {
        assert_eq!(undone(&[("A=2; B=1", SameFiles), ("A=1; B=1", Cluster)], "A=2; B=1"), [3]);
        assert_eq!(undone(&[("A=2; B=1", OtherFiles), ("A=1; B=1", Cluster)], "A=1; B=7"), NONE);
    }

    #[test]
    fn a_value_that_has_come_back_does_not_show_that_the_files_are_new() {
        let later = [("A=2; B=1", OtherFiles), ("A=2; B=2", OtherFiles), ("A=2; B=1", OtherFiles)];
        assert_eq!(undone(&later, "A=1; B=1"), [2]);
        assert_eq!(undone(&[("A=2; B=1", OtherFiles), ("A=3; B=1", OtherFiles)], "A=1; B=1"), [2]);
    }

    #[test]
    fn a_longer_list_of_nodes_undoes_nothing_and_another_list_does() {
        let later = [("A=1; B=1; NodeName=n[1-4] CPUs=2", OtherFiles)];
        assert_eq!(undone(&later, "A=1; B=1; NodeName=n[1-5] CPUs=2"), NONE);
        assert_eq!(undone(&later, "A=1; B=1; NodeName=g[1-5] CPUs=2"), [2]);
    }
}
