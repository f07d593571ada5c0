//! `scontrol power up|down [asap|force] ALL|LIST [Action=NAME] [Reason=TEXT]`: a short form of `scontrol update State=POWER_…`.

use muster_dialect::job_conditions::is_blank;
use muster_proto::durable::UpdateNode;
use muster_proto::wire::request::Body;

use super::{Control, change};
use crate::connect::block_on;

const USAGE: &str = "usage: scontrol power up|down [asap|force] ALL|NODES [Action=NAME] [Reason=TEXT]";

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let (pairs, plain): (Vec<&String>, Vec<&String>) = words.iter().partition(|word| word.contains('='));
    let mut update = UpdateNode::default();
    for (key, value) in pairs.iter().filter_map(|pair| pair.split_once('=')) {
        match key.to_ascii_lowercase().as_str() {
            "reason" => update.reason = Some(super::unquoted(value).to_owned()),
            "action" if !value.is_empty() => value.clone_into(&mut update.power_action),
            _ => return control.fail(USAGE),
        }
    }
    let Some((nodes, how)) = plain.split_last() else { return control.fail(USAGE) };
    let how: Vec<String> = how.iter().map(|word| word.to_ascii_uppercase()).collect();
    let state = how.join("_");
    if is_blank(nodes) || !["UP", "DOWN", "DOWN_ASAP", "DOWN_FORCE"].contains(&state.as_str()) {
        return control.fail(USAGE);
    }
    if control.site().is_ok_and(|site| !site.config.power.is_on()) {
        return control.fail("scontrol_power_nodes error:Invalid power action");
    }
    update.names.clone_from(nodes);
    update.state = format!("POWER_{state}");
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let Err(refusal) = block_on(change(&reach, Body::UpdateNode(update))) else { return 0 };
    refusal.before.iter().for_each(|line| control.reporter.error(line));
    control.fail(&format!("scontrol_power_nodes error:{}", refusal.text))
}
