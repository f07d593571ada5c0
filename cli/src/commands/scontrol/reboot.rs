//! `scontrol reboot [ASAP] [nextstate=RESUME|DOWN] [reason=TEXT] ALL|LIST`, and `scontrol cancel_reboot LIST`.

use muster_dialect::errno;
use muster_dialect::job_conditions::is_blank;
use muster_proto::durable::{RebootNodes, reboot::Next};
use muster_proto::wire::request::Body;

use super::{Control, change, update};
use crate::connect::block_on;

const NO_NODES: &str = "Missing node list. Specify ALL|<NodeList>";

pub(super) fn request(control: &Control, words: &[String]) -> u8 {
    let reboot = match read(words) {
        Ok(reboot) => reboot,
        Err(why) => return control.fail(&why),
    };
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let Err(refusal) = block_on(change(&reach, Body::RebootNodes(reboot))) else { return 0 };
    refusal.before.iter().for_each(|line| control.reporter.error(line));
    let why = if refusal.error == errno::ESLURM_USER_ID_MISSING { "Permission denied" } else { &refusal.text };
    control.fail(&format!("scontrol_reboot_nodes error: {why}"))
}

pub(super) fn cancel(control: &Control, words: &[String]) -> u8 {
    match words {
        [] => control.fail("missing argument for keyword:cancel_reboot"),
        [names] => update::run(control, &[format!("NodeName={names}"), "State=CANCEL_REBOOT".to_owned()]),
        _ => control.fail("too many arguments for keyword:cancel_reboot"),
    }
}

fn read(words: &[String]) -> Result<RebootNodes, String> {
    let mut reboot = RebootNodes::default();
    for word in words {
        let (key, value) = word.split_once('=').map_or((word.as_str(), None), |(key, value)| (key, Some(value)));
        match (key.to_ascii_lowercase().as_str(), value) {
            ("asap", None) => reboot.asap = true,
            ("force", None) => return Err("reboot FORCE: not supported by this version".to_owned()),
            ("action", Some(_)) => return Err("reboot Action: not supported by this version".to_owned()),
            ("reason", Some(reason)) => super::unquoted(reason).clone_into(&mut reboot.reason),
            ("nextstate", Some(state)) => {
                let next = Next::from_str_name(&state.to_ascii_uppercase()).filter(|next| *next != Next::Unchanged);
                reboot.set_next(next.ok_or_else(|| format!("Invalid state: {state}\nValid states: DOWN, RESUME"))?);
            }
            (_, None) if is_blank(word) => return Err(NO_NODES.to_owned()),
            (_, None) if reboot.names.is_empty() => reboot.names.clone_from(word),
            _ => return Err("too many arguments for keyword:reboot".to_owned()),
        }
    }
    if reboot.names.is_empty() { Err(NO_NODES.to_owned()) } else { Ok(reboot) }
}
