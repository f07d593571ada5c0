//! Burst buffers.

use muster_proto::durable::{command::Body, *};

use crate::cluster::dispatch::wanted;
use crate::cluster::testing::*;
use crate::cluster::{Outcome, PoolSpace, STAGED_AHEAD_MAX};

fn with_buffer(spec: JobSpec, size: u64) -> JobSpec {
    let request = BufferRequest { directives: "#BB_LUA".into(), pool: "fast".into(), size };
    JobSpec { burst_buffer: Some(request.into()), ..spec }
}

fn pool() -> PoolSpace {
    [("fast".to_owned(), 10)].into()
}

/// Returns the number of buffers afterwards.
fn begin(scene: &mut Scene, sluids: Vec<u64>) -> usize {
    scene.lead(Body::BeginStageIn(BeginStageIn { sluids, pool_sizes: pool() }));
    scene.cluster.jobs.buffers().count()
}

fn next(scene: &Scene) -> Vec<u64> {
    scene.reloaded().next_stage_ins(&pool(), scene.cluster.now_ms())
}

/// The success of the first call that a new leader would make.
fn success(scene: &Scene) -> Option<Body> {
    let job = scene.reloaded().buffer_calls().next()?.clone();
    let (sluid, call) = (job.sluid(), job.row.buffer.as_ref()?.call);
    Some(Body::FinishBufferCall(FinishBufferCall { sluid, call, ..FinishBufferCall::default() }))
}

fn finish_calls(scene: &mut Scene) {
    while let Some(body) = success(scene) {
        assert!(matches!(scene.lead(body.clone()), Outcome::Done(_)));
        assert!(matches!(scene.lead(body), Outcome::Stale(_)));
    }
}

#[test]
fn placement_nodes_and_purge_wait_for_the_buffer() {
    let mut scene = Scene::up();
    let sluid = scene.submit(with_buffer(batch(), 1));
    begin(&mut scene, vec![sluid]);
    assert!(scene.place(sluid, &[(0, 1)]).is_err());
    finish_calls(&mut scene);
    scene.place(sluid, &[(0, 1)]).unwrap();
    assert_eq!(wanted(&scene.cluster, 0), []);
    finish_calls(&mut scene);
    scene.held(sluid, 0);
    scene.exit(sluid, 0, BATCH, 0);
    assert_eq!(success(&scene), None);
    scene.released(sluid, 0);
    assert_eq!((scene.long_state(sluid), scene.cluster.purgeable(u64::MAX, 1)), ("STAGE_OUT", vec![]));
    finish_calls(&mut scene);
    assert_eq!((scene.long_state(sluid), scene.cluster.purgeable(u64::MAX, 1)), ("COMPLETED", vec![sluid]));
}

#[test]
fn components_get_their_space_together_and_small_jobs_do_not_pass_them() {
    let mut scene = Scene::up();
    let first = scene.submit(with_buffer(batch(), 5));
    let het = scene.submit_het(with_buffer(batch(), 4), vec![with_buffer(batch(), 4)]).unwrap();
    let small = scene.submit(with_buffer(batch(), 1));
    assert_eq!(next(&scene), [first]);
    assert_eq!(begin(&mut scene, vec![first, first, het, het + 1]), 1);
    scene.cancel(ALICE, scene.job(first).row.job_id);
    assert!(next(&scene).is_empty());
    finish_calls(&mut scene);
    assert_eq!(next(&scene), [het, small]);
    assert_eq!(begin(&mut scene, vec![het, small]), 3);
}

#[test]
fn an_array_stages_in_only_some_tasks_ahead() {
    for (max_running, ahead) in [(2, 2), (0, STAGED_AHEAD_MAX as usize)] {
        let mut scene = Scene::up();
        scene.submit(with_buffer(array(1, 100, max_running), 0));
        let sluids = next(&scene);
        assert_eq!((begin(&mut scene, sluids), next(&scene)), (ahead, vec![]));
    }
}
