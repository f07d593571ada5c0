//! The permitted dependencies between the folders of a crate. ARCHITECTURE.md contains the same
//! table, written by `cargo xtask fix`.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, Result};

use super::modules::{Arrow, ModulePath, Modules};

/// `a ← b`: b may use a, and everything to the left of a. Names between two arrows do not use each other, nor do the
/// two sides of a semicolon. In folders without a line here, subfolders may use each other, but not in a cycle.
const LAYERS: &[(&str, &str)] = &[
    (
        "model/src",
        "resources ← accounting, config ← inventory ← policy ← placement ← cluster ← sched; agent ← energy, profile",
    ),
    (
        "model/src/cluster",
        "description, feature, meter, outcome ← level ← command_result, requirements ← tables ← bounds, budget ← lifecycle ← account_state ← duties ← audit ← check, commands ← apply",
    ),
    (
        "raft-store/src",
        "coalescing, command, describe, digests, durations, encoding, fault, identity, peak, repeats, splitmix64 ← errors, stall, transport \
         ← store ← appender, apply_progress, apply_thread, background, current_rows, options, status \
         ← notifications ← replicated_state, skips ← raft ← evidence, replica ← backup",
    ),
    (
        "controller/src",
        "config, start_error ← node_sessions, raft_peers, request, state ← services ← propose ← auth, listing, settings \
         ← context ← purge ← views ← leader, logging, nodes, raft_server, snapshots ← filters, http, join, relay, web ← api ← rest, routes ← controller ← copy ← daemon",
    ),
    (
        "noded/src",
        "host, job_user, job_variables, journal, namespace, step_protocol ← mpi_server, settings, spool ← containment ← broadcast, devices, file_reading, hooks \
         ← meters, supervisors ← api, session ← node_agent, stepd ← daemon",
    ),
    (
        "crates/channel/src",
        "tasks ← connections, descriptors, early_signals, files, groups, names, outside, replace, symlinks, systemd, \
         time_zone, x11 ← credentials, log, peers ← home, network ← last_start, platform, server, slurm_key \
         ← client, tls ← joining",
    ),
    (
        "crates/fields/src",
        "early_end, interruption, key, note, value ← request ← field ← records ← accounts ← own, script, text ← json ← completion",
    ),
    ("cli/src", "connect ← listing, request ← commands"),
    (
        "cli/src/commands/sacctmgr",
        "input, merged_text, scope, simulated, stop ← parse ← session ← clusters ← archive, change, spread, stats ← list \
         ← dump ← load ← verb ← interactive, rehearsal",
    ),
];

/// Known violations that still have to be fixed: a file, and the module that it must not use.
const KNOWN: &[(&str, &str)] = &[];

const DOCUMENT: &str = "ARCHITECTURE.md";
const HEAD: &str = "| in | from the bottom up |\n|---|---|\n";

/// One line for each forbidden or cyclic dependency, and for each module that is not in the table.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let mut found = outdated_document(root)?;
    for source in LAYERS.iter().map(|(folder, _)| *folder).filter(|folder| folder.ends_with("/src")) {
        let modules = Modules::read(root, source)?;
        found.extend(misplaced(source, &modules));
        let arrows = modules.arrows();
        let needed: BTreeSet<_> =
            wrong(source, &modules, &arrows).iter().filter_map(|(arrow, _)| known(arrow)).collect();
        let unknown: Vec<Arrow> = arrows.into_iter().filter(|arrow| known(arrow).is_none()).collect();
        found.extend(
            wrong(source, &modules, &unknown)
                .iter()
                .map(|(arrow, why)| format!("{}:{}: {} is in {why}", arrow.file.display(), arrow.line, arrow.name)),
        );
        let stale = KNOWN.iter().filter(|known| known.0.starts_with(source) && !needed.contains(known));
        found.extend(stale.map(|(file, used)| format!("{file}: its use of {used} is right now: remove it from KNOWN")));
    }
    Ok(found)
}

fn known(arrow: &Arrow) -> Option<&'static (&'static str, &'static str)> {
    let used = arrow.siblings()?.1.join("/");
    KNOWN.iter().find(|(file, module)| arrow.file == Path::new(file) && *module == used)
}

/// Writes the table into its document.
pub(super) fn write(root: &Path) -> Result<()> {
    let text = std::fs::read_to_string(root.join(DOCUMENT))?;
    let (before, rest) = text.split_once(HEAD).with_context(|| format!("{DOCUMENT} has no table of layers"))?;
    let after = rest.split_once("\n\n").map_or("", |(_, after)| after);
    Ok(std::fs::write(root.join(DOCUMENT), format!("{before}{}\n{after}", table()))?)
}

fn table() -> String {
    LAYERS.iter().fold(HEAD.to_owned(), |text, (folder, order)| format!("{text}| `{folder}` | {order} |\n"))
}

fn outdated_document(root: &Path) -> Result<Vec<String>> {
    let current = std::fs::read_to_string(root.join(DOCUMENT))?.contains(&table());
    let breach = format!("{DOCUMENT}: the table of layers is not as in xtask: run \"cargo xtask fix\"");
    Ok(if current { Vec::new() } else { vec![breach] })
}

/// The order for the folder of the module `parent`.
fn order(source: &str, parent: &[String]) -> Option<&'static str> {
    let folder = [&[source.to_owned()], parent].concat().join("/");
    LAYERS.iter().find(|(known, _)| *known == folder).map(|(_, order)| *order)
}

/// Part and layer of a module in an order.
fn place(order: &str, name: &str) -> Option<(usize, usize)> {
    let has = |layer: &str| layer.split(", ").any(|known| known == name);
    order.split("; ").enumerate().find_map(|(part, layers)| Some((part, layers.split(" ← ").position(has)?)))
}

fn may_use(order: &str, user: &str, used: &str) -> bool {
    let places = place(order, user).zip(place(order, used));
    places.is_none_or(|(user, used)| user.0 == used.0 && used.1 < user.1)
}

/// Modules that are missing in the table, and names in the table without a module.
fn misplaced(source: &str, modules: &Modules) -> Vec<String> {
    let orders = LAYERS.iter().filter(|(folder, _)| folder.starts_with(source));
    let mut found = Vec::new();
    for (folder, order) in orders {
        let parent: ModulePath = folder[source.len()..].split('/').skip(1).map(str::to_owned).collect();
        let there: BTreeSet<&str> = modules.children(&parent).collect();
        let named: BTreeSet<&str> =
            order.split("; ").flat_map(|part| part.split(" ← ")).flat_map(|l| l.split(", ")).collect();
        found.extend(there.difference(&named).map(|name| format!("{folder}: give {name} a place in LAYERS of xtask")));
        found.extend(
            named.difference(&there).map(|name| format!("{folder}: LAYERS of xtask has {name}, which is gone")),
        );
    }
    found
}

/// Dependencies that are forbidden or cyclic, each with the end of its error message.
fn wrong<'a>(source: &str, modules: &Modules, arrows: &'a [Arrow]) -> Vec<(&'a Arrow, String)> {
    let between = arrows.iter().filter_map(|arrow| Some((arrow, arrow.siblings()?)));
    let is_folder = |path: &[String]| modules.children(path).next().is_some();
    let folders = between.clone().map(|(_, pair)| pair).filter(|(user, used)| is_folder(user) && is_folder(used));
    let folders: BTreeSet<Pair<'_>> = folders.collect();
    let why = |pair: Pair<'_>| {
        let (user, used) = (pair.0.join("/"), pair.1.join("/"));
        let (name, parent) = pair.0.split_last()?;
        match order(source, parent) {
            Some(order) if may_use(order, name, pair.1.last()?) => None,
            Some(_) => Some(format!("{used}, which {user} must not use: move one of them")),
            None if folders.contains(&pair) && reaches(&folders, pair.1, pair.0) => {
                Some(format!("{used}, which uses {user} too: break the circle"))
            }
            None => None,
        }
    };
    between.filter_map(|(arrow, pair)| Some((arrow, why(pair)?))).collect()
}

/// Two modules of one folder; the first uses the second.
type Pair<'a> = (&'a [String], &'a [String]);

/// Whether `from` uses `to`, directly or through other modules.
fn reaches(pairs: &BTreeSet<Pair<'_>>, from: &[String], to: &[String]) -> bool {
    let (mut seen, mut ahead) = (BTreeSet::new(), vec![from]);
    while let Some(next) = ahead.pop() {
        if seen.insert(next) {
            ahead.extend(pairs.iter().filter(|(user, _)| *user == next).map(|(_, used)| *used));
        }
    }
    seen.contains(to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_use_only_what_is_below_them() {
        let breaches = breaches(&super::super::root()).expect("the tree can be read");
        assert!(breaches.is_empty(), "{}", breaches.join("\n"));
    }

    #[test]
    fn an_order_allows_arrows_to_the_left_only() {
        let order = "a, b ← c ← d; e";
        assert!(may_use(order, "c", "a") && may_use(order, "d", "b"));
        assert!(!may_use(order, "a", "c") && !may_use(order, "a", "b") && !may_use(order, "e", "a"));
    }

    fn arrows_of(files: &[(&str, &str)]) -> Vec<String> {
        let mut modules = Modules::default();
        for (path, code) in files {
            let module: ModulePath = path.split('/').map(str::to_owned).collect();
            modules.add(Path::new(path), &module, code);
        }
        let found = modules.arrows();
        wrong("model/src", &modules, &found).iter().map(|(arrow, why)| format!("{}: {why}", arrow.name)).collect()
    }

    #[test]
    fn an_arrow_up_is_found_in_paths_imports_and_methods() {
        let files = [
            ("config", "use super::sched;\nfn f() { crate::cluster::Cluster::new() }"),
            ("cluster", "pub use tables::row::Cluster;"),
            ("sched", "use crate::{config, cluster::Cluster};"),
            ("cluster/tables", "mod row;"),
            ("cluster/tables/row", "pub struct Cluster; impl Cluster { fn read(&self) { self.end() } }"),
            ("cluster/lifecycle", "use super::Cluster; impl Cluster { fn end(&self) { self.read() } }"),
        ];
        let expected = [
            "Cluster::end: cluster/lifecycle, which cluster/tables must not use: move one of them",
            "super::sched: sched, which config must not use: move one of them",
            "crate::cluster::Cluster::new: cluster, which config must not use: move one of them",
        ];
        assert_eq!(arrows_of(&files), expected);
    }

    #[test]
    fn a_circle_of_folders_is_found_and_one_of_files_is_not() {
        let files = [
            ("sched/a/x", "use crate::sched::b::y::Y;"),
            ("sched/b/y", "use crate::sched::c::z::Z;"),
            ("sched/c/z", "use crate::sched::a::x::X;"),
            ("sched/d", "use super::e::E;"),
            ("sched/e", "use super::d::D;"),
            ("sched/a", ""),
            ("sched/b", ""),
            ("sched/c", ""),
            ("sched", ""),
        ];
        assert_eq!(arrows_of(&files).len(), 3);
    }
}
