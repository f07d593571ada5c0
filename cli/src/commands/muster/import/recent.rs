//! Counts the recent jobs of Slurm that this cluster would refuse, so that the operator learns of it before the users.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::options::{self, Table};
use muster_fields::request::{SALLOC, SBATCH, SRUN};

use super::fields::items;
use super::records::{Field, Record};
use super::shown::Listings;
use super::summary::Summary;

/// Different causes that are counted. Users choose the names, so there can be any number.
const CAUSES_MAX: usize = 100;

/// See the module.
pub(super) struct RecentJobs {
    since_s: u64,
    /// What the cluster has, in the form of a cause: `partition gpu`.
    offered: BTreeSet<String>,
    refused: BTreeMap<String, u64>,
}

impl RecentJobs {
    pub(super) fn new(since_s: u64, nodes: &Listings, partitions: &Listings, licenses: &Listings) -> Self {
        let mut offered = BTreeSet::new();
        offered.extend(nodes.muster.values().flat_map(|node| names("feature", node.get("AvailableFeatures"))));
        offered.extend(partitions.muster.keys().flat_map(|name| names("partition", name)));
        offered.extend(licenses.muster.keys().flat_map(|name| names("license", name)));
        Self { since_s, offered, refused: BTreeMap::new() }
    }

    pub(super) fn count(&mut self, record: &Record) {
        if record.is_step() || record.number::<u64>(Field::End) < self.since_s {
            return;
        }
        let mut needed = BTreeSet::from_iter(needs_of_line(record.get(Field::SubmitLine)));
        needed.extend(names("partition", record.get(Field::Partition)));
        needed.extend(names("feature", record.get(Field::Constraints)));
        let licenses = items(record.get(Field::ReqTRES)).filter_map(|(name, _)| name.strip_prefix("license/"));
        needed.extend(licenses.flat_map(|name| names("license", name)));
        for cause in needed.difference(&self.offered) {
            if self.refused.len() < CAUSES_MAX || self.refused.contains_key(cause) {
                *self.refused.entry(cause.clone()).or_default() += 1;
            }
        }
    }

    pub(super) fn report(self, summary: &mut Summary) {
        for (cause, count) in self.refused {
            summary
                .add_line("Jobs of the last week that used something which Muster lacks", format!("{cause}: {count}"));
        }
    }
}

/// The names in a list or an expression, without their counts.
fn names(kind: &str, list: &str) -> Vec<String> {
    let names = list.split([',', '&', '|', '(', ')', '[', ']']).filter_map(|item| item.split(['*', ':']).next());
    names.filter(|name| !name.is_empty()).map(|name| format!("{kind} {name}")).collect()
}

/// Slurm stores the line without quotes, so the words from `--wrap` on say nothing.
fn needs_of_line(line: &str) -> Vec<String> {
    let mut words = line.split(' ').take_while(|word| !word.starts_with("--wrap"));
    let table: &Table = match words.next().and_then(|program| program.rsplit('/').next()) {
        Some("sbatch") => &SBATCH,
        Some("salloc") => &SALLOC,
        Some("srun") => &SRUN,
        _ => return Vec::new(),
    };
    let words: Vec<String> = words.map(str::to_owned).collect();
    match options::parse(table, &words) {
        Ok(parsed) => {
            let mut needs = names("license", parsed.last("licenses").flatten().unwrap_or_default());
            needs.extend(table.refused(&parsed).map(|(name, _)| format!("option --{name}")));
            needs
        }
        Err(error) => {
            names("option", words.get(error.word).and_then(|word| word.split('=').next()).unwrap_or_default())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_options_of_the_submit_command_count() {
        assert_eq!(needs_of_line("/usr/bin/sbatch -N2 --odd=1 job.sh"), ["option --odd"]);
        assert_eq!(needs_of_line("sbatch -L a:2,b@flex job.sh --odd"), ["license a", "license b@flex"]);
        assert_eq!(needs_of_line("sbatch --wrap ls --odd"), [""; 0]);
    }
}
