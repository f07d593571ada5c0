//! Differences from Slurm that concern a site although none of its settings is without effect.
//!
//! The files do not show whether a user relies on them, so they do not stop `muster adopt`.

use muster_dialect::conf::{Config, SchedulerType, extensions};

const OF_EVERY_SITE: &str = "Programs that are linked with libslurm do not work, SIGHUP activates no file, and \
    scancel -p also finds jobs that wait in several partitions. The job of a lost node runs again only \
    after proof that it has ended, and a reinstalled node needs \"muster node confirm-dead\". scontrol shutdown \
    stops no node daemons, and a node that was drained for missing hardware resumes when that is back. \
    docs/reference/compatibility.md begins with all such differences.";

/// Returns a sentence for each difference.
pub(super) fn of(config: &Config) -> Vec<String> {
    let has = |key: &str, word: &str| config.plugins(key).iter().any(|name| name == word);
    let is_on = |key: &str| config.plugins(key).iter().any(|name| name != "none");
    let may_have_blocks = has("TopologyPlugin", "block") || config.extension(&extensions::TOPOLOGY_YAML).is_some();
    let takes_cores_away = is_on("PreemptType") || has("PreemptMode", "gang");
    let scripts = &config.scripts;
    let rows = [
        (
            !scripts.prolog.is_empty() && !scripts.prolog_flags.alloc,
            "The prolog runs on all nodes of a job before it starts, as with PrologFlags=Alloc.",
        ),
        (
            !scripts.prolog.is_empty(),
            "A prolog that fails on many nodes for one job or user drains only a few of them.",
        ),
        (scripts.prolog_flags.x11, "Adopted logins do not get the job's display. They need ssh -X."),
        (has("SwitchType", "nvidia_imex"), "Adopted logins do not see the IMEX channel of their job."),
        (has("GresTypes", "gpu"), "The use of GPUs is measured for each device, and not for each process."),
        (is_on("AcctGatherEnergyType"), "A job is charged its share of a node's energy, and not all of it."),
        (config.accounting_enforce.limits, "--time-min shortens a job to what the limits of its QOS allow."),
        (
            config.scheduler_type == SchedulerType::Backfill,
            "Among jobs of equal priority that have waited about as long, backfill takes the smallest first.",
        ),
        (
            has("JobSubmitPlugins", "lua"),
            "job_submit.lua runs in Lua 5.4, so the C modules that it loads must be built for that version.",
        ),
        (may_have_blocks, "With --spread-segments, a segment above the base size gets a larger block of its own."),
        (
            takes_cores_away && config.has_several_sharing_partitions(),
            "Jobs of different partitions do not run on the same cores.",
        ),
        (true, OF_EVERY_SITE),
    ];
    rows.into_iter().filter(|(applies, _)| *applies).map(|(_, sentence)| sentence.to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    fn sentences(lines: &str) -> Vec<String> {
        let files = [(
            "c".to_owned(),
            format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n1\nSchedulerType=sched/builtin\n{lines}\n"),
        )];
        of(&parse(&Stored(&files), "c").config.unwrap())
    }

    #[test]
    fn a_site_is_told_only_what_concerns_it() {
        let sharing = "PartitionName=a Nodes=n1 OverSubscribe=FORCE\nPartitionName=b Nodes=n1 OverSubscribe=YES";
        assert_eq!(sentences(sharing), [OF_EVERY_SITE]);
        for (lines, words) in [
            ("Prolog=/p\nPrologFlags=Alloc", "only a few"),
            ("PrologFlags=X11", "ssh -X"),
            ("SwitchType=switch/nvidia_imex", "IMEX"),
            ("JobSubmitPlugins=lua", "Lua 5.4"),
            ("GresTypes=gpu", "each device"),
            ("AcctGatherEnergyType=acct_gather_energy/rapl", "energy"),
            ("AccountingStorageEnforce=limits", "--time-min"),
            (&format!("{sharing}\nPreemptMode=GANG"), "same cores"),
        ] {
            let found = sentences(lines);
            assert!(found.len() == 2 && found[0].contains(words), "{lines}: {found:?}");
        }
    }
}
