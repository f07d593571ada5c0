//! `muster erase-user`: deletes what the history has about one user.

use muster_proto::wire::{ErasedUser, PurgeHistory};

use super::command_line::{Arguments, Subcommand, flag, valued};
use super::{REPORTER, print, told, with_site};
use crate::connect::{Refusal, user_id};
use crate::request::purge::purge;

pub(super) const SUBCOMMANDS: &[Subcommand] =
    &[Subcommand::new("erase-user", run).about("NAME", "delete a user's jobs and usage from the history").options(&[
        valued("uid", "UID", "the user's uid, if this host no longer knows the name"),
        flag("yes", "confirm the deletion, which cannot be undone"),
    ])];

fn run(arguments: &Arguments<'_>) -> u8 {
    let (name, is_sure) = (arguments.operand(), arguments.has("yes"));
    let uid = match arguments.value("uid").map(str::parse::<u32>) {
        Some(Ok(uid)) => Some(uid),
        Some(Err(_)) => return told("--uid takes a number"),
        None if name.parse::<u32>().is_ok() => return told("give the name of the user, and the number with --uid"),
        None => user_id(name).ok(),
    };
    let Some(uid) = uid else { return told(&format!("this host knows no user {name}: give --uid")) };
    if name.parse::<u32>().is_err() && user_id(name).is_ok_and(|known| known != uid) {
        return told(&format!(
            "{name} does not have the uid {uid}, so this would erase records of two users: leave out --uid"
        ));
    }
    if !is_sure {
        return told(&format!("this deletes the jobs and the usage of {name} (uid {uid}) for good: add --yes"));
    }
    let user = Some(ErasedUser { uid, name: name.to_owned() });
    with_site(|_, reach| {
        let done = purge(reach, PurgeHistory { user, ..PurgeHistory::default() });
        let Some(why) = done.failure else { return print(&format!("{} records of {name} are erased\n", done.records)) };
        let refusal = Refusal::of(&why, "how much was erased");
        refusal.report(REPORTER, &format!("{name}: {}", refusal.text))
    })
}
