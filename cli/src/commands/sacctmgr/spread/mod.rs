//! One change in several clusters (docs/internals/clients.md#several-clusters).
//!
//! ```text
//! all answer? ─► each plans its part ─► one text, one question ─► each commits its part
//! ```
//!
//! Nothing is changed unless every cluster that is concerned answers and accepts its part. The logs do not agree on a commit, so
//! a cluster can still fail in the last step. It is named then, and a repeat of the command changes only what is missing,
//! unless it adds to a limit.

mod licenses;
mod statements;

use std::collections::BTreeSet;
use std::rc::Rc;

use muster_dialect::tres::split_sign;
use muster_proto::durable::accounting_change::Change;

use super::merged_text::merge;
use super::parse::cluster;
use super::parse::statement::Statement;
use super::scope::{AllParts, Part, Scope};
use super::session::Session;
use super::stop::Stop;
use crate::connect::{Clusters, Site, to_stderr};
pub(super) use statements::Command;

/// The command as it works in one cluster.
type InOne<'a> = &'a dyn Fn(&Session, &Statement) -> Result<(), Stop>;

/// One cluster's session, whose scope is a [`Part`].
struct ClusterChange {
    session: Session,
    /// What the command has said instead of changing anything.
    unchanged: Option<String>,
}

/// Runs `in_one` for each cluster that the command is about.
pub(super) fn run(session: &Session, command: &Command<'_>, in_one: InOne<'_>) -> Result<(), Stop> {
    command.check_names()?;
    let names = command.names();
    let Some(sites) = session.several(&names)? else { return in_one(session, command.statement) };
    if command.selects_by_id() {
        return Err(Stop::error("sacctmgr: error: ids differ between clusters: give the name"));
    }
    if let Some(name) = names.iter().find(|name| sites.iter().all(|site| site.name() != *name)) {
        return Err(cluster::unknown(name));
    }
    let mut parts = connect(session, sites, command)?;
    // A mistake in the words is found in the cluster of this host, and needs no cluster's name.
    parts.sort_by_key(|it| it.session.site.is_other());
    for part in &mut parts {
        if let Some(statement) = command.for_cluster(&part.session.site) {
            part.plan(&statement, in_one)?;
        }
    }
    parts.sort_by(|a, b| a.session.cluster().cmp(b.session.cluster()));
    share_settings(&mut parts, command, in_one)?;
    let planned: Vec<_> = parts.iter().map(|it| (it.session.cluster(), it.part().requests.borrow().concat())).collect();
    if planned.iter().all(|(_, changes)| changes.is_empty()) {
        let unchanged = parts.iter().filter_map(|it| it.unchanged.as_deref());
        return Err(Stop::told(merge(unchanged, |line| names_cluster(&parts, line)).trim_end_matches('\n')));
    }
    licenses::check(&parts[0].part().shared.directories, &planned)?;
    if !session.show(&text(&parts)) {
        return Err(Stop::quiet(1));
    }
    if !session.is_committed()? {
        return Ok(());
    }
    commit(&parts)
}

/// The clusters that answer. It is an error if one is silent that the command may change.
fn connect(session: &Session, sites: &[Site], command: &Command<'_>) -> Result<Vec<ClusterChange>, Stop> {
    let concerns_all = command.shared_settings().is_some() || command.entity == "resources";
    let is_concerned = |site: &&Site| concerns_all || command.for_cluster(site).is_some();
    let concerned: Vec<Site> = sites.iter().filter(is_concerned).cloned().collect();
    // What is added or deleted in one cluster may exist in another.
    let asked = if command.verb == "modify" { concerned.clone() } else { sites.to_vec() };
    let clusters = Clusters::connect(asked, session.reporter).map_err(Stop::quiet)?;
    let missed: Vec<&str> =
        concerned.iter().map(Site::name).filter(|name| clusters.silent.iter().any(|it| it == name)).collect();
    if !missed.is_empty() {
        let missed = missed.join(",");
        return Err(Stop::error(format!(
            " Nothing was changed, because this needs cluster {missed}. Repeat the command when it answers."
        )));
    }
    let sessions: Vec<Session> =
        clusters.answering.into_iter().map(|(site, reach)| session.for_cluster(site, reach, Scope::One)).collect();
    let directories = sessions.iter().map(|one| one.directory().map_err(|stop| stop.in_cluster(one.cluster())));
    let shared = Rc::new(AllParts { directories: directories.collect::<Result<_, _>>()?, ..AllParts::default() });
    let part = |one: Session| {
        let scope = Scope::Part(Part { shared: shared.clone(), ..Part::default() });
        ClusterChange { session: Session { scope, ..one }, unchanged: None }
    };
    Ok(sessions.into_iter().map(part).collect())
}

/// Gives the settings that exist once to the same records in the clusters in which the command has not selected them.
fn share_settings(parts: &mut [ClusterChange], command: &Command<'_>, in_one: InOne<'_>) -> Result<(), Stop> {
    let Some((kind, settings)) = command.shared_settings() else { return Ok(()) };
    let changed = |it: &ClusterChange| -> BTreeSet<String> {
        it.part()
            .effects
            .borrow()
            .iter()
            .filter(|effect| effect.kind() == kind)
            .map(|effect| effect.name.clone())
            .collect()
    };
    let anywhere: BTreeSet<String> = parts.iter().flat_map(changed).collect();
    for part in parts {
        let here = changed(part);
        let missing: Vec<&str> = anywhere.difference(&here).map(String::as_str).collect();
        for statement in statements::for_names(kind, &missing, &settings) {
            part.plan(&statement, in_one)?;
        }
    }
    Ok(())
}

fn text(parts: &[ClusterChange]) -> String {
    let changes: Vec<String> = parts.iter().map(|it| it.part().text.borrow().clone()).collect();
    let unchanged = parts.iter().filter_map(|it| it.unchanged.as_deref()).flat_map(|text| text.split_inclusive('\n'));
    let kept: String = unchanged.filter(|line| names_cluster(parts, line)).collect();
    merge(changes.iter().map(String::as_str), |line| names_cluster(parts, line)) + &kept
}

fn names_cluster(parts: &[ClusterChange], line: &str) -> bool {
    parts.first().is_some_and(|it| it.part().shared.cluster_lines.borrow().contains(line.trim_end_matches('\n')))
}

/// A cluster that fails does not keep the later ones from their change.
fn commit(parts: &[ClusterChange]) -> Result<(), Stop> {
    let mut failed = Vec::new();
    let mut adds_again = false;
    for it in parts {
        let requests = it.part().requests.take();
        adds_again |= requests.iter().flatten().any(has_relative_limit);
        if let Err(stop) = requests.iter().try_for_each(|changes| it.session.change(changes)) {
            to_stderr(&format!(" Cluster {}: {}\n", it.session.cluster(), stop.line()));
            failed.push(it.session.cluster());
        }
    }
    if failed.is_empty() {
        return Ok(());
    }
    let advice = match adds_again {
        true => "Look at the limits there, and set them with =. A repeat of += or -= would count twice in the others.",
        false => "Repeat the command: that does no harm in the others.",
    };
    Err(Stop::error(format!(" Cluster {} may lack the change. {advice}", failed.join(","))))
}

fn has_relative_limit(change: &Change) -> bool {
    let limits = match change {
        Change::ModifyAccounts(change) => change.settings.as_ref().map(|it| &it.limits),
        Change::ModifyUsers(change) => change.settings.as_ref().map(|it| &it.limits),
        Change::ModifyQos(change) => change.settings.as_ref().map(|it| &it.limits),
        _ => None,
    };
    limits.into_iter().flatten().any(|limit| split_sign(&limit.tres).is_some())
}

impl ClusterChange {
    fn plan(&mut self, statement: &Statement, in_one: InOne<'_>) -> Result<(), Stop> {
        let before = self.part().text.borrow().len();
        let Err(stop) = in_one(&self.session, statement) else { return Ok(()) };
        match stop.why_unchanged() {
            Some(why) => {
                self.part().text.borrow_mut().truncate(before);
                self.unchanged.get_or_insert_with(|| why.to_owned());
                Ok(())
            }
            None if self.session.site.is_other() => Err(stop.in_cluster(self.session.cluster())),
            None => Err(stop),
        }
    }

    fn part(&self) -> &Part {
        self.session.part().expect("`connect` gives each session this scope")
    }
}
