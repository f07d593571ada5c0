//! `muster replica add|remove|replace|transfer`: changes the controllers of the cluster, and the leader.
//!
//! The request for a longer change is repeated until it is complete. Each answer contains what it waits for.

use std::time::Duration;

use muster_proto::wire::change_replica::Change;
use muster_proto::wire::{ChangeReplica, TransferLeader, reply, request};

use super::command_line::{Arguments, JSON, Subcommand};
use super::{REPORTER, UNEXPECTED_ANSWER, print, replicas, told, with_site};
use crate::connect::{Reach, Refusal, block_on};

/// Between two looks at a change that is under way.
const PAUSE: Duration = Duration::from_millis(250);

pub(super) const STATUS: &[Subcommand] = &[Subcommand::new("status", list)
    .about("", "show the controllers, the leader, and the state of high availability (HA)")
    .exit_codes("1 if no leader answers, or if its state is not the one that the nodes follow")
    .options(&[JSON])];

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("replica list", list).about("", "show the controllers, as muster status does").options(&[JSON]),
    Subcommand::new("replica add", |it| with_site(|_, reach| block_on(add(reach, it.operand()))))
        .about("NAME", "wait until a new controller of slurm.conf has joined and votes"),
    Subcommand::new("replica remove", |it| {
        with_site(|_, reach| u8::from(block_on(change(reach, it.operand(), Change::Remove)).is_none()))
    })
    .about("NAME", "remove a controller, if a majority of the others responds"),
    Subcommand::new("replica replace", |it| with_site(|_, reach| block_on(replace(reach, it.operand()))))
        .about("NAME", "replace a dead controller with a new, empty one of the same name"),
    Subcommand::new("replica transfer", |it| transfer(it.operand()))
        .about("[NAME]", "make another controller the leader, for example before maintenance"),
];

fn list(arguments: &Arguments<'_>) -> u8 {
    with_site(|site, reach| replicas::run(site, reach, arguments.json()))
}

/// Waits until the controller votes. Prints what it waits for when that changes.
async fn add(reach: &Reach, name: &str) -> u8 {
    let mut said = String::new();
    loop {
        match ask(reach, name, Change::Add).await {
            None => return 1,
            Some((true, _)) => return 0,
            Some((false, what)) if what != said => {
                REPORTER.info(&what);
                said = what;
            }
            Some(_) => {}
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// The dead one goes first: it counts no more while the new one learns.
async fn replace(reach: &Reach, name: &str) -> u8 {
    match change(reach, name, Change::Replace).await {
        None => 1,
        Some(()) => add(reach, name).await,
    }
}

async fn change(reach: &Reach, name: &str, change: Change) -> Option<()> {
    ask(reach, name, change).await.map(drop)
}

/// Whether it is so, and what was answered; what is so goes to standard output.
async fn ask(reach: &Reach, name: &str, change: Change) -> Option<(bool, String)> {
    let body = request::Body::ChangeReplica(ChangeReplica { name: name.to_owned(), change: change.into() });
    match reach.client.call(body).await {
        Ok(reply::Body::Done(done)) => {
            if done.count > 0 {
                print(&format!("{}\n", done.message));
            }
            Some((done.count > 0, done.message))
        }
        Ok(_) => {
            REPORTER.error(UNEXPECTED_ANSWER);
            None
        }
        Err(error) => {
            let refusal = Refusal::of(&error, "whether the controllers were changed");
            let _code = refusal.report(REPORTER, &refusal.text);
            None
        }
    }
}

fn transfer(to: &str) -> u8 {
    with_site(|_, reach| {
        match block_on(reach.client.call(request::Body::TransferLeader(TransferLeader { to: to.to_owned() }))) {
            Ok(reply::Body::Done(done)) => print(&format!("{}\n", done.message)),
            Ok(_) => told(UNEXPECTED_ANSWER),
            Err(error) => {
                let refusal = Refusal::of(&error, "whether leadership was handed over");
                refusal.report(REPORTER, &refusal.text)
            }
        }
    })
}
