//! `muster erase-user`: deletes what the history has about one user.

use muster_proto::wire::{ErasedUser, PurgeHistory};

use super::{REPORTER, print, told, with_site};
use crate::connect::{Refusal, user_id};
use crate::request::purge::purge;

pub(super) fn run(words: &[&str]) -> u8 {
    let is_sure = words.contains(&"--yes");
    let words: Vec<&str> = words.iter().copied().filter(|word| *word != "--yes").collect();
    let (name, uid) = match words[..] {
        [name] if name.parse::<u32>().is_ok() => return told("give the name of the user, and the number with --uid"),
        [name] if !name.starts_with('-') => (name, user_id(name).ok()),
        [name, "--uid", uid] | ["--uid", uid, name] if uid.parse::<u32>().is_ok() => (name, uid.parse().ok()),
        _ => return told("usage: muster erase-user NAME [--uid UID] --yes"),
    };
    let Some(uid) = uid else { return told(&format!("this host knows no user {name}: give --uid")) };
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
