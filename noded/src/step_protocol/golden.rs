//! Golden bytes of all messages between node daemon and supervisors. An upgraded daemon works with supervisors of the previous
//! version, so a line stays for as long as a step may live.

use muster_proto::durable::{StepExit, Usage};
use muster_proto::golden::{Sample, breaches};
use muster_proto::wire::{
    AttachStep, FromTasks, Input, LaunchStep, PidInfo, PrepareAttempt, TaskStarted, ToTasks, from_tasks, to_tasks,
};

use super::confinement::{Affinity, Cgroups, Confinement, Group, Hierarchy, PmixSettings, Processor, Runtime};
use super::messages::{End, FromStep, Launch, Pids, Signal, ToStep, from_step, to_step};

const GOLDEN: &str = include_str!("golden.tsv");

fn launch() -> Launch {
    Launch {
        sluid: 7,
        attempt: 2,
        step: 3,
        order: Some(Box::new(LaunchStep { step_position: 10, ..LaunchStep::default() })),
        prepare: Some(Box::new(PrepareAttempt { time_limit_s: 60, ..PrepareAttempt::default() })),
        node_name: "n1".into(),
        spool: "/s".into(),
        slurm_conf: "/c".into(),
        gres: vec![Default::default()],
        gpu_order: vec!["/dev/nvidia0".into()],
        counts_gpus: true,
        task_prolog: "/p".into(),
        task_epilog: "/e".into(),
        attach_wait_ms: 11,
        resume_wait_ms: 12,
        unkillable_s: 13,
        host_name: "h".into(),
        mark: "m".into(),
        lease_until_ms: 16,
        sample_s: 20,
        confinement: Some(Box::default()),
        plugstack: "/k".into(),
        plugin_directories: "/d".into(),
        namespace: "/n".into(),
        supervises_in_namespace: true,
    }
}

fn exit() -> StepExit {
    let usage = Usage::default();
    let (error, drain_reason) = ("e".into(), "d".into());
    StepExit {
        wait_status: 256,
        end_ms: 5,
        error,
        usage,
        timed_out: true,
        empty: true,
        void: true,
        drain_reason,
        killed_ms: 9,
        first_failure: None,
    }
}

const LOAD: super::messages::StepLoad = super::messages::StepLoad { cpu_ms: 1, resident_bytes: 2 };

fn pids() -> Pids {
    Pids { pids: vec![PidInfo { pid: 41, ..PidInfo::default() }], measures: vec![Default::default()], load: Some(LOAD) }
}

fn confinement() -> Vec<Sample> {
    let (hierarchies, groups, processors) =
        (vec![Hierarchy::default()], vec![Group::default()], vec![Processor::default()]);
    let (cgroups, affinity, runtime) = (Some(Cgroups::default()), Some(Affinity::default()), Some(Runtime::default()));
    let [run, create, query, start, directory, variable_end] = ["r", "c", "q", "s", "d", "e"].map(String::from);
    let (cleanup, default_bind, fallback_bind) = (vec!["k".into()], "d".into(), "f".into());
    vec![
        Sample::of(&Confinement {
            cgroups,
            affinity,
            runtime,
            xauthority_directory: Some("x".into()),
            sampled_limit_bytes: 4,
            cpu_governors: vec!["g".into()],
            apparmor_profile: Some("p".into()),
            tmp_fs: "t".into(),
            uses_pam: true,
            memory_measure: 1,
            virtual_limit_bytes: 2,
            nice_rule: 1,
            suspend_grace_s: 4,
            signals_children: true,
            resident_limit_bytes: 6,
            disables_hydra: true,
            pmix: Some(PmixSettings::default()),
            contains_plugins: true,
            script_sets_frequency: true,
            default_frequency: "f".into(),
            oom_kill_step: true,
        }),
        Sample::of(&super::messages::LowerMemory {
            sampled_limit_bytes: 1,
            memory_bytes: Some(2),
            swap_bytes: Some(3),
        }),
        Sample::of(&PmixSettings { variables: vec!["v".into()], directory: "d".into(), timeout_s: 3 }),
        Sample::of(&Cgroups {
            hierarchies,
            groups,
            cpus: vec![3],
            denied_files: vec!["f".into()],
            swappiness: Some(5),
        }),
        Sample::of(&Hierarchy { base: "b".into(), is_unified: true, controllers: vec!["c".into()] }),
        Sample::of(&Group {
            name: "n".into(),
            memory_bytes: Some(2),
            swap_bytes: Some(3),
            pids: Some(4),
            cpus: vec![5],
        }),
        Sample::of(&Affinity { processors, counts_cores: true, default_bind, fallback_bind, fills_sockets: true }),
        Sample::of(&Processor { number: 1, host_number: 2, core: 3, socket: 4, domain: 5 }),
        Sample::of(&Runtime {
            run,
            create,
            query,
            start,
            cleanup,
            directory,
            variable_end,
            ignores_config_json: true,
            env_exclude: "e".into(),
            runtime_env_exclude: "r".into(),
            mount_spool_dir: "m".into(),
            disabled_hooks: vec!["h".into()],
        }),
    ]
}

fn to_step() -> Vec<Sample> {
    use to_step::Body;
    let signal = Signal { signal: 10, batch_only: true };
    let end = End { cause: 1, kill_wait_s: 30, whole: true, at_once: true };
    let attach = AttachStep { resume_after: 5, ..AttachStep::default() };
    let tasks = ToTasks { body: Some(to_tasks::Body::Input(Input { seq: 9, ..Input::default() })) };
    let sample = |name, body| Sample::alternative(name, &ToStep { body: Some(body) });
    vec![
        Sample::of(&LOAD),
        Sample::of(&signal),
        Sample::of(&end),
        sample("Watch", Body::Watch(true)),
        sample("Signal", Body::Signal(signal)),
        sample("Notify", Body::Notify("n".into())),
        sample("End", Body::End(end)),
        sample("EndReason", Body::EndReason("r".into())),
        sample("Kill", Body::Kill(true)),
        sample("Suspend", Body::Suspend(true)),
        sample(
            "LowerMemory",
            Body::LowerMemory(super::messages::LowerMemory {
                sampled_limit_bytes: 1,
                memory_bytes: Some(2),
                swap_bytes: Some(3),
            }),
        ),
        sample("Attach", Body::Attach(attach)),
        sample("Tasks", Body::Tasks(tasks)),
        sample("Measure", Body::Measure(true)),
        sample("ListPids", Body::ListPids(true)),
        sample("Adopt", Body::Adopt(41)),
        sample("AskQuiet", Body::AskQuiet(true)),
        sample("AwaitSrun", Body::AwaitSrun(true)),
    ]
}

fn from_step() -> Vec<Sample> {
    use from_step::Body;
    let quiet = super::messages::Quiet { since_activity_ms: 1, since_progress_ms: 2 };
    let started = from_tasks::Body::TaskStarted(TaskStarted { task: 1, ..TaskStarted::default() });
    let tasks = FromTasks { seq: 9, body: Some(started), input_taken: 4 };
    let sample = |name, body| Sample::alternative(name, &FromStep { body: Some(body) });
    vec![
        sample("Started", Body::Started(true)),
        sample("Exited", Body::Exited(exit())),
        sample("Tasks", Body::Tasks(tasks)),
        sample("Pids", Body::Pids(pids())),
        sample("Adopted", Body::Adopted("r".into())),
        sample("QuietMs", Body::QuietMs(7)),
        sample("Quiet", Body::Quiet(quiet)),
        Sample::of(&quiet),
    ]
}

#[test]
fn messages_of_every_version_are_read_and_written() {
    let mut samples = vec![Sample::of(&launch()), Sample::of(&exit()), Sample::of(&pids())];
    samples.extend(to_step().into_iter().chain(from_step()).chain(confinement()));
    let breaches = breaches(GOLDEN, &samples);
    assert!(breaches.is_empty(), "docs/internals/checklists.md says what to do:\n{}", breaches.join("\n"));
}
