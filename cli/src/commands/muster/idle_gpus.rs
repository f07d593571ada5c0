//! `muster waste --now`: the GPUs that are allocated and idle at this moment.

use muster_dialect::time::long;
use muster_fields::own::IdleGpus;
use muster_proto::wire::ListIdleGpus;
use serde_json::json;

use super::command_line::Arguments;
use super::table::aligned;
use super::{REPORTER, clusters, print, told};

pub(super) fn run(arguments: &Arguments<'_>, accounts: Vec<String>) -> u8 {
    if arguments.has("since") || arguments.has("until") {
        return told("--now has no period: leave out --since and --until");
    }
    let question = ListIdleGpus { accounts, node: String::new() };
    clusters::for_each(arguments, None, async |reach| match reach.client.idle_gpus(question.clone()).await {
        Ok(idle) if arguments.json() => print(&clusters::document(json!(idle), reach)),
        Ok(idle) => print(&as_text(idle)),
        Err(refusal) => refusal.report(REPORTER, &refusal.text),
    })
}

fn as_text(idle: IdleGpus) -> String {
    let mut text = idle.summary + "\n";
    for unknown in idle.unknown {
        text += &format!("Unknown: {} on {}. {}\n", unknown.gpus, unknown.nodes, unknown.why);
    }
    if idle.gpus.is_empty() {
        return text;
    }
    let mut lines = vec![["NODE", "GPU", "JOB", "USER", "ACCOUNT", "IDLE FOR"].map(String::from).to_vec()];
    for row in idle.gpus {
        let account = if row.account.is_empty() { "(none)".to_owned() } else { row.account };
        lines.push(vec![row.node, row.gpu.to_string(), row.job, row.user, account, long(row.idle_s)]);
    }
    format!("{text}\n{}", aligned(&lines))
}
