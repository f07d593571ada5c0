//! Each kind of change has its effect on the waits.
#![allow(clippy::unwrap_used)]

use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_simulate::{Progress, Runs, Setting, Trace, simulate, unmatched_names};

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

/// The starts of three equal jobs of one hour with these further columns, and the names that the site lacks.
fn run_three(columns: &str, values: &str) -> (Vec<u64>, Vec<String>) {
    let rows = format!("{values}|0|3600|2\n").repeat(3);
    let trace = Trace::read(&format!("{columns}|Submit|ElapsedRaw|NCPUS\n{rows}"), &jiff::tz::TimeZone::UTC).unwrap();
    let files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text: CONF.into() }] };
    let changes = "SelectTypeParameters=CR_Core_Memory; DefMemPerCPU=1; GresTypes=gpu,fpga,shard; Licenses=Matlab:2; \
        NodeName=n1 RealMemory=4096 Gres=gpu:A100:1,fpga:1; NodeName=n2 CPUs=4 RealMemory=4096 Gres=gpu:v100:2,shard:4; \
        PartitionName=low MaxTime=120 DefaultTime=90";
    let mut setting = Setting::new(&files, changes).unwrap();
    setting.add_accounts(&trace).unwrap();
    let runs = simulate(&setting, &trace, &Progress::default());
    assert!(runs.refused.is_empty(), "{values}: {runs:?}");
    (start_minutes(&runs), unmatched_names(&trace, &[setting]))
}

#[test]
fn jobs_wait_for_each_resource_of_the_trace() {
    for (columns, values, starts) in [
        ("ReqTRES", "cpu=2,gres/gpu=1,node=1", [0, 0, 0]),
        ("ReqTRES", "gres/gpu=1,gres/gpu:a100=1", [0, 60, 120]),
        ("NNodes|ReqTRES", "1|gres/fpga=1", [0, 60, 120]),
        ("NNodes|ReqTRES", "1|gres/shard=2", [0, 0, 60]),
        ("ReqTRES", "license/matlab=1", [0, 0, 60]),
        ("NNodes|ReqTRES", "1|mem=2.50G", [0, 0, 60]),
        ("NNodes|ReqMem", "2|3Gn", [0, 60, 120]),
        ("NNodes|ReqMem", "1|1.50Gc", [0, 0, 60]),
        ("Timelimit", "Partition_Limit", [0, 0, 0]),
    ] {
        assert_eq!(run_three(columns, values), (starts.to_vec(), vec![]), "{values}");
    }
}

#[test]
fn requested_nodes_are_only_a_minimum() {
    assert_eq!(run_three("ReqNodes|AllocCPUS", "1|8").0, [0, 60, 120]);
}

#[test]
fn a_name_that_the_site_lacks_is_told_and_its_jobs_run() {
    let (starts, warnings) = run_three("Partition|ReqTRES", "old|gres/gpu:k80=1,gres/nic=1,license/ansys=1");
    assert_eq!(starts, [0, 0, 0]);
    let expected = [
        "in (1), there is no GRES \"gpu:k80\": jobs take any type",
        "in (1), there is no GRES \"nic\": jobs run without it",
        "in (1), there is no license \"ansys\": jobs run without it",
        "in (1), there is no partition \"old\": its jobs use their other partitions, or the default one",
    ];
    assert_eq!(warnings, expected);
}
