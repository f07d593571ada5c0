//! `muster cluster diff` and `sync`: the QOS, licenses and rights of which each cluster of a site keeps a copy.

use muster_fields::accounts::Directory;
use muster_fields::accounts::definitions::{self, Difference};
use muster_proto::durable::{AccountingChange, ChangeAccounting};
use muster_proto::wire::{ListAccounting, reply, request};

use super::command_line::Arguments;
use super::{REPORTER, print, told};
use crate::commands::sacctmgr::CHANGES_MAX;
use crate::connect::{Reach, Refusal, Site, block_on, try_cluster, unexpected};

/// Prints one line for each difference to each other cluster. Returns the exit code.
pub(super) fn diff(site: &Site, reach: &Reach) -> Result<u8, String> {
    let mut code = 0;
    for other in site.all_clusters(REPORTER)?.iter().filter(|it| it.is_other()) {
        match connect(other).and_then(|other| compare(reach, &other)) {
            Ok(found) if found.is_empty() => {}
            Ok(found) => {
                print(&lines(other.name(), &found, ""));
                code = 1;
            }
            Err(why) => code = told(&why),
        }
    }
    Ok(code)
}

/// Without `--overwrite` it only adds, so a run in the new cluster by mistake takes no limit from the old one.
pub(super) fn sync(site: &Site, reach: &Reach, arguments: &Arguments<'_>) -> Result<u8, String> {
    let name = arguments.operand().to_ascii_lowercase();
    let all = site.all_clusters(REPORTER)?;
    let Some(other) = all.iter().find(|it| it.is_other() && it.name() == name) else {
        return Err(format!("\"{name}\" is not in the list of other clusters"));
    };
    let other = connect(other)?;
    let is_copied = |it: &Difference| it.kind.is_missing() || arguments.has("overwrite") && !it.kind.is_extra();
    let (copied, kept): (Vec<_>, Vec<_>) = compare(reach, &other)?.into_iter().partition(is_copied);
    for part in definitions::changes(&copied).chunks(CHANGES_MAX) {
        let changes = part.iter().map(|change| AccountingChange { change: Some(change.clone()) }).collect();
        let request = request::Body::ChangeAccounting(ChangeAccounting { changes });
        if let Err(error) = block_on(other.client.call(request)) {
            return Err(failure(&other, Refusal::of(&error, "whether the definitions were copied")));
        }
    }
    let code = print(&(lines(&name, &copied, ": copied") + &lines(&name, &kept, ": not changed")));
    if kept.iter().any(|it| !it.kind.is_extra()) {
        return Err(format!(
            "{name} keeps settings that differ: --overwrite replaces them with those of {}",
            site.name()
        ));
    }
    Ok(code)
}

/// Returns how the other cluster differs from this one.
pub(super) fn compare(own: &Reach, other: &Reach) -> Result<Vec<Difference>, String> {
    Ok(definitions::differences(&block_on(directory(own))?, &block_on(directory(other))?))
}

pub(super) async fn directory(reach: &Reach) -> Result<Directory, String> {
    match reach.client.call_promptly(request::Body::ListAccounting(ListAccounting::default())).await {
        Ok(reply::Body::Accounting(list)) => Ok(Directory::new(list)),
        answer => Err(failure(reach, Refusal::of(&answer.err().unwrap_or_else(unexpected), "its accounts"))),
    }
}

fn connect(other: &Site) -> Result<Reach, String> {
    let answer = block_on(try_cluster(other, REPORTER));
    answer.map_err(|why| format!("cluster {}: {}", other.name(), why.as_deref().unwrap_or("it does not answer")))
}

fn failure(reach: &Reach, refusal: Refusal) -> String {
    let reasons: Vec<String> = refusal.before.into_iter().chain([refusal.text]).collect();
    format!("cluster {}: {}", reach.cluster, reasons.join("\n"))
}

fn lines(cluster: &str, differences: &[Difference], result: &str) -> String {
    differences.iter().map(|it| format!("{cluster}: {} {}{result}\n", it.kind.text(), it.name)).collect()
}
