//! The partition keys that `scontrol update partition` can change, and how their values are read.

use std::collections::BTreeMap;

use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::OverSubscribe;
use muster_dialect::errno::{self, SlurmError};
use muster_dialect::hostlist;
use muster_dialect::state::PartitionState;
use muster_dialect::time::parse_seconds;
use muster_dialect::tres::TresWeights;

use crate::config::{NodeNames, Partition, PreemptWords};

impl Partition {
    /// Applies `keys` (in any case) to the partition. `Err`: Slurm's error for the first one that is not valid.
    pub(crate) fn lay_over(
        &mut self,
        keys: &BTreeMap<String, String>,
        nodes: NodeNames,
    ) -> Result<(), (SlurmError, String)> {
        for (key, text) in keys {
            let lower = key.to_ascii_lowercase();
            self.change(&lower, text, nodes).map_err(|error| (error, format!("{key}={text}")))?;
            self.overrides.insert(lower, text.clone());
        }
        Ok(())
    }

    fn change(&mut self, key: &str, text: &str, nodes: NodeNames) -> Result<(), SlurmError> {
        match key {
            "state" => self.state = PartitionState::parse(text).ok_or(errno::ESLURM_INVALID_NODE_STATE)?,
            "nodes" => self.nodes = nodes.indexes_of(text)?,
            "nodes+" => self.nodes.extend(nodes.indexes_of(text)?),
            "nodes-" => self.nodes = &self.nodes - &nodes.indexes_of(text)?,
            "allocnodes" => self.alloc_nodes = hosts(text)?,
            "alternate" => self.alternate = if text.eq_ignore_ascii_case("NONE") { "" } else { text }.to_owned(),
            "cpubind" => self.cpu_bind = DefaultBind::parse(text).ok_or(errno::ESLURM_NOT_SUPPORTED)?,
            "default" => self.default = yes(text),
            "maxtime" => self.max_time_s = time(text)?,
            "defaulttime" => self.default_time_s = time(text)?,
            "minnodes" => self.min_nodes = number(text)?.unwrap_or(0),
            "maxnodes" => self.max_nodes = number(text)?,
            "maxcpuspernode" => self.max_cpus_per_node = number(text)?,
            "maxcpuspersocket" => self.max_cpus_per_socket = number(text)?,
            "rootonly" => self.root_only = yes(text),
            "disablerootjobs" => self.disable_root_jobs = yes(text),
            "exclusiveuser" => self.exclusive_user = yes(text),
            "exclusive" => self.exclusive_topo = text.eq_ignore_ascii_case("TOPO"),
            "topology" => text.clone_into(&mut self.topology),
            "hidden" => self.hidden = yes(text),
            "powerdownonidle" => self.power_down_on_idle = yes(text),
            "lln" => self.least_loaded = yes(text),
            "reqresv" => self.requires_reservation = yes(text),
            "allowgroups" => self.allow_groups = names(text),
            "allowaccounts" => self.allow_accounts = names(text),
            "denyaccounts" => self.deny_accounts = names(text).unwrap_or_default(),
            "allowqos" => self.allow_qos = names(text),
            "preemptmode" => self.preempt_mode = PreemptWords::parse(text).ok_or(errno::ESLURM_NOT_SUPPORTED)?,
            "gracetime" => self.grace_s = number(text)?.unwrap_or(0),
            "qos" => self.qos = text.to_lowercase(),
            "denyqos" => self.deny_qos = names(text).unwrap_or_default(),
            "prioritytier" => self.priority_tier = number(text)?.unwrap_or(1),
            "priorityjobfactor" => self.priority_job_factor = number(text)?.unwrap_or(1),
            "oversubscribe" | "shared" => {
                self.oversubscribe = OverSubscribe::parse(text).ok_or(errno::ESLURM_NOT_SUPPORTED)?;
            }
            "overtimelimit" => {
                self.over_time_limit_ms = Some(number(text)?.map(|minutes| u64::from(minutes) * 60_000));
            }
            "defmempernode" => self.def_mem_per_node_mib = number(text)?.map_or(0, u64::from),
            "defmempercpu" => self.def_mem_per_cpu_mib = number(text)?.map_or(0, u64::from),
            "maxmempernode" => self.max_mem_per_node_mib = number(text)?.map_or(0, u64::from),
            "maxmempercpu" => self.max_mem_per_cpu_mib = number(text)?.map_or(0, u64::from),
            "tresbillingweights" if text.is_empty() => self.billing_weights = None,
            "tresbillingweights" => {
                self.billing_weights =
                    Some(TresWeights::parse(text).ok_or(errno::ESLURM_INVALID_TRES_BILLING_WEIGHTS)?);
            }
            _ => return Err(errno::ESLURM_NOT_SUPPORTED),
        }
        Ok(())
    }
}

fn yes(text: &str) -> bool {
    text.eq_ignore_ascii_case("yes")
}

fn hosts(text: &str) -> Result<Option<String>, SlurmError> {
    hostlist::parse(text).map_err(|_| errno::ESLURM_INVALID_NODE_NAME)?;
    Ok(names(text).map(|_| text.to_owned()))
}

fn time(text: &str) -> Result<Option<u32>, SlurmError> {
    if text.eq_ignore_ascii_case("NONE") {
        return Ok(None);
    }
    let seconds = parse_seconds(text).map_err(|_| errno::ESLURM_INVALID_TIME_LIMIT)?;
    Ok(seconds.map(|seconds| u32::try_from(seconds).unwrap_or(u32::MAX - 1)))
}

fn number(text: &str) -> Result<Option<u32>, SlurmError> {
    match text.to_ascii_uppercase().as_str() {
        "UNLIMITED" | "INFINITE" => Ok(None),
        digits => digits.parse().map(Some).map_err(|_| errno::ESLURM_INVALID_NODE_COUNT),
    }
}

fn names(text: &str) -> Option<Vec<String>> {
    if text.is_empty() || text.eq_ignore_ascii_case("ALL") {
        return None;
    }
    Some(text.split(',').map(str::to_owned).collect())
}
