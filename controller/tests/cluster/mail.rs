//! Mails of several users.

use std::future;
use std::sync::Arc;

use futures::future::join_all;
use muster_channel::{BoxFuture, Client};
use muster_controller::{Mail, MailProg, Mailer, Settings};
use muster_dialect::mail::END;
use muster_proto::durable::CancelJobs;
use muster_proto::wire::request;
use muster_raft_store::MemoryDisk;
use tokio::sync::watch;

use crate::http::get;
use crate::stage::{ALICE, BOB, batch, call, client, files, found, settings, soon, start_with};

/// The leader sends this many mails at a time.
const TOGETHER: usize = 64;

/// Records the receivers of mails. Sends nothing until the test opens it.
#[derive(Default)]
struct PostOffice {
    open: watch::Sender<bool>,
    receivers: watch::Sender<Vec<String>>,
}

impl Mailer for PostOffice {
    fn send(&self, _: &str, mail: &Mail) -> BoxFuture<'_, Result<(), String>> {
        let to = mail.to.clone();
        Box::pin(async move {
            self.open.subscribe().wait_for(|open| *open).await.expect("the sender lives");
            self.receivers.send_modify(|receivers| receivers.push(to));
            Ok(())
        })
    }
}

/// Sends so many mails. The next one does not return.
struct Stalling(usize, watch::Sender<Vec<u64>>);

impl Mailer for Stalling {
    fn send(&self, _: &str, mail: &Mail) -> BoxFuture<'_, Result<(), String>> {
        self.1.send_modify(|ids| ids.push(mail.id));
        if self.1.borrow().len() > self.0 { Box::pin(future::pending()) } else { Box::pin(future::ready(Ok(()))) }
    }
}

/// Submits jobs and cancels them. Each end causes a mail.
async fn cause_mails(user: &Client, uid: u32, count: usize) {
    let request::Body::Submit(mut asked) = batch("mails") else { unreachable!() };
    asked.spec.get_or_insert_default().notify.mail_types = END;
    join_all((0..count).map(|_| call(user, request::Body::Submit(asked.clone())))).await;
    call(user, request::Body::CancelJobs(CancelJobs { user: Some(uid), ..CancelJobs::default() })).await;
}

#[tokio::test]
async fn a_user_with_many_mails_does_not_delay_the_mail_of_another() {
    let office = Arc::new(PostOffice::default());
    let disk = MemoryDisk::new(1);
    let controller = start_with(Settings { mailer: office.clone(), ..settings("a", &disk, Vec::new()) }).await;
    found(&controller).await;
    cause_mails(&client(ALICE, &controller), ALICE, 3 * TOGETHER).await;
    cause_mails(&client(BOB, &controller), BOB, 1).await;
    office.open.send_replace(true);
    let mut receivers = office.receivers.subscribe();
    let all = soon(receivers.wait_for(|receivers| receivers.len() > 3 * TOGETHER)).await.unwrap().clone();
    let before = all.iter().position(|to| to == "bob").expect("each mail is sent");
    assert!(before < 2 * TOGETHER, "{before} mails of alice were sent first");
    controller.stop().await;
}

#[tokio::test]
async fn the_next_leader_repeats_only_the_mail_that_was_being_sent() {
    let (disk, ids) = (MemoryDisk::new(1), watch::Sender::new(Vec::new()));
    let sending = |most| Settings { mailer: Arc::new(Stalling(most, ids.clone())), ..settings("a", &disk, Vec::new()) };
    let first = start_with(sending(5)).await;
    found(&first).await;
    cause_mails(&client(ALICE, &first), ALICE, 8).await;
    soon(ids.subscribe().wait_for(|ids| ids.len() == 6)).await.unwrap();
    first.stop().await;
    let next = start_with(sending(usize::MAX)).await;
    let sent = soon(ids.subscribe().wait_for(|ids| ids.len() >= 9)).await.unwrap().clone();
    assert_eq!(sent.iter().map(|id| id - sent[0]).collect::<Vec<_>>(), [0, 1, 2, 3, 4, 5, 5, 6, 7]);
    next.stop().await;
}

#[tokio::test]
async fn a_mail_whose_program_cannot_start_is_counted_and_named() {
    let mut files = files();
    files.files[0].text.push_str("MailProg=/nonexistent/mail\n");
    let settings = Settings { files, mailer: Arc::new(MailProg), ..settings("a", &MemoryDisk::new(1), Vec::new()) };
    let controller = start_with(settings).await;
    found(&controller).await;
    cause_mails(&client(ALICE, &controller), ALICE, 2).await;
    let is_shown = |page: &str| {
        page.contains("\nmuster_mails_failed_total 2\n")
            && page.contains("muster_trouble_seconds{subject=\"MailProg\"}")
    };
    soon(async { while !is_shown(&get(&controller, "/metrics").await.1) {} }).await;
    controller.stop().await;
}
