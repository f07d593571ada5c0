//! `scontrol update NodeName=LIST State=… Reason=…`.

use muster_dialect::binding::DefaultBind;
use muster_dialect::job_conditions::is_blank;
use muster_dialect::state::NodeUpdate;
use muster_dialect::{abbreviation, errno};
use muster_proto::durable::UpdateNode;
use muster_proto::wire::request;

use super::super::{Control, change, unquoted};
use super::{Pair, check_selector, unsupported};
use crate::connect::block_on;

const NAME_KEYS: [&str; 4] = ["nodename", "node", "nodes", "nodelist"];
/// The keys and states that may be shortened.
const KEYS: [&str; 13] = [
    "r[eason]",
    "res[umeafter]",
    "w[eight]",
    "f[eatures]",
    "ava[ilablefeatures]",
    "act[ivefeatures]",
    "c[omment]",
    "e[xtra]",
    "instancei[d]",
    "instancet[ype]",
    "g[res]",
    "s[tate]",
    "t[opology]",
];
const STATES: [&str; 9] =
    ["RES[UME]", "DRA[IN]", "DOW[N]", "IDL[E]", "UND[RAIN]", "FAI[L]", "CAN[CEL_REBOOT]", "POWER_D[OWN]", "POWER_U[P]"];

pub(super) fn run(control: &Control, pairs: &[Pair]) -> u8 {
    if let Err(code) = check_selector(control, pairs, &NAME_KEYS) {
        return code;
    }
    let mut update = UpdateNode::default();
    let mut state_word = "";
    for pair in pairs {
        let value = || Some(pair.value.clone());
        match abbreviation::complete(KEYS, &pair.key).as_deref().unwrap_or(&pair.key) {
            _ if pair.sign().is_some() => return unsupported(control, pair),
            key if NAME_KEYS.contains(&key) => update.names.clone_from(&pair.value),
            "state" => {
                update.state = abbreviation::complete(STATES, &pair.value).unwrap_or_else(|| pair.value.clone());
                state_word = &pair.word;
            }
            "reason" => update.reason = Some(unquoted(&pair.value).to_owned()),
            "resumeafter" => match pair.value.parse().ok().or((pair.value == "-1").then_some(u32::MAX)) {
                Some(after_s) => update.resume_after_s = Some(after_s),
                None => return control.fail(&format!("scontrol: error: Invalid value {} for ResumeAfter", pair.word)),
            },
            "weight" => match pair.value.parse() {
                Ok(weight) => update.weight = Some(weight),
                Err(_) => return invalid(control, pair),
            },
            "features" | "availablefeatures" => update.features = value(),
            "activefeatures" => update.active_features = value(),
            "cpubind" if pair.value.is_empty() => {}
            "cpubind" => match cpu_bind(control, pair) {
                Ok(bind) => update.cpu_bind = Some(bind.0),
                Err(code) => return code,
            },
            "gres" => update.gres = value(),
            "topology" => update.topology = value(),
            "comment" => update.comment = value(),
            "extra" => update.extra = value(),
            "instanceid" => update.instance_id = value(),
            "instancetype" => update.instance_type = value(),
            "nodeaddr" => update.address = value(),
            "nodehostname" => update.host_name = value(),
            _ => return unsupported(control, pair),
        }
    }
    if is_blank(&update.names) {
        return control.fail(&format!("slurm_update error: {}", errno::ESLURM_INVALID_NODE_NAME));
    }
    if pairs.iter().all(|pair| NAME_KEYS.contains(&pair.key.as_str())) {
        return control.fail("No changes specified");
    }
    if !state_word.is_empty() {
        match NodeUpdate::parse(&update.state) {
            None => {
                let valid = format!(
                    "Valid states are: {}\nNot all states are valid given a node's prior state",
                    NodeUpdate::VALID
                );
                return control.fail(&format!("Invalid input: {state_word}\nRequest aborted\n{valid}"));
            }
            Some(state) if state.needs_reason() && update.reason.as_deref().unwrap_or_default().is_empty() => {
                return control.fail("You must specify a reason when DOWNING or DRAINING a node. Request denied");
            }
            Some(_) => {}
        }
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    match block_on(change(&reach, request::Body::UpdateNode(update))) {
        Ok(_) => 0,
        Err(refusal) => {
            refusal.before.iter().for_each(|line| control.reporter.error(line));
            control.fail(&format!("slurm_update error: {}", refusal.text))
        }
    }
}

/// Reads `CpuBind` of a node or a partition. The error is the exit code.
pub(super) fn cpu_bind(control: &Control, pair: &Pair) -> Result<DefaultBind, u8> {
    DefaultBind::parse(&pair.value)
        .ok_or_else(|| control.fail(&format!("scontrol: error: Invalid input {}", pair.word)))
}

fn invalid(control: &Control, pair: &Pair) -> u8 {
    control.fail(&format!("Invalid input: {}\nRequest aborted", pair.word))
}
