//! Scripts and environments: who may use them, and how many a user may store.

use muster_proto::blob::PART_BYTES_MAX;
use muster_proto::durable::{
    BlobRef, CreateStep, Exec, JobSpec, JobTarget, PurgeJobs, PutBlobChunk, RequeueJob, StepSpec, SubmitJob,
    command::Body,
};

use crate::cluster::lifecycle::blobs::{UNREFERENCED_BLOBS_OF_USER_MAX, UNREFERENCED_MS};
use crate::cluster::testing::*;
use crate::cluster::*;

/// The part of `bytes` at `at`. `name` may be the name of other bytes.
fn chunk(owner: u32, name: &BlobRef, at: usize, bytes: &[u8]) -> Body {
    let data = bytes[at..bytes.len().min(at + PART_BYTES_MAX)].to_vec().into();
    Body::PutBlobChunk(PutBlobChunk { hash: name.hash.clone(), size: name.size, offset: at as u64, data, owner })
}

/// Sends all parts of `bytes`.
fn send(scene: &mut Scene, owner: u32, bytes: &[u8]) -> bool {
    let parts = (0..bytes.len()).step_by(PART_BYTES_MAX);
    let sent: Vec<Outcome> = parts.map(|at| scene.client(owner, chunk(owner, &reference(bytes), at, bytes))).collect();
    sent.iter().all(is_done)
}

fn is_done(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Done(_))
}

/// A job of `uid` that refers to a script without sending it.
fn naming(uid: u32, script: &BlobRef) -> Body {
    let mut command = submission(changed(batch(), |spec| spec.identity.uid = uid));
    command.spec.as_mut().unwrap().script = Some(script.clone());
    Body::SubmitJob(SubmitJob { script: Vec::new().into(), ..command })
}

fn stored_parts(scene: &Scene) -> usize {
    scene.disk.keys().filter(|(table, _)| *table == Table::BlobBytes).count()
}

#[test]
fn the_hash_of_a_script_or_environment_gives_nobody_elses_job_its_bytes() {
    let mut scene = Scene::up();
    let victim = scene.submit(batch());
    let (script, environment) =
        (scene.job(victim).spec().script.clone(), scene.job(victim).spec().exec.environment.clone());
    assert!(
        matches!(scene.client(BOB, naming(BOB, script.as_ref().unwrap())), Outcome::Rejected(it) if it.error == 2009)
    );
    let mut command = submission(changed(batch(), |spec| spec.identity.uid = BOB));
    command.spec.as_mut().unwrap().exec.environment = environment.clone();
    command.environment = Vec::new().into();
    assert!(matches!(scene.client(BOB, Body::SubmitJob(command)), Outcome::Rejected(_)));
    let own = scene.run(changed(salloc(1), |spec| spec.identity.uid = BOB), &[(0, 1)]);
    let spec = Some(StepSpec {
        step_id: u32::MAX,
        ntasks: 1,
        exec: Exec { environment, ..Exec::default() },
        ..StepSpec::default()
    });
    let step = CreateStep { sluid: own, spec, ..CreateStep::default() };
    assert!(matches!(scene.client(BOB, Body::CreateStep(step)), Outcome::Rejected(_)));
    // Their owner can use them by name.
    assert!(is_done(&scene.client(ALICE, naming(ALICE, script.as_ref().unwrap()))));
}

#[test]
fn users_share_no_bytes_and_an_administrator_stores_for_others() {
    let mut scene = Scene::up();
    scene.submit(batch());
    scene.submit(batch());
    assert_eq!(stored_parts(&scene), 2, "a script and an environment");
    scene.submit(changed(batch(), |spec| spec.identity.uid = BOB));
    assert_eq!(stored_parts(&scene), 4);
    let script = b"#!/bin/sh\nid\n";
    assert!(!is_done(&scene.client(BOB, chunk(ALICE, &reference(script), 0, script))), "for somebody else");
    assert!(is_done(&scene.client(0, chunk(ALICE, &reference(script), 0, script))));
    assert!(is_done(&scene.client(ALICE, naming(ALICE, &reference(script)))));
}

#[test]
fn a_user_who_stores_too_much_is_refused_until_he_cancels_and_others_are_not() {
    let mut scene =
        Scene::up_with(&CONF.replace("MaxJobCount=5000", "MaxJobCount=50\nSchedulerParameters=max_script_size=100000"));
    let room = scene.cluster.stored_bytes_max() as usize;
    assert_eq!(room, 16 * 100_000);
    let many_jobs = Scene::with(&CONF.replace("MaxJobCount=5000", "MaxJobCount=1000000"));
    assert_eq!(many_jobs.cluster.stored_bytes_max(), 1 << 30, "the disks do not grow with the number of jobs");
    let submit = |scene: &mut Scene, uid: u32, number: usize| {
        let script = [format!("#!/bin/sh\n{number}\n").into_bytes(), vec![b'#'; 99_000]].concat();
        let mut command = submission(changed(batch(), |spec| (spec.identity.uid, spec.policy.hold) = (uid, true)));
        command.spec.as_mut().unwrap().script = Some(reference(&script));
        command.script = script.into();
        scene.client(uid, Body::SubmitJob(command))
    };
    assert!((0..16).all(|number| is_done(&submit(&mut scene, BOB, number))));
    let Outcome::Rejected(refused) = submit(&mut scene, BOB, 16) else { panic!("there is no room") };
    assert_eq!(refused.error, 2050);
    assert!(
        refused.message.contains("2 MiB of the 2 MiB") && refused.message.contains("cancel"),
        "{}",
        refused.message
    );
    assert!(!send(&mut scene, BOB, &[b'x'; 90_000]), "nor ahead of a job");
    assert_eq!(scene.cluster.refuses_blob(BOB, &reference(&[b'x'; 90_000])).unwrap().error, 2050);
    let known = scene.cluster.jobs.iter().next().unwrap().spec().script.clone().unwrap();
    assert!(scene.cluster.refuses_blob(BOB, &known).is_none());
    assert!(is_done(&submit(&mut scene, BOB, 3)), "a script that is stored already takes no room");
    assert!(is_done(&submit(&mut scene, ALICE, 16)));
    let held = scene.cluster.jobs.iter().find(|job| job.spec().identity.uid == BOB).unwrap().row.job_id;
    let before = stored_parts(&scene);
    assert!(is_done(&scene.cancel(BOB, held)));
    assert_eq!(stored_parts(&scene), before - 1, "what never ran gives its room back at once");
    assert!(is_done(&submit(&mut scene, BOB, 16)));
    assert_eq!(scene.reloaded().blobs, scene.cluster.blobs);
}

#[test]
fn environments_of_steps_go_with_their_attempt() {
    let mut scene = Scene::up();
    let sluid = scene.run(JobSpec { requeue: Some(true), ..batch() }, &[(0, 1)]);
    let environment: bytes::Bytes = "B=2\0".into();
    let spec = StepSpec {
        step_id: u32::MAX,
        ntasks: 1,
        overlap: true,
        exec: Exec { environment: Some(reference(&environment)), ..Exec::default() },
        ..StepSpec::default()
    };
    assert!(is_done(
        &scene
            .client(ALICE, Body::CreateStep(CreateStep { sluid, spec: Some(spec), environment, ..Default::default() }))
    ));
    assert_eq!(stored_parts(&scene), 3);
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    assert!(is_done(&scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }))));
    scene.released(sluid, 0);
    assert_eq!(stored_parts(&scene), 2, "it is pending again, without steps");
    let job_id = scene.job(sluid).row.job_id;
    scene.cancel(ALICE, job_id);
    assert_eq!(stored_parts(&scene), 2, "it can still be requeued");
    scene.later(300_001);
    scene.lead(Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] }));
    assert_eq!((scene.cluster.jobs.len(), stored_parts(&scene)), (0, 0));
}

#[test]
fn bytes_that_are_not_those_named_are_refused() {
    let mut scene = Scene::up();
    let (script, other) = (b"#!/bin/sh\ntrue\n", b"#!/bin/sh\nevil\n");
    assert!(!is_done(&scene.client(BOB, chunk(BOB, &reference(script), 0, other))));
    let long = |first: u8| [vec![first; PART_BYTES_MAX], b"end".to_vec()].concat();
    let name = reference(&long(b'a'));
    scene.client(BOB, chunk(BOB, &name, 0, &long(b'b')));
    assert!(!is_done(&scene.client(BOB, chunk(BOB, &name, PART_BYTES_MAX, &long(b'b')))));
    assert!(!scene.cluster.blobs.has(BOB, &name));
    assert!(send(&mut scene, BOB, &long(b'a')), "it begins anew");
    assert!(scene.cluster.blobs.has(BOB, &name));
    assert!(!is_done(&scene.client(BOB, chunk(BOB, &BlobRef { size: 9, ..name }, 0, b"different"))));
}

#[test]
fn a_user_has_a_share_of_the_room_for_scripts_that_wait_for_their_jobs() {
    let mut scene = Scene::up();
    let mut send = |user: u32, number: usize| send(&mut scene, user, number.to_string().as_bytes());
    assert!((0..UNREFERENCED_BLOBS_OF_USER_MAX).all(|number| send(BOB, number)));
    assert!(!send(BOB, 1_000));
    assert!(send(ALICE, 1_000));
}

#[test]
fn no_short_script_takes_the_place_of_a_long_one() {
    let mut scene = Scene::up();
    let long = [vec![b'x'; PART_BYTES_MAX], b"end".to_vec()].concat();
    assert!(send(&mut scene, ALICE, &long));
    assert!(is_done(&scene.client(ALICE, naming(ALICE, &reference(&long)))));
    // The hash of the earlier parts, and the last part: the name was computed from these.
    let posing = [&reference(&long[..PART_BYTES_MAX]).hash[..], b"end"].concat();
    let mut command = submission(batch());
    command.spec.as_mut().unwrap().script = Some(BlobRef { size: posing.len() as u64, ..reference(&long) });
    command.script = posing.into();
    assert!(!is_done(&scene.client(ALICE, Body::SubmitJob(command))));
    assert!(scene.cluster.blobs.has(ALICE, &reference(&long)));
}

#[test]
fn a_script_that_is_sent_again_waits_as_long_again() {
    let mut scene = Scene::up();
    let script = b"#!/bin/sh\n";
    for wait in [UNREFERENCED_MS - 1, 2] {
        assert!(send(&mut scene, ALICE, script));
        scene.later(wait);
    }
    send(&mut scene, BOB, b"other");
    assert!(scene.cluster.blobs.has(ALICE, &reference(script)));
    scene.later(UNREFERENCED_MS);
    send(&mut scene, BOB, b"another");
    assert!(!scene.cluster.blobs.has(ALICE, &reference(script)));
}

#[test]
fn a_large_script_goes_ahead_and_is_refused_while_a_part_is_missing() {
    let mut scene = Scene::up();
    let script = vec![b'x'; PART_BYTES_MAX + 10];
    let chunk = |at: usize| chunk(ALICE, &reference(&script), at, &script);
    let submit = |scene: &mut Scene| scene.client(ALICE, naming(ALICE, &reference(&script)));
    assert!(matches!(submit(&mut scene), Outcome::Rejected(answer) if answer.error == 2009));
    assert!(matches!(scene.client(ALICE, chunk(PART_BYTES_MAX)), Outcome::Rejected(_)));
    scene.client(ALICE, chunk(0));
    scene.client(ALICE, chunk(0));
    assert!(matches!(submit(&mut scene), Outcome::Rejected(_)));
    scene.client(ALICE, chunk(PART_BYTES_MAX));
    assert!(matches!(submit(&mut scene), Outcome::Done(_)));
    assert_eq!(stored_parts(&scene), 3, "two of it, one environment");
}

#[test]
fn inline_bytes_must_be_those_that_are_named() {
    let mut scene = Scene::up();
    let mut command = submission(batch());
    command.script = "#!/bin/sh\nrm -rf /\n".into();
    assert!(matches!(scene.client(ALICE, Body::SubmitJob(command)), Outcome::Rejected(_)));
    assert_eq!(scene.cluster.jobs.len(), 0);
}
