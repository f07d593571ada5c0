//! What `sacctmgr` asks: changes, what a change would do, and the list.

use muster_controller::{Controller, Settings};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountingChange, AddAccounts, AddUsers, AdminLevel, AssociationFilter, CancelJobs, ChangeAccounting, Coordinators,
    JobAmendment, ModifyJobs, PastJob, job_amendment::Field,
};
use muster_proto::wire::{JobInfo, ListAccounting, ListHistory, ListNodes, ListPartitions, reply, request};
use muster_raft_store::MemoryDisk;

use crate::stage::{
    ALICE, BOB, SLURM, call, client, files, found, jobs, one, refused, settings, soon, start_with, submit,
};

fn physics_with_alice() -> ChangeAccounting {
    let physics = || vec!["physics".to_owned()];
    let account = Change::AddAccounts(AddAccounts { names: physics(), ..AddAccounts::default() });
    let names = vec!["alice".to_owned()];
    let user = Change::AddUsers(AddUsers { names, accounts: physics(), ..AddUsers::default() });
    ChangeAccounting { changes: [account, user].map(|change| AccountingChange { change: Some(change) }).into() }
}

#[tokio::test]
async fn a_plan_changes_nothing_and_names_what_the_change_then_does() {
    let controller = one().await;
    let (admin, alice) = (client(SLURM, &controller), client(ALICE, &controller));
    let list = async || match call(&alice, request::Body::ListAccounting(ListAccounting::default())).await {
        reply::Body::Accounting(list) => list,
        other => panic!("no list: {other:?}"),
    };
    let plan = request::Body::PlanAccounting(physics_with_alice());
    let reply::Body::AccountingPlan(planned) = call(&admin, plan.clone()).await else { panic!("no plan") };
    // The account, the user, and an association of each.
    assert_eq!(planned.effects.len(), 4);
    assert_eq!(list().await.accounts.len(), 1);
    let change = request::Body::ChangeAccounting(physics_with_alice());
    assert_eq!(refused(&alice, plan).await.0, 2002);
    assert_eq!(refused(&alice, change.clone()).await.0, 2002);
    let reply::Body::Done(done) = call(&admin, change).await else { panic!("not done") };
    assert_eq!((done.count, list().await.accounts.len()), (4, 2));
    let of_alice = list().await.associations.pop().and_then(|info| info.in_force).unwrap();
    assert_eq!((&of_alice.user[..], &of_alice.qos.unwrap().add[..]), ("alice", &["normal".to_owned()][..]));
    controller.stop().await;
}

/// A controller with accounting and these lines, and with Alice in the account physics.
async fn with_accounts(lines: &str) -> Controller {
    let mut files = files();
    files.files[0].text += &format!("AccountingStorageType=accounting_storage/slurmdbd\n{lines}");
    let controller = start_with(Settings { files, ..settings("a", &MemoryDisk::new(1), Vec::new()) }).await;
    found(&controller).await;
    call(&client(SLURM, &controller), request::Body::ChangeAccounting(physics_with_alice())).await;
    controller
}

fn change(change: Change) -> request::Body {
    request::Body::ChangeAccounting(ChangeAccounting { changes: vec![AccountingChange { change: Some(change) }] })
}

async fn history(uid: u32, controller: &Controller) -> Vec<JobInfo> {
    match call(
        &client(uid, controller),
        request::Body::ListHistory(ListHistory { max_rows: u32::MAX, ..ListHistory::default() }),
    )
    .await
    {
        reply::Body::Jobs(list) => list.jobs,
        other => panic!("no list: {other:?}"),
    }
}

#[tokio::test]
async fn coordinators_see_private_jobs_of_their_accounts_and_operators_see_everything() {
    let controller = with_accounts("PrivateData=jobs,nodes\n").await;
    let [root, alice, bob] = [0, ALICE, BOB].map(|uid| client(uid, &controller));
    submit(&alice, "of physics").await;
    submit(&root, "of root").await;
    let seen = async || (jobs(&bob).await.len(), history(BOB, &controller).await.len());
    let (users, accounts) = (vec!["bob".to_owned()], vec!["physics".to_owned()]);
    let member = AddUsers { names: users.clone(), accounts: accounts.clone(), ..AddUsers::default() };
    call(&root, change(Change::AddUsers(member.clone()))).await;
    assert_eq!(seen().await, (0, 0));
    call(&root, change(Change::AddCoordinators(Coordinators { accounts, users }))).await;
    assert_eq!(seen().await, (1, 1));
    let nodes = || request::Body::ListNodes(ListNodes::default());
    assert_eq!(refused(&bob, nodes()).await.0, 2002);
    call(&root, change(Change::AddUsers(AddUsers { admin_level: Some(AdminLevel::Operator.into()), ..member }))).await;
    assert_eq!(seen().await, (2, 2));
    call(&bob, nodes()).await;
    controller.stop().await;
}

#[tokio::test]
async fn a_partition_is_marked_for_users_outside_of_its_groups() {
    let controller = with_accounts("PartitionName=staff Nodes=n1 AllowGroups=bob\n").await;
    for (uid, is_hidden) in [(ALICE, true), (BOB, false), (0, false)] {
        let answer = call(&client(uid, &controller), request::Body::ListPartitions(ListPartitions::default())).await;
        let reply::Body::Partitions(list) = answer else { panic!("no list") };
        assert_eq!(list.partitions.iter().map(|it| it.of_other_groups).collect::<Vec<_>>(), [false, is_hidden]);
    }
    controller.stop().await;
}

#[tokio::test]
async fn the_owner_changes_a_job_that_is_only_on_disk_and_others_cannot() {
    let controller = with_accounts("MinJobAge=1\n").await;
    let [root, alice, bob] = [0, ALICE, BOB].map(|uid| client(uid, &controller));
    for name in ["first", "second", "third"] {
        submit(&alice, name).await;
    }
    let sluid = history(0, &controller).await[1].row.as_ref().unwrap().sluid;
    let modify = |uid, field| {
        let (jobs, amendments) = (vec![PastJob { sluid, uid }], vec![JobAmendment { field: Some(field) }]);
        change(Change::ModifyJobs(ModifyJobs { jobs, amendments }))
    };
    let comment = |text: &str| Field::Comment(text.to_owned());
    refused(&root, modify(ALICE, Field::DerivedExit(1))).await;
    call(&alice, modify(ALICE, comment("while it waits"))).await;
    call(&alice, request::Body::CancelJobs(CancelJobs { user: Some(ALICE), ..CancelJobs::default() })).await;
    soon(async { while !jobs(&root).await.is_empty() {} }).await;
    call(&alice, modify(ALICE, comment("old"))).await;
    call(&root, modify(ALICE, Field::DerivedExit(7))).await;
    call(&alice, modify(ALICE, comment("new"))).await;
    assert_eq!(refused(&alice, modify(ALICE, Field::AdminComment("x".to_owned()))).await.0, 2002);
    assert_eq!(refused(&bob, modify(ALICE, comment("of bob"))).await.0, 2002);
    call(&bob, modify(BOB, comment("claimed by bob"))).await;
    let rows = history(0, &controller).await.into_iter().filter_map(|job| job.row);
    let shown: Vec<_> =
        rows.map(|row| format!("{}|{}|{}", row.association, row.derived_exit, row.spec.unwrap().comment)).collect();
    assert_eq!(shown, ["4|0|", "4|7|new", "4|0|"]);
    controller.stop().await;
}

#[tokio::test]
async fn deleted_rows_are_listed_on_request_until_their_name_is_used_again() {
    let controller = with_accounts("").await;
    let root = client(0, &controller);
    let list = async |with_deleted| match call(
        &root,
        request::Body::ListAccounting(ListAccounting { with_deleted, ..ListAccounting::default() }),
    )
    .await
    {
        reply::Body::Accounting(list) => {
            (list.accounts.len(), list.associations.iter().filter(|it| it.deleted).count())
        }
        other => panic!("no list: {other:?}"),
    };
    let physics = AssociationFilter { accounts: vec!["physics".to_owned()], ..AssociationFilter::default() };
    call(&root, change(Change::DeleteAccounts(physics))).await;
    assert_eq!([list(false).await, list(true).await], [(1, 0), (2, 2)]);
    call(&root, request::Body::ChangeAccounting(physics_with_alice())).await;
    assert_eq!(list(true).await, (2, 0));
    controller.stop().await;
}

#[tokio::test]
async fn an_account_outlives_its_association() {
    let controller = one().await;
    let root = client(0, &controller);
    call(&root, request::Body::ChangeAccounting(physics_with_alice())).await;
    let accounts = vec!["physics".to_owned()];
    let filter = AssociationFilter { accounts, keeps_accounts: true, ..AssociationFilter::default() };
    call(&root, change(Change::DeleteAccounts(filter))).await;
    let listed = call(&root, request::Body::ListAccounting(ListAccounting::default())).await;
    let reply::Body::Accounting(list) = listed else { panic!("no list") };
    assert_eq!(list.accounts.iter().map(|row| &row.name).collect::<Vec<_>>(), ["physics", "root"]);
    assert!(list.associations.iter().flat_map(|it| &it.row).all(|row| row.account == "root"));
    controller.stop().await;
}
