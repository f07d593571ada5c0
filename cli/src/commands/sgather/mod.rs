//! `sgather`: moves a file from each node of a job to `DEST.NODE` on this host.
//!
//! Steps of the job carry the files, so it needs no ssh and has only the user's rights. No source is removed before all
//! copies are complete: the nodes may share it.

mod transfer;

use std::collections::BTreeMap;
use std::path::Path;

use muster_dialect::hostlist;
use muster_dialect::options::Parsed;
use muster_dialect::options::tables::SGATHER;

use crate::connect::{Reporter, Variables, os_error};
use crate::request::{command_line, variables_of};
use transfer::Transfer;

/// Nodes that send at the same time. More would only compete for the disk and the network of this host.
const FANOUT_MAX: usize = 8;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SGATHER, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    if let Err(why) = gather(&parsed, &Variables::of_this_process(), reporter) {
        reporter.error(&why);
        return 1;
    }
    0
}

fn gather(parsed: &Parsed, variables: &Variables, reporter: Reporter) -> Result<(), String> {
    let [source, destination] = &parsed.operands[..] else {
        return Err("it needs two file names: SOURCE DEST".to_owned());
    };
    let list = variables.get("SLURM_JOB_NODELIST").ok_or("it works only inside a job")?;
    let nodes = hostlist::parse(list).map_err(|_| "SLURM_JOB_NODELIST is no list of nodes")?;
    let mut options = BTreeMap::from_iter(variables_of("sgather", variables));
    options.extend(parsed.options.iter().map(|found| (found.means(), found.value.as_deref())));
    let fanout = match options.get("fanout").copied().flatten().map(str::parse::<usize>) {
        None => FANOUT_MAX,
        Some(Ok(count @ 1..)) => count.min(FANOUT_MAX),
        Some(_) => return Err("--fanout needs a positive number".to_owned()),
    };
    let source = std::path::absolute(source).map_err(|why| format!("SOURCE: {}", os_error(&why)))?;
    let (Some(directory), Some(name)) = (source.parent(), source.file_name()) else {
        return Err("SOURCE must end with the name of a file or a directory".to_owned());
    };
    let transfer = Transfer {
        directory,
        name: Path::new(name),
        destination,
        compresses: options.contains_key("compress"),
        skips_missing: options.contains_key("force"),
        preserves: options.contains_key("preserve"),
        is_recursive: options.contains_key("recursive"),
    };
    let copied = copy_all(&transfer, &nodes, fanout, reporter)?;
    if options.contains_key("keep") || copied.is_empty() {
        return Ok(());
    }
    transfer
        .remove_sources(&copied)
        .map_err(|why| format!("the source was copied, but not removed: {}", os_error(&why)))
}

/// Returns the nodes that had the source. A node that fails does not keep the others from being copied.
fn copy_all(
    transfer: &Transfer<'_>,
    nodes: &[String],
    fanout: usize,
    reporter: Reporter,
) -> Result<Vec<String>, String> {
    let mut copied = Vec::new();
    let mut failures = Vec::new();
    for group in nodes.chunks(fanout) {
        std::thread::scope(|scope| {
            let threads = Vec::from_iter(group.iter().map(|node| scope.spawn(move || transfer.copy_from(node))));
            for (node, thread) in group.iter().zip(threads) {
                match thread.join().expect("a copy does not panic") {
                    Ok(Some(copy)) => {
                        reporter.verbose(&format!("{node}: copied to {}", copy.display()));
                        copied.push(node.clone());
                    }
                    Ok(None) => reporter.verbose(&format!("{node}: there is no source")),
                    Err(why) => failures.push(format!("{node}: {}", os_error(&why))),
                }
            }
        });
    }
    if !failures.is_empty() {
        return Err(format!("{}\nthe source stays on all nodes", failures.join("\n")));
    }
    Ok(copied)
}
