//! `scontrol takeover [INDEX]`: the controller that `scontrol ping` calls a backup becomes the leader.

use muster_proto::wire::{TransferLeader, request};

use super::{Control, change};
use crate::connect::block_on;

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let index = match words {
        [] => 1,
        // As in Slurm, a word that is no number counts as 0, which is no backup.
        [word] => word.parse::<usize>().unwrap_or(0),
        _ => return control.fail("too many arguments for keyword:takeover"),
    };
    let (controllers, reach) = match control.site().and_then(|site| Ok((site.controllers(), control.reach()?))) {
        Ok(both) => both,
        Err(code) => return code,
    };
    let Some((name, _)) = controllers.into_iter().nth(index).filter(|_| index > 0) else {
        return control.fail(&format!("takeover: invalid backup controller index ({index})"));
    };
    match block_on(change(&reach, request::Body::TransferLeader(TransferLeader { to: name }))) {
        Ok(_) => 0,
        Err(refusal) => control.fail(&format!("slurm_takeover error: {}", refusal.text)),
    }
}
