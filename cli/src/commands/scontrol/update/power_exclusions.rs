//! `scontrol update SuspendExcNodes=`, `SuspendExcParts=` and `SuspendExcStates=`, also with `+=` and `-=`.

use muster_dialect::conf::POWER_EXCLUSIONS;
use muster_proto::durable::UpdatePowerExclusions;
use muster_proto::durable::update_power_exclusions::Change;
use muster_proto::wire::request;

use super::super::{Control, change};
use super::{Pair, unsupported};
use crate::connect::block_on;

/// As slurm.conf spells it.
pub(super) fn key_of(pair: &Pair) -> Option<&'static str> {
    POWER_EXCLUSIONS.into_iter().find(|key| key.eq_ignore_ascii_case(&pair.key))
}

pub(super) fn run(control: &Control, pairs: &[Pair]) -> u8 {
    if let Some(other) = pairs.iter().find(|pair| key_of(pair).is_none()) {
        return unsupported(control, other);
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    for (key, pair) in pairs.iter().filter_map(|pair| Some((key_of(pair)?, pair))) {
        let kind = pair.sign().map_or(Change::Set, |sign| if sign == '+' { Change::Add } else { Change::Remove });
        let update = UpdatePowerExclusions { key: key.to_owned(), change: kind.into(), value: pair.value.clone() };
        if let Err(refusal) = block_on(change(&reach, request::Body::UpdatePowerExclusions(update))) {
            refusal.before.iter().for_each(|line| control.reporter.error(line));
            return control.fail(&format!("slurm_update error: {}", refusal.text));
        }
    }
    0
}
