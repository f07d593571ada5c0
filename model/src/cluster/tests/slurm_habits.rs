//! Requests and settings that Slurm 26.05 takes.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::dependency_term::Kind;
use muster_proto::durable::{
    CreateStep, Dependency, DependencyTerm, ExpireJobs, JobSpec, JobTarget, RequeueJob, Sharing, StepSpec,
    command::Body,
};

use super::updates::schedule;
use crate::cluster::testing::*;
use crate::cluster::*;

fn site(conf: &str) -> Scene {
    Scene::up_with(conf)
}

fn is_accepted(scene: &mut Scene, spec: JobSpec) -> bool {
    matches!(scene.try_submit(spec), Outcome::Done(_))
}

fn after(kind: Kind, job_ids: impl IntoIterator<Item = u32>) -> JobSpec {
    let term = |job_id| DependencyTerm { kind: kind.into(), job_id, ..DependencyTerm::default() };
    let terms = job_ids.into_iter().map(term).collect();
    changed(batch(), |spec| spec.dependency = Some(Dependency { terms, any: false }))
}

#[test]
fn a_job_can_wait_for_5000_others() {
    let mut scene = Scene::up();
    scene.submit(batch());
    assert!(is_accepted(&mut scene, after(Kind::AfterAny, 1..=5_000)));
    assert!(!is_accepted(&mut scene, after(Kind::AfterAny, 1..=5_001)));
}

#[test]
fn a_job_can_outlast_its_invalid_dependency_where_the_site_ends_others() {
    let mut scene = site(&format!("{CONF}DependencyParameters=kill_invalid_depend\n"));
    let first = scene.run(batch(), &[(0, 1)]);
    let usual = scene.submit(after(Kind::AfterOk, [1]));
    let kept = scene.submit(changed(after(Kind::AfterOk, [1]), |spec| spec.outlasts_invalid_dependency = true));
    scene.exit(first, 0, BATCH, 256);
    scene.released(first, 0);
    assert_eq!(scene.job(usual).state(), JobState::Cancelled);
    assert_eq!(scene.job(kept).state(), JobState::Pending);
    assert_eq!(scene.job(kept).reason(), Reason::DependencyNeverSatisfied);
}

fn small(change: impl FnOnce(&mut JobSpec)) -> JobSpec {
    changed(changed(batch(), |spec| spec.request.mem_per_cpu_mib = Some(100)), change)
}

fn first_share(scene: &Scene, sluid: u64) -> &muster_proto::durable::NodeAllocation {
    &scene.job(sluid).live_attempt().unwrap().allocation.as_ref().unwrap().nodes[0]
}

#[test]
fn a_gres_with_no_consume_chooses_nodes_and_is_not_used_up() {
    let conf = CONF.replace("GresTypes=gpu", "GresTypes=gpu,vram");
    let mut scene = Scene::up_with(&conf.replace("Features=slow", "Gres=vram:no_consume:80G"));
    let with = |gres: &str| small(|spec| spec.request.tres_per_node = gres.to_owned());
    assert!(!is_accepted(&mut scene, with("gres:vram:90G")));
    assert!(!is_accepted(&mut scene, with("gres:vram:60G,gres:gpu:1")), "no node has both");
    let jobs = [(); 2].map(|()| scene.submit(with("gres:vram:60G")));
    schedule(&mut scene);
    scene.prepare_all();
    assert_eq!(jobs.map(|sluid| first_share(&scene, sluid).node), [2, 2]);
    for gres in ["", "gres:vram:70G"] {
        let spec = StepSpec { step_id: u32::MAX, overlap: true, tres_per_node: gres.into(), ..StepSpec::default() };
        let step = CreateStep { sluid: jobs[0], spec: Some(spec), ..CreateStep::default() };
        assert!(matches!(scene.client(ALICE, Body::CreateStep(step)), Outcome::Done(_)), "{gres}");
    }
}

fn cores(scene: &Scene, sluid: u64) -> Vec<u32> {
    crate::resources::BitSet::from_bytes(&first_share(scene, sluid).cores).iter().collect()
}

#[test]
fn jobs_do_not_get_the_cores_that_the_system_keeps() {
    let first = format!("{}SchedulerParameters=spec_cores_first\n", CONF.replace("Gres=gpu:2", "CoreSpecCount=1"));
    let listed = CONF.replace("Gres=gpu:2", "CpuSpecList=0,2");
    let by_socket = listed.replace("CR_Core_Memory", "CR_Socket_Memory");
    for (conf, of_one, of_all) in
        [(first, &[1][..], &[1, 2, 3][..]), (listed, &[1], &[1, 3]), (by_socket, &[1, 3], &[1, 3])]
    {
        let mut scene = site(&conf);
        let one = scene.submit(small(|_| {}));
        let whole = scene.submit(small(|spec| spec.request.set_sharing(Sharing::Exclusive)));
        schedule(&mut scene);
        assert_eq!(cores(&scene, one), of_one);
        assert_eq!(cores(&scene, whole), of_all);
        let late = scene.submit(small(|_| {}));
        assert!(scene.place(late, &[(0, 1)]).is_err(), "apply refuses core 0 too");
        assert_eq!(scene.reloaded().nodes.get(0).unwrap().line, scene.cluster.nodes.get(0).unwrap().line);
    }
}

#[test]
fn only_serial_jobs_go_to_the_last_node_with_pack_serial_at_end() {
    for (word, of_serial) in [("pack_serial_at_end", 3), ("bf_continue", 0)] {
        let mut scene = site(&format!("{CONF}SchedulerParameters={word}\n"));
        let jobs = [1, 1, 2].map(|tasks| scene.submit(small(|spec| spec.request.ntasks = tasks)));
        schedule(&mut scene);
        assert_eq!(jobs.map(|sluid| first_share(&scene, sluid).node), [of_serial, of_serial, 0]);
    }
}

#[test]
fn a_site_can_let_jobs_wait_for_features_and_licenses_that_it_lacks() {
    let jobs = || {
        [
            small(|spec| spec.request.features = "coming".into()),
            small(|spec| spec.request.licenses = "matlab:3".into()),
            small(|spec| spec.request.options_mut().prefer = "coming".into()),
        ]
    };
    let mut usual = site(CONF);
    assert_eq!(jobs().map(|spec| is_accepted(&mut usual, spec)), [false; 3]);
    let words = "ignore_constraint_validation,ignore_prefer_validation,allow_zero_lic";
    let mut scene = site(&format!("{CONF}SchedulerParameters={words}\n"));
    let sluids = jobs().map(|spec| scene.submit(spec));
    schedule(&mut scene);
    assert_eq!(sluids.map(|sluid| scene.job(sluid).state()), [JobState::Pending, JobState::Pending, JobState::Running]);
    assert!(!is_accepted(&mut scene, small(|spec| spec.request.licenses = "typo".into())));
}

#[test]
fn a_failed_prolog_requeues_a_job_with_no_requeue_only_if_the_site_forces_it() {
    let cases = [("ForceRequeueOnFail", true, JobState::Pending), ("ForceRequeueOnFail", false, JobState::Failed)];
    for (flag, prolog_failed, expected) in cases.into_iter().chain([("Alloc", true, JobState::Failed)]) {
        let mut scene = site(&format!("{CONF}PrologFlags={flag}\n"));
        let sluid = scene.submit(small(|spec| spec.requeue = Some(false)));
        scene.place(sluid, &[(0, 1)]).unwrap();
        scene.refused(sluid, 0, prolog_failed);
        assert_eq!(scene.job(sluid).state(), expected, "{flag} {prolog_failed}");
    }
}

#[test]
fn enforce_binding_is_the_default_of_jobs_with_gpus_if_the_site_says_so() {
    use muster_proto::durable::GresBinding::{Disabled, Enforced, Preferred};
    let mut scene = site(&CONF.replace("CR_Core_Memory", "CR_Core_Memory,ENFORCE_BINDING_GRES"));
    for (gres, asked, expected) in
        [("gres:gpu:1", Preferred, Enforced), ("gres:gpu:1", Disabled, Disabled), ("", Preferred, Preferred)]
    {
        let sluid = scene.submit(small(|spec| {
            spec.request.tres_per_node = gres.into();
            spec.request.options_mut().set_gres_binding(asked);
        }));
        assert_eq!(scene.job(sluid).request().options().gres_binding(), expected);
    }
}

#[test]
fn the_script_runs_on_a_node_with_its_features_and_the_job_depends_on_that_node() {
    let with = |features: &str| {
        changed(on_nodes(3), |spec| {
            spec.no_kill = true;
            spec.request.features = "fast|slow".into();
            spec.request.options_mut().batch_features = features.into();
        })
    };
    assert!(!is_accepted(&mut site(CONF), with("slow&other")));
    for (features, node, other) in [("", 0, 2), ("slow", 2, 0), ("other|slow", 2, 0), ("fast&slow", 0, 2)] {
        let mut scene = site(CONF);
        let sluid = scene.submit(with(features));
        schedule(&mut scene);
        scene.prepare_all();
        assert_eq!(scene.job(sluid).live_attempt().unwrap().script_node(), Some(node));
        scene.lose(other);
        assert_eq!(scene.long_state(sluid), "RUNNING");
        scene.lose(node);
        assert_ne!(scene.long_state(sluid), "RUNNING");
    }
}

#[test]
fn a_job_runs_with_zero_of_an_unknown_license() {
    let asking = |text: &str| changed(small(|_| ()), |spec| spec.request.licenses = text.into());
    let mut scene = Scene::up();
    assert!(!is_accepted(&mut scene, asking("nope:1")));
    let sluids = ["nope:0", "matlab:1,nope:0"].map(|text| scene.submit(asking(text)));
    schedule(&mut scene);
    assert_eq!(sluids.map(|sluid| scene.job(sluid).state()), [JobState::Running; 2]);
}

fn is_requeued(scene: &mut Scene, sluid: u64) -> bool {
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    matches!(scene.client(0, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() })), Outcome::Done(_))
}

fn cancelled(scene: &mut Scene, spec: JobSpec) -> u64 {
    let sluid = scene.submit(JobSpec { requeue: Some(true), ..spec });
    let job_id = scene.job(sluid).row.job_id;
    scene.cancel(0, job_id);
    sluid
}

#[test]
fn a_job_that_was_cancelled_while_it_waited_can_be_requeued() {
    let mut scene = Scene::up();
    let sluid = cancelled(&mut scene, small(|_| ()));
    assert!(is_requeued(&mut scene, sluid));
    assert_eq!(scene.job(sluid).state(), JobState::Pending);
}

#[test]
fn a_job_that_is_requeued_after_a_cancel_runs_with_the_number_of_its_run() {
    let mut scene = site(CONF);
    let sluid = cancelled(&mut scene, small(|_| ()));
    assert!(is_requeued(&mut scene, sluid));
    scene.later(200_000);
    scene.lead(Body::ExpireJobs(ExpireJobs { sluids: vec![sluid], ..Default::default() }));
    schedule(&mut scene);
    let job = scene.job(sluid);
    assert_eq!((job.shown_attempt().map(|attempt| attempt.number), job.run()), (Some(2), 2));
}

#[test]
fn a_failed_dependency_cancels_a_requeued_job_again_unless_it_is_held() {
    let mut scene = site(CONF);
    let first = scene.submit(batch());
    let job_id = scene.job(first).row.job_id;
    let sluid = scene.submit(JobSpec {
        requeue: Some(true),
        kill_on_invalid_dependency: true,
        ..after(Kind::AfterOk, [job_id])
    });
    scene.cancel(0, job_id);
    for (hold, state) in [(false, JobState::Cancelled), (true, JobState::Pending)] {
        let target = Some(JobTarget { sluid, ..JobTarget::default() });
        scene.client(0, Body::RequeueJob(RequeueJob { target, hold, ..RequeueJob::default() }));
        assert_eq!(scene.job(sluid).state(), state);
    }
}

#[test]
fn a_job_is_not_requeued_when_the_result_that_it_needs_is_purged() {
    let mut scene = site(CONF);
    let first = scene.submit(batch());
    let job_id = scene.job(first).row.job_id;
    let [strict, lax] = [Kind::AfterOk, Kind::AfterAny].map(|kind| cancelled(&mut scene, after(kind, [job_id])));
    scene.cancel(0, job_id);
    scene.later(3_600_000);
    scene.lead(Body::PurgeJobs(muster_proto::durable::PurgeJobs { sluids: vec![first] }));
    assert_eq!([strict, lax].map(|sluid| is_requeued(&mut scene, sluid)), [false, true]);
}

#[test]
fn a_requeued_job_waits_only_for_dependencies_that_are_still_open() {
    let mut scene = site(CONF);
    let first = scene.submit(batch());
    let job_id = scene.job(first).row.job_id;
    let [early, late] = [(); 2].map(|()| cancelled(&mut scene, after(Kind::AfterAny, [job_id])));
    assert!(is_requeued(&mut scene, early));
    assert!(scene.job(early).spec().dependency.is_some());
    scene.cancel(0, job_id);
    assert!(is_requeued(&mut scene, late));
    assert_eq!([early, late].map(|sluid| scene.job(sluid).spec().dependency.is_some()), [false; 2]);
}

#[test]
fn a_job_that_immediate_gives_up_has_failed() {
    let state = |scene: &mut Scene, immediate| {
        let sluid = cancelled(scene, small(|spec| spec.timing.immediate = immediate));
        scene.job(sluid).state()
    };
    assert_eq!(state(&mut site(CONF), true), JobState::Failed);
    assert_eq!(state(&mut site(CONF), false), JobState::Cancelled);
}
