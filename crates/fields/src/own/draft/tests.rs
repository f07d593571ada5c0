//! A job is submitted, becomes a draft, and is submitted again.

use std::sync::LazyLock;

use jiff::tz::TimeZone;
use muster_dialect::conf::{self, Config, MAIN_FILE, Stored};
use muster_dialect::state::JobState;
use muster_proto::durable::JobSpec;

use super::*;
use crate::own::testing::{ended, records};

static CONFIG: LazyLock<Config> = LazyLock::new(|| {
    let text = "ClusterName=c\nSlurmctldHost=c1\nGresTypes=gpu\nNodeName=n1\nPartitionName=p Nodes=n1\n";
    conf::parse(&Stored(&[(MAIN_FILE.to_owned(), text.to_owned())]), MAIN_FILE).config.unwrap()
});

fn context() -> SubmitContext<'static> {
    SubmitContext { config: &CONFIG, now_ms: 0, zone: || TimeZone::UTC }
}

fn script(line: &str) -> String {
    format!("#!/bin/sh\n#SBATCH {line}\ntrue\n")
}

fn submit(draft: &Draft, before: &Draft) -> JobSpec {
    let (job, _) = draft.clone().into_job(before, None, b"", &context()).unwrap();
    JobSpec { submit_line: String::new(), ..job.spec }
}

fn job_of(line: &str) -> JobSpec {
    submit(&Draft { script: script(line), directory: "/d".to_owned(), ..Draft::default() }, &Draft::default())
}

fn draft_of(spec: JobSpec, script: String, read_from: Option<&str>) -> OldDraft {
    let job = ended(JobState::Failed, |job| {
        *job.spec = spec;
        job.info.names_memory = true;
    });
    OldDraft::of(&records(vec![job]), script, read_from, 0, &context())
}

#[test]
fn stored_values_survive_without_their_line_and_go_with_a_deleted_one() {
    let lines = [
        "-J 'a b' --comment=c -A a -p p,o -q q --nice=3 -d singleton --mail-type=END,FAIL -t 90 --time-min=5",
        "--signal=B:USR1@30 -i i -o o -e e --open-mode=append --no-requeue -k --hang-timeout=2 --acctg-freq=0",
        "-N2-3 -n6 -c2 --mem-per-cpu=1536 -x n[4-5] --exclusive=user -m cyclic --tmp=1G -C f -L l:2 --mincpus=2",
        "--gpus=a100:4 --gpus-per-task=a100:2 --mem-per-gpu=1G --gpu-bind=closest --gres-flags=enforce-binding",
        "--gres=gpu:2 --mem=0 -t0 --hint=nomultithread --container=/c --mem-bind=local --get-user-env",
    ];
    for line in lines {
        let without_line = draft_of(job_of(line), script(""), None).draft;
        assert_eq!(submit(&without_line, &without_line), job_of(line), "{line}");
        let before = draft_of(job_of(line), script(line), None).draft;
        assert_eq!(submit(&Draft { script: script(""), ..before.clone() }, &before), job_of(""), "{line}");
    }
}

#[test]
fn a_change_wins_and_the_loser_is_named() {
    let before = draft_of(job_of("--mem=100"), script("--mem=200"), None).draft;
    let remarks = |draft: &Draft| Merged::of(draft, &before).unwrap().remarks;
    assert_eq!(remarks(&before), ["--mem=100M in the options counts, and not --mem=200 in the script."]);
    let mut edited = Draft { script: script("--mem-per-cpu=300"), ..before.clone() };
    assert_eq!(submit(&edited, &before), job_of("--mem-per-cpu=300"));
    assert_eq!(remarks(&edited), ["--mem-per-cpu=300 in the script counts, and not --mem=100M in the options."]);
    edited.options.insert("mem".to_owned(), "400".to_owned());
    assert_eq!(submit(&edited, &before), job_of("--mem=400"));
}

#[test]
fn a_line_counts_that_was_corrected_in_the_file() {
    let draft = draft_of(job_of("--mem=100 -t5"), script("--mem=200"), Some("/d/job.sh")).draft;
    assert_eq!(submit(&draft, &draft), job_of("--mem=200 -t5"));
}

#[test]
fn words_of_a_comment_or_a_wrapped_command_are_no_options() {
    let submit_line = "sbatch --comment try -n4 --begin=noon --wrap make -k".to_owned();
    let spec = JobSpec { submit_line, ..job_of("--comment='try -n4'") };
    for (script, remarks) in [("#!/bin/sh\n# sbatch --wrap.\n\nmake -k\n", 0), ("", 1)] {
        let old = draft_of(spec.clone(), script.to_owned(), None);
        assert_eq!(Vec::from_iter(old.draft.options.into_keys()), ["begin", "comment"]);
        assert_eq!(old.remarks.len(), remarks);
    }
}

#[test]
fn a_wrapped_command_comes_back_from_the_command_line() {
    for (line, options, command) in [
        ("-t 5 --wrap echo 'a  b' | wc -c", "-t 5", "echo 'a  b' | wc -c"),
        ("--wrap=hostname -J two -t 5 --parsable", "-J two -t 5", "hostname"),
        ("--wrap train.py -n 4 -t 5", "-t 5", "train.py -n 4"),
        ("-n 2 --wrap make -k -v", "-n 2", "make -k -v"),
        ("-c 2 --wrap snakemake -c 2", "-c 2", "snakemake -c 2"),
    ] {
        let spec = JobSpec { submit_line: format!("sbatch {line}"), ..job_of(options) };
        assert_eq!(draft_of(spec, String::new(), None).draft.script, wrapped_script(command), "{line}");
    }
}

#[test]
fn words_of_a_wrapped_command_that_may_be_options_are_named() {
    let spec = JobSpec { submit_line: "sbatch --wrap echo hi --export=ALL".into(), ..job_of("") };
    assert!(draft_of(spec, String::new(), None).remarks[0].contains("If \"--export=ALL\" was meant for sbatch"));
}

#[test]
fn an_error_is_traced_to_its_option() {
    let options = [("time", "soon"), ("mem", "4G")].map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let draft = Draft { script: script(""), options, directory: "/d".to_owned(), ..Draft::default() };
    let Err(error) = draft.clone().into_job(&Draft::default(), None, b"", &context()) else { panic!("it is accepted") };
    assert_eq!(draft.option_with(&error, &context()), Some("time"));
}

#[test]
fn the_environment_loses_what_the_old_options_have_set() {
    let before = draft_of(job_of(""), script("--export=ALL,A=1 -c4 -G2"), None).draft;
    let draft = Draft { script: script("-G1"), variables: vec!["C=3".to_owned()], ..before.clone() };
    let inherited = b"A=1\0B=2\0C=2\0SLURM_CPUS_PER_TASK=4\0SLURM_GPUS=2\0";
    let (job, _) = draft.into_job(&before, None, inherited, &context()).unwrap();
    assert_eq!(job.environment, ["B=2", "C=3", "SLURM_GPUS=1", "SLURM_SUBMIT_DIR=/d"]);
}

#[test]
fn nested_resources_of_pbs_do_not_overflow_the_stack() {
    for (depth, is_read) in [(580, true), (50_000, false)] {
        let script = format!("#!/bin/sh\n#PBS -l {}1\n", "select=".repeat(depth));
        assert_eq!(Merged::of(&Draft { script, ..Draft::default() }, &Draft::default()).is_ok(), is_read);
    }
}

#[test]
fn a_part_of_a_value_is_not_repeated() {
    for submit_line in ["sbatch --export=A=x y job.sh".to_owned(), format!("sbatch -a {}", "11,".repeat(1_362))] {
        let old = draft_of(JobSpec { submit_line, ..job_of("") }, script(""), None);
        assert_eq!((old.draft.options.len(), old.remarks.len()), (0, 1));
    }
}

#[test]
fn a_job_that_has_run_does_not_wait_for_old_results_again() {
    for (old, new) in [("-d afterok:3", ""), ("-d afterok:3,singleton", "-d singleton")] {
        let draft = draft_of(job_of(old), script(""), None).draft;
        assert_eq!(submit(&draft, &draft), job_of(new));
    }
}

#[test]
fn a_derived_variable_stays_only_with_its_option() {
    let before = draft_of(job_of("--mem-bind=local"), script("--mem-bind=local"), None).draft;
    for (line, stays) in [("--mem-bind=local", true), ("", false)] {
        let draft = Draft { script: script(line), ..before.clone() };
        let (job, _) = draft.into_job(&before, None, b"SLURM_MEM_BIND_TYPE=local", &context()).unwrap();
        assert_eq!(job.environment.iter().any(|it| it == "SLURM_MEM_BIND_TYPE=local"), stays);
    }
}

#[test]
fn the_environment_keeps_what_came_from_the_shell() {
    let draft = draft_of(job_of("--gpus-per-node=2"), script(""), None).draft;
    let old = ["SLURM_EXPORT_ENV=NONE", "SLURM_GPUS_PER_NODE=2", "SLURM_HINT=nomultithread", "SLURM_SUBMIT_DIR=/old"];
    let (job, _) = draft.clone().into_job(&draft, None, old.join("\0").as_bytes(), &context()).unwrap();
    assert_eq!(job.environment, old);
}
