//! Crontabs and their jobs.

use muster_proto::durable::{
    CronEntry, CronJob, Dependency, DependencyTerm, Identity, JobSpec, LimitKind, PutCrontab, RepeatCronJobs,
    command::Body, dependency_term::Kind,
};

use super::limits::{set_limit, site};
use crate::cluster::Outcome;
use crate::cluster::testing::*;

fn installs(scene: &mut Scene, spec: JobSpec, entries: usize) -> bool {
    let job = CronJob { entry: Some(CronEntry::default()), job: Some(submission(JobSpec { cron: true, ..spec })) };
    let put = PutCrontab { user: ALICE, text: "@daily true\n".repeat(entries), jobs: vec![job; entries] };
    matches!(scene.client(ALICE, Body::PutCrontab(put)), Outcome::Done(_))
}

#[test]
fn replaced_jobs_do_not_count_as_submitted() {
    let mut scene = site();
    set_limit(&mut scene, "alice", LimitKind::MaxSubmitJobs, "", 2);
    assert_eq!([2, 2, 3, 1].map(|entries| installs(&mut scene, batch(), entries)), [true, true, false, true]);
}

#[test]
fn singleton_is_accepted() {
    let terms = vec![DependencyTerm { kind: Kind::Singleton.into(), ..DependencyTerm::default() }];
    assert!(installs(&mut Scene::up(), JobSpec { dependency: Some(Dependency { terms, any: false }), ..batch() }, 1));
}

#[test]
fn the_next_run_has_the_present_groups_and_needs_its_user() {
    let mut scene = Scene::up();
    assert!(installs(&mut scene, batch(), 1));
    let sluid = scene.cluster.crontabs.get(ALICE).unwrap().entries[0].sluid;
    let moved = Identity { gid: 7, groups: vec![7], ..batch().identity };
    for (identity, state) in [(moved.clone(), "PENDING"), (Identity::default(), "COMPLETED")] {
        scene.place(sluid, &[(0, 1)]).unwrap();
        scene.held(sluid, 0);
        scene.started(sluid, 0, BATCH);
        scene.exit(sluid, 0, BATCH, 0);
        scene.released(sluid, 0);
        scene.lead(Body::RepeatCronJobs(RepeatCronJobs { begin_ms: [(sluid, scene.now_ms)].into(), identity }));
        assert_eq!((scene.long_state(sluid), &scene.job(sluid).spec().identity), (state, &moved));
    }
    assert!(scene.cluster.crontabs.get(ALICE).unwrap().text.starts_with('#'));
}
