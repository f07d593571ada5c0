//! Each kind of change has its effect on the waits.
#![allow(clippy::unwrap_used)]

use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_simulate::{Progress, Runs, Setting, Trace, simulate};

const CONF: &str = "ClusterName=test\nSlurmctldHost=c1\nSelectType=select/cons_tres\nSelectTypeParameters=CR_Core\n\
    AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=limits,qos\nNodeName=n1 CPUs=4\n\
    PartitionName=low Nodes=ALL Default=YES\nPartitionName=high Nodes=ALL PriorityJobFactor=10\n";

/// Jobs of one hour on four CPUs, one each minute: (user, partition).
fn run(changes: &str, jobs: &[(&str, &str)]) -> Runs {
    let line =
        |(minute, (user, partition))| format!("{user}|of_{user}|q|{partition}|2026-12-01T10:{minute:02}|3600|4\n");
    let lines: String = jobs.iter().copied().enumerate().map(line).collect();
    let trace =
        Trace::read(&format!("User|Account|QOS|Partition|Submit|ElapsedRaw|NCPUS\n{lines}"), &jiff::tz::TimeZone::UTC)
            .unwrap();
    let files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text: CONF.into() }] };
    let mut setting = Setting::new(&files, changes).unwrap();
    setting.add_accounts(&trace).unwrap();
    simulate(&setting, &trace, &Progress::default())
}

fn start_minutes(runs: &Runs) -> Vec<u64> {
    runs.jobs.iter().map(|run| run.unwrap().start_s / 60).collect()
}

const THREE: [(&str, &str); 3] = [("alice", "low"), ("alice", "low"), ("bob", "high")];

#[test]
fn more_nodes_shorten_the_waits() {
    assert_eq!(start_minutes(&run("", &THREE)), [0, 60, 120]);
    assert_eq!(start_minutes(&run("NodeName=n2 CPUs=4", &THREE)), [0, 1, 60]);
}

#[test]
fn fair_share_lets_a_user_without_usage_go_first() {
    assert_eq!(start_minutes(&run("PriorityWeightFairshare=1000", &THREE)), [0, 120, 60]);
}

#[test]
fn age_can_outweigh_the_partition() {
    assert_eq!(start_minutes(&run("PriorityWeightPartition=10", &THREE)), [0, 120, 60]);
    assert_eq!(start_minutes(&run("PriorityWeightPartition=10; PriorityWeightAge=1000000", &THREE)), [0, 60, 120]);
}

#[test]
fn a_preempted_job_runs_again() {
    let changes = "PreemptType=preempt/partition_prio; PreemptMode=REQUEUE; PartitionName=high PriorityTier=2";
    let runs = run(changes, &THREE[1..]);
    assert_eq!((start_minutes(&runs), runs.ended_early), (vec![61, 1], 1));
}

#[test]
fn jobs_of_a_gang_start_early_and_end_late() {
    let runs = run("PreemptMode=GANG; PartitionName=low OverSubscribe=FORCE:2", &[("alice", "low"); 3]);
    assert!(matches!(start_minutes(&runs)[..], [0, 1, 118..=120]), "{runs:?}");
}

#[test]
fn jobs_over_a_limit_never_start_or_are_refused() {
    let started = |runs: &Runs| runs.jobs.iter().flatten().count();
    let waiting = run("PartitionName=low MaxTime=30", &THREE);
    assert_eq!((started(&waiting), waiting.refused.len()), (1, 0));
    let refused = run("PartitionName=low MaxTime=30; EnforcePartLimits=ALL", &THREE);
    assert_eq!((started(&refused), refused.refused.values().sum::<usize>()), (1, 2));
}

#[test]
fn a_suspended_job_ends_later() {
    let changes = "PreemptType=preempt/partition_prio; PreemptMode=SUSPEND,GANG; PartitionName=high PriorityTier=2";
    let runs = run(changes, &THREE);
    assert_eq!((start_minutes(&runs), runs.ended_early), (vec![0, 120, 2], 0));
}
