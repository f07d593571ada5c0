//! `sacct`, after the records of finished jobs have been removed from memory.

use muster_controller::Settings;
use muster_proto::durable::{CancelJobs, JobTarget};
use muster_proto::wire::{ListHistory, reply, request};
use muster_raft_store::MemoryDisk;

use crate::stage::{ALICE, BOB, batch, call, client, files, found, jobs, settings, soon, start_with};

#[tokio::test]
async fn finished_jobs_are_listed_by_id_user_account_and_time_after_their_records_are_deleted() {
    let mut files = files();
    files.files[0].text.push_str("MinJobAge=1\n");
    let controller = start_with(Settings { files, ..settings("a", &MemoryDisk::new(1), Vec::new()) }).await;
    found(&controller).await;
    for (user, account) in [(ALICE, "physics"), (BOB, "biology"), (ALICE, "biology")] {
        let user = client(user, &controller);
        let request::Body::Submit(mut submit) = batch("past") else { unreachable!() };
        submit.spec.as_mut().unwrap().policy.account = account.to_owned();
        let reply::Body::Submitted(job) = call(&user, request::Body::Submit(submit)).await else { panic!("refused") };
        let targets = vec![JobTarget { job_id: job.job_id, ..JobTarget::default() }];
        call(&user, request::Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() })).await;
    }
    let root = client(0, &controller);
    soon(async { while !jobs(&root).await.is_empty() {} }).await;
    let query = || ListHistory { max_rows: u32::MAX, ..ListHistory::default() };
    let second = vec![JobTarget { job_id: 2, ..JobTarget::default() }];
    for (query, ids) in [
        (query(), &[1, 2, 3][..]),
        (ListHistory { targets: second, ..query() }, &[2]),
        (ListHistory { users: vec![ALICE], ..query() }, &[1, 3]),
        (ListHistory { accounts: vec!["biology".to_owned()], ..query() }, &[2, 3]),
        (ListHistory { end_ms: 1, ..query() }, &[]),
    ] {
        let reply::Body::Jobs(list) = call(&root, request::Body::ListHistory(query.clone())).await else {
            panic!("no list of jobs")
        };
        let listed: Vec<u32> = list.jobs.iter().filter_map(|job| job.row.as_ref()).map(|row| row.job_id).collect();
        assert_eq!(listed, ids, "{query:?}");
    }
    controller.stop().await;
}
