//! Short lists of jobs: rows refer to earlier ones, or are left out.

use muster_fields::records::{Job, PackedJobs};
use muster_proto::durable::{ArraySpec, CancelJobs, JobSpec, TaskRange};
use muster_proto::wire::{ListJobs, reply, request};

use crate::stage::{ALICE, BOB, batch, call, client, one, submit};

#[tokio::test]
async fn shared_rows_are_shorter_and_read_as_the_same_jobs() {
    let controller = one().await;
    let (alice, bob) = (client(ALICE, &controller), client(BOB, &controller));
    let changes: [fn(&mut JobSpec); 8] = [
        |_| {},
        |it| it.array = Some(ArraySpec { ranges: vec![TaskRange { first: 1, last: 3, step: 1 }], max_running: 0 }),
        |_| {},
        |it| it.name = "other".into(),
        |it| it.comment = "text".into(),
        |it| it.timing.time_limit_s = Some(120),
        |it| it.request.cpus_per_task = 2,
        |_| {},
    ];
    for (change, user) in changes.iter().cycle().zip([&alice; 16].into_iter().chain([&bob; 8])) {
        let request::Body::Submit(mut submit) = batch("first") else { panic!("no submit") };
        let spec = submit.spec.as_mut().unwrap();
        // Held jobs do not change between two listings.
        spec.policy.hold = true;
        change(spec);
        call(user, request::Body::Submit(submit)).await;
    }
    for (brief, one_row_a_task) in [(false, false), (true, false), (false, true), (true, true)] {
        let list = async |shares_parts, shares_records| {
            let asked =
                ListJobs { brief, one_row_a_task, shares_parts, shares_records, packed: true, ..ListJobs::default() };
            let reply::Body::PackedJobs(list) = call(&alice, request::Body::ListJobs(asked)).await else {
                panic!("no jobs")
            };
            let parts = |job: Job| (job.info, job.row, job.spec);
            (list.len(), PackedJobs::read(list, "c").unwrap().jobs(&mut None).map(parts).collect::<Vec<_>>())
        };
        let ((whole_bytes, whole), (shared_bytes, shared)) = (list(false, false).await, list(true, false).await);
        let (similar_bytes, similar) = list(true, true).await;
        assert_eq!(whole.len(), if one_row_a_task { 30 } else { 24 });
        assert_eq!([&shared, &similar], [&whole, &whole]);
        assert!(similar_bytes < shared_bytes && shared_bytes < whole_bytes);
    }
    controller.stop().await;
}

#[tokio::test]
async fn finished_jobs_are_left_out_on_request() {
    let controller = one().await;
    let (alice, bob) = (client(ALICE, &controller), client(BOB, &controller));
    submit(&alice, "cancelled").await;
    submit(&bob, "waiting").await;
    call(&alice, request::Body::CancelJobs(CancelJobs { user: Some(ALICE), ..CancelJobs::default() })).await;
    for (only_unfinished, expected) in [(false, &[1, 2][..]), (true, &[2])] {
        let listed = call(&bob, request::Body::ListJobs(ListJobs { only_unfinished, ..ListJobs::default() })).await;
        let reply::Body::Jobs(list) = listed else { panic!("no list") };
        assert_eq!(list.jobs.iter().flat_map(|job| &job.row).map(|row| row.job_id).collect::<Vec<_>>(), expected);
    }
    controller.stop().await;
}
