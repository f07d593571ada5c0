//! `muster why`: the resources that are short, in sentences.

use muster_dialect::memory::print_mib;
use muster_dialect::tres::GPU;
use muster_model::sched::{Resource, Shortage};

use super::why::counted;
use super::why_privacy::Privacy;

/// One for each shortage. They name the partition if the job has several.
pub(super) fn sentences(shortages: &[Shortage], partitions: usize, privacy: &Privacy) -> Vec<String> {
    let sentence = |shortage: &Shortage| {
        let subject = if partitions > 1 && !matches!(shortage.resource, Resource::License(_)) {
            format!("In partition {} it", shortage.partition)
        } else {
            "It".to_owned()
        };
        let needed = amount(&shortage.resource, shortage.needed);
        format!("{subject} needs {needed}, and {}.", supply(shortage, privacy))
    };
    let mut all: Vec<String> = Vec::new();
    for sentence in shortages.iter().map(sentence) {
        if !all.contains(&sentence) {
            all.push(sentence);
        }
    }
    all
}

fn amount(resource: &Resource, count: u64) -> String {
    match resource {
        Resource::Cpus => counted(count, "CPU"),
        Resource::Memory => format!("{} of memory", print_mib(count)),
        Resource::Gres(of) => {
            let noun = if of.name == GPU { "GPU".to_owned() } else { format!("{} unit", of.name) };
            counted(count, format!("{} {noun}", of.kind).trim_start())
        }
        Resource::License(name) => counted(count, &format!("{name} license")),
        Resource::IdleNodes => counted(count, "whole node"),
        Resource::NodesWith(each, of) if count == 1 => format!("a node with {}", amount(of, *each)),
        Resource::NodesWith(each, of) => format!("{count} nodes with {} each", amount(of, *each)),
        Resource::NodesWithRoom => format!("{} with all that a task needs", counted(count, "node")),
        Resource::Tasks => format!("room for {}", counted(count, "task")),
    }
}

/// `PrivateData=nodes` hides what nodes have free.
fn supply(shortage: &Shortage, privacy: &Privacy) -> String {
    let Shortage { resource, free, kept, .. } = shortage;
    if !privacy.shows_nodes && !matches!(resource, Resource::License(_)) {
        return "not enough is free".to_owned();
    }
    let number = |count: u64| if *resource == Resource::Memory { print_mib(count) } else { count.to_string() };
    let verb = |count: u64| if count == 1 || *resource == Resource::Memory { "is" } else { "are" };
    let of_free = match (resource, *free) {
        (Resource::Tasks, _) => format!("there is room for {free}"),
        (Resource::NodesWith(..) | Resource::NodesWithRoom, 0) => "none has that free".to_owned(),
        (Resource::NodesWith(..) | Resource::NodesWithRoom, 1) => "1 has that free".to_owned(),
        (Resource::NodesWith(..) | Resource::NodesWithRoom, _) => format!("{free} have that free"),
        (_, 0) => "none is free".to_owned(),
        _ => format!("{} {} free", number(*free), verb(*free)),
    };
    if *kept == 0 {
        return of_free;
    }
    format!("{of_free}. Another {} {} kept for jobs before it, or reserved", number(*kept), verb(*kept))
}
