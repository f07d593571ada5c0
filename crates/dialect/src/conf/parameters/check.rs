//! Finds wrong values of words.

use std::collections::BTreeMap;

use super::{
    ALL, DEFAULT_IS_USED, DISABLE_GPU_ACCT, IDLE_GPU_END, IDLE_GPU_WARN, NON_LEADERS, REPLICA_PORT, REST_PORT, Word,
    find,
};
use crate::conf::Config;
use crate::conf::diagnostics::{Findings, Outcome, Place, Severity};
use crate::conf::globals::Globals;

pub(in crate::conf) fn check_values(globals: &Globals, findings: &mut Findings) {
    for list in ALL.chunk_by(|a, b| a.key == b.key) {
        let key = list[0].key;
        for (name, value) in globals.words(key) {
            let Some(word) = find(key, &name).filter(|word| !word.takes.accepts(&value)) else { continue };
            let Some(result) = word.if_wrong else { continue };
            let at = globals.fields.place(key);
            let fault = format!("{key} {}={value} is not {}", word.name, word.takes);
            let outcome = Outcome::WrongValue { word: word.name, is_ignored: result == DEFAULT_IS_USED };
            if word.is_own() {
                findings.refuse(outcome, at, fault, result);
            } else {
                findings.add(Severity::Warning, outcome, at, format!("{fault}: {result}"));
            }
        }
    }
    check_idle_gpus(globals, findings);
}

/// The rule for idle GPUs acts only on samples, and ends a job only after its warning.
fn check_idle_gpus(globals: &Globals, findings: &mut Findings) {
    let has = |word: &Word| globals.words(word.key).keys().any(|name| name.eq_ignore_ascii_case(word.name));
    let has_samples = globals.text("JobAcctGatherType") != "jobacct_gather/none" && !has(&DISABLE_GPU_ACCT);
    let at = globals.fields.place(IDLE_GPU_WARN.key);
    if has(&IDLE_GPU_END) && !has(&IDLE_GPU_WARN) {
        findings.ignored(at, format!("{} has no effect without {}", IDLE_GPU_END.name, IDLE_GPU_WARN.name));
    } else if has(&IDLE_GPU_WARN) && !has_samples {
        let needs = "it needs a JobAcctGatherType, and no DisableGPUAcct";
        findings.ignored(at, format!("{} has no effect: {needs}", IDLE_GPU_WARN.name));
    }
}

/// The other words of `SwitchParameters` belong to Slingshot, and some of them have names of any form.
pub(in crate::conf) fn report_switch_words(globals: &Globals, findings: &mut Findings) {
    const KEY: &str = "SwitchParameters";
    let is_other = |word: &String| !crate::conf::keys::has_word(&[super::IMEX_CHANNELS.name], word);
    let others: Vec<String> = globals.list(KEY).into_iter().filter(is_other).collect();
    if !others.is_empty() {
        findings.not_acted_on(globals.fields.place(KEY), KEY, others);
    }
}

/// Two daemons or services of one host cannot listen on the same port.
pub(in crate::conf) fn check_ports(config: &Config, at: Place, findings: &mut Findings) {
    let is_of_controller = |addr: &str| config.slurmctld_hosts.iter().any(|host| host.addr == addr);
    for word in [REPLICA_PORT, REST_PORT] {
        let Some(port) = config.word_number::<u16>(&word) else { continue };
        let (owner, result) = if port == config.slurmctld_ports.0 {
            let result = if word == REPLICA_PORT { DEFAULT_IS_USED } else { "the REST API has no port" };
            ("SlurmctldPort".to_owned(), result)
        } else if word == REST_PORT && port == config.replica_port() {
            ("the port between controllers".to_owned(), "the REST API has no port")
        } else if let Some(node) = config.nodes.iter().find(|node| node.port == port && is_of_controller(&node.addr)) {
            (format!("the port of node {}", node.name), "only one of them can listen")
        } else {
            continue;
        };
        let outcome = if result == DEFAULT_IS_USED { Outcome::Ignored } else { Outcome::Kept };
        findings.refuse(outcome, at, format!("{} {}={port} is also {owner}", word.key, word.name), result);
    }
}

/// Only a warning, so that a controller's line can go before its name in the list does.
pub(in crate::conf) fn check_non_leaders(config: &Config, at: Place, findings: &mut Findings) {
    let mut unknown = config.non_leaders();
    unknown.retain(|name| config.slurmctld_hosts.iter().all(|host| host.name != *name));
    if !unknown.is_empty() {
        findings.warn(at, format!("{} names no SlurmctldHost: {}", NON_LEADERS.name, crate::hostlist::fold(&unknown)));
    }
}

/// The code of TLS does not know the rows. A wrong value never gives less protection than the one that was meant.
pub(in crate::conf) fn settle_tls_words(words: &mut BTreeMap<String, String>) {
    words.retain(|name, value| {
        if find("TLSParameters", name).is_none_or(|word| word.takes.accepts(value)) {
            return true;
        }
        if name == "muster_clients" {
            "mutual".clone_into(value);
            return true;
        }
        false
    });
}
