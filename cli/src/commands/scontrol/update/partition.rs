//! `scontrol update|create|delete PartitionName=NAME`.

use muster_dialect::abbreviation;
use muster_dialect::state::PartitionState;
use muster_fields::request::partition::Exclusive;
use muster_proto::durable::UpdatePartition;
use muster_proto::wire::request;

use super::super::{Control, change};
use super::{Pair, check_selector, unsupported};
use crate::connect::{Refusal, block_on};

const NAME_KEYS: [&str; 3] = ["partitionname", "partition", "part"];
/// Keys of partition lines that can be changed, as slurm.conf spells them.
const KEYS: [&str; 39] = [
    "AllocN[odes]",
    "AllowA[ccounts]",
    "AllowG[roups]",
    "AllowQ[os]",
    "Alt[ernate]",
    "CpuBind",
    "Default",
    "DefaultT[ime]",
    "DefMemPerC[PU]",
    "DefMemPerN[ode]",
    "DenyA[ccounts]",
    "DenyQ[os]",
    "D[isableRootJobs]",
    "E[xclusive]",
    "ExclusiveT[opo]",
    "ExclusiveU[ser]",
    "Grace[Time]",
    "H[idden]",
    "L[LN]",
    "MaxC[PUsPerNode]",
    "MaxCPUsPerS[ocket]",
    "MaxMemPerC[PU]",
    "MaxMemPerN[ode]",
    "MaxN[odes]",
    "MaxT[ime]",
    "Mi[nNodes]",
    "Nodes",
    "OverS[ubscribe]",
    "OverT[imeLimit]",
    "Pre[emptMode]",
    "Pri[ority]",
    "PriorityJ[obFactor]",
    "PriorityT[ier]",
    "QOS",
    "Req[Resv]",
    "Roo[tOnly]",
    "St[ate]",
    "To[pology]",
    "T[RESBillingWeights]",
];
const STATES: [&str; 4] = ["U[P]", "D[OWN]", "DR[AIN]", "I[NACTIVE]"];

pub(super) fn update(control: &Control, pairs: &[Pair]) -> u8 {
    send(control, pairs, false)
}

pub(super) fn create(control: &Control, pairs: &[Pair]) -> u8 {
    send(control, pairs, true)
}

pub(super) fn delete(control: &Control, pair: &Pair) -> u8 {
    let update = UpdatePartition { name: pair.value.clone(), delete: true, ..UpdatePartition::default() };
    let failed = |refusal: Refusal| control.fail(&format!("delete_partition {}: {}", pair.word, refusal.text));
    ask(control, update).map_or_else(|code| code, |done| done.map_or_else(failed, |()| 0))
}

fn send(control: &Control, pairs: &[Pair], create: bool) -> u8 {
    if let Err(code) = check_selector(control, pairs, &NAME_KEYS) {
        return code;
    }
    let mut update = UpdatePartition { create, ..UpdatePartition::default() };
    let mut exclusive = None;
    for pair in pairs {
        if NAME_KEYS.contains(&pair.key.as_str()) {
            update.name.clone_from(&pair.value);
            continue;
        }
        let Some(key) = abbreviation::complete(KEYS, &pair.key) else { return unsupported(control, pair) };
        let value = pair.value.clone();
        match (key.as_str(), pair.sign()) {
            ("Nodes", Some(sign)) => _ = update.keys.insert(format!("Nodes{sign}"), value),
            ("Nodes", None) if !create && let Some(lists) = super::signed_list::split(&value) => {
                let keys = ["Nodes+", "Nodes-"].map(str::to_owned);
                update.keys.extend(keys.into_iter().zip(lists).filter(|(_, list)| !list.is_empty()));
            }
            (_, Some(_)) => return unsupported(control, pair),
            ("Priority", _) => {
                update.keys.extend(["PriorityJobFactor", "PriorityTier"].map(|key| (key.to_owned(), value.clone())))
            }
            ("State", _) => {
                let state = abbreviation::complete(STATES, &value).unwrap_or(value);
                if PartitionState::parse(&state).is_none() {
                    control.reporter.error(&format!("Invalid input: {}", pair.word));
                    control.reporter.error("Acceptable State values are UP, DOWN, DRAIN and INACTIVE");
                    return control
                        .fail(&format!("slurm_{} error: No error", if create { "create" } else { "update" }));
                }
                update.keys.insert(key, state);
            }
            ("ExclusiveTopo", _) => {
                let Some(answer) = abbreviation::complete(["Y[ES]", "N[O]"], &value) else {
                    return unsupported(control, pair);
                };
                update.keys.insert("Exclusive".to_owned(), answer.replace("YES", "TOPO"));
            }
            ("CpuBind", _) if value.is_empty() => {}
            ("CpuBind", _) => match super::node::cpu_bind(control, pair) {
                Ok(_) => _ = update.keys.insert(key, value),
                Err(code) => return code,
            },
            ("Exclusive", _) => exclusive = Some(pair),
            _ => _ = update.keys.insert(key, value),
        }
    }
    if let Some(code) = exclusive.and_then(|pair| set_exclusive(control, &mut update, pair).err()) {
        return code;
    }
    if update.keys.is_empty() && !create {
        return control.fail("scontrol: error: No changes specified");
    }
    let what = if create { "Error creating the partition" } else { "slurm_update error" };
    let failed = |refusal: Refusal| control.fail(&format!("{what}: {}", refusal.text));
    ask(control, update).map_or_else(|code| code, |done| done.map_or_else(failed, |()| 0))
}

/// The error is the exit code.
fn set_exclusive(control: &Control, update: &mut UpdatePartition, pair: &Pair) -> Result<(), u8> {
    let exclusive = Exclusive::parse(&pair.value).ok_or_else(|| unsupported(control, pair))?;
    let all = block_on(control.reach()?.client.partitions()).map_err(|refusal| control.fail(&refusal.text))?;
    exclusive.set(update, &all);
    Ok(())
}

/// The outer error is the exit code of a cluster that cannot be spoken to.
fn ask(control: &Control, update: UpdatePartition) -> Result<Result<(), Refusal>, u8> {
    let reach = control.reach()?;
    Ok(block_on(change(&reach, request::Body::UpdatePartition(update))).map(drop))
}
