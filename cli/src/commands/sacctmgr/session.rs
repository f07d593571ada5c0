//! What the commands of one run share: options, the connection, and how changes are made.

use std::cell::{OnceCell, RefCell};

use muster_channel::CallError;
use muster_fields::accounts::part::PartOf;
use muster_fields::accounts::texts::Effects;
use muster_fields::accounts::{Conditions, Directory, Key};
use muster_fields::json::Writer;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AccountingChange, ChangeAccounting};
use muster_proto::wire::{AccountingPart, ListAccounting, reply, request};
use muster_simulate::VirtualCluster;

use super::input::confirms;
use super::scope::{Part, Scope};
use super::simulated;
use super::stop::Stop;
use crate::connect::{Reach, Reporter, Site, block_on, to_stderr, to_stdout, unexpected};
use crate::listing::Notation;

/// How lists are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    Columns,
    /// `-p`: `a|b|`
    Ended,
    /// `-P`: `a|b`
    Separated,
}

/// Options, and the connection once it is needed.
pub(super) struct Session {
    pub(super) reporter: Reporter,
    pub(super) site: Site,
    /// `-i`: changes are made without a question.
    pub(super) immediate: bool,
    /// `-r`: nothing is changed.
    pub(super) readonly: bool,
    /// `-s`: lists have the associations too.
    pub(super) associations: bool,
    pub(super) header: bool,
    pub(super) layout: Layout,
    /// `--json` or `--yaml`.
    pub(super) notation: Option<Notation>,
    pub(super) reach: OnceCell<Reach>,
    /// The cluster of a simulation, which takes the place of the real one.
    pub(super) rehearsal: Option<RefCell<VirtualCluster>>,
    pub(super) scope: Scope,
}

/// Changes that the cluster would accept, and what they do.
pub(super) struct Plan<'a> {
    session: &'a Session,
    changes: Vec<Change>,
    pub(super) effects: Effects,
}

impl Session {
    /// For other commands: as with `-i`.
    pub(super) fn without_questions(site: &Site) -> Self {
        Self {
            reporter: Reporter::new("sacctmgr"),
            site: site.clone(),
            immediate: true,
            readonly: false,
            associations: false,
            header: true,
            layout: Layout::Columns,
            notation: None,
            reach: OnceCell::new(),
            rehearsal: None,
            scope: Scope::One,
        }
    }

    /// The same options for one of several clusters.
    pub(super) fn for_cluster(&self, site: Site, reach: Reach, scope: Scope) -> Self {
        Self { site, reach: reach.into(), rehearsal: None, scope, ..*self }
    }

    /// `None`: this is no part of a change of several clusters.
    pub(super) fn part(&self) -> Option<&Part> {
        if let Scope::Part(part) = &self.scope { Some(part) } else { None }
    }

    /// The accounts of the other clusters, in a change of several.
    pub(super) fn elsewhere(&self) -> impl Iterator<Item = &Directory> + Clone {
        let all = self.part().into_iter().flat_map(|part| &part.shared.directories);
        all.filter(|directory| !self.is_own(&directory.cluster))
    }

    /// Ends a command that has taken this cluster for the only one, so that it is run again.
    fn hear_of_others(&self, has_other_clusters: bool) -> Result<(), Stop> {
        match &self.scope {
            Scope::Site(scope) if has_other_clusters && scope.clusters.get().is_none() => {
                scope.has_heard_of_others.set(true);
                Err(Stop::quiet(1))
            }
            Scope::One | Scope::Site(_) | Scope::Part(_) => Ok(()),
        }
    }

    /// The connection.
    pub(super) fn reach(&self) -> Result<&Reach, Stop> {
        if self.rehearsal.is_some() {
            return Err(Stop::error(simulated::NOT_SIMULATED));
        }
        if let Some(reach) = self.reach.get() {
            return Ok(reach);
        }
        let reach = self.site.reach(self.reporter).map_err(|error| Stop::quiet(error.report(self.reporter)))?;
        Ok(self.reach.get_or_init(|| reach))
    }

    pub(super) fn call(&self, body: request::Body) -> Result<Result<reply::Body, CallError>, Stop> {
        Ok(match &self.rehearsal {
            Some(cluster) => simulated::answer(&mut cluster.borrow_mut(), body),
            None => block_on(self.reach()?.client.call(body)),
        })
    }

    /// Prints what a command is about to change. Returns whether the output is still open.
    pub(super) fn show(&self, text: &str) -> bool {
        if let Some(part) = self.part() {
            part.text.borrow_mut().push_str(text);
            return true;
        }
        self.rehearsal.is_some() || to_stdout(text)
    }

    /// Returns `line`, which says what this cluster has or lacks. The text for several clusters keeps it for each of them.
    pub(super) fn about_cluster(&self, line: String) -> String {
        if let Some(part) = self.part() {
            part.shared.cluster_lines.borrow_mut().insert(line.clone());
        }
        line
    }

    /// Prints a list as JSON or YAML.
    pub(super) fn print_data(&self, notation: Notation, members: impl FnOnce(&mut Writer<'_>)) -> Result<(), Stop> {
        match notation.print(self.reach()?, members) {
            0 => Ok(()),
            code => Err(Stop::quiet(code)),
        }
    }

    /// The accounts as they are now.
    pub(super) fn directory(&self) -> Result<Directory, Stop> {
        self.listed(ListAccounting::default())
    }

    /// At least this part of them.
    pub(super) fn directory_with(&self, part: AccountingPart) -> Result<Directory, Stop> {
        self.listed(ListAccounting { part: Some(part), ..ListAccounting::default() })
    }

    /// At least those that the conditions can take. With `WithDeleted` also those that were deleted.
    pub(super) fn directory_for(&self, conditions: &Conditions, part_of: PartOf) -> Result<Directory, Stop> {
        let with_deleted = conditions.has(Key::WithDeleted);
        self.listed(ListAccounting { with_deleted, with_use: false, part: part_of(conditions) })
    }

    fn listed(&self, question: ListAccounting) -> Result<Directory, Stop> {
        match self.call(request::Body::ListAccounting(question))? {
            Ok(reply::Body::Accounting(list)) => {
                self.hear_of_others(list.has_other_clusters)?;
                Ok(Directory::new(list))
            }
            other => Err(Stop::refused(&other.err().unwrap_or_else(unexpected), "")),
        }
    }

    /// Asks what changes would do. `denied`: the line for a user who may not add this; empty for changes and deletions.
    pub(super) fn plan<'a>(&'a self, changes: Vec<Change>, denied: &'a str) -> Result<Plan<'a>, Stop> {
        match self.call(request::Body::PlanAccounting(command(&changes)))? {
            Ok(reply::Body::AccountingPlan(plan)) => {
                self.hear_of_others(plan.has_other_clusters)?;
                let effects = Effects { cluster: self.cluster().to_owned(), all: plan.effects };
                Ok(Plan { session: self, changes, effects })
            }
            other => Err(Stop::refused(&other.err().unwrap_or_else(unexpected), denied)),
        }
    }

    /// Asks, and makes the changes, a part of them with each request.
    pub(super) fn commit_parts(&self, changes: &[Change], part: usize) -> Result<(), Stop> {
        if let Some(own) = self.part() {
            own.requests.borrow_mut().extend(changes.chunks(part).map(<[_]>::to_vec));
            return Ok(());
        }
        if !self.is_committed()? {
            return Ok(());
        }
        for (done, request) in changes.chunks(part).enumerate() {
            let result = self.change(request);
            if result.is_err() && done > 0 {
                let all = changes.len().div_ceil(part);
                to_stderr(&format!(
                    " {done} of {all} parts were committed. Correct this error, and repeat the command:\n"
                ));
            }
            result?;
        }
        Ok(())
    }

    /// Asks whether the changes that were shown are to be made.
    pub(super) fn is_committed(&self) -> Result<bool, Stop> {
        if self.is_wanted("Would you like to commit changes?") {
            return Ok(true);
        }
        if to_stdout(" Changes Discarded\n") { Ok(false) } else { Err(Stop::quiet(1)) }
    }

    pub(super) fn change(&self, changes: &[Change]) -> Result<(), Stop> {
        self.try_change(changes)?.map_err(|error| Stop::refused(&error, ""))
    }

    /// Makes all changes, or none.
    pub(super) fn try_change(&self, changes: &[Change]) -> Result<Result<(), CallError>, Stop> {
        Ok(match self.call(request::Body::ChangeAccounting(command(changes)))? {
            Ok(reply::Body::Done(_)) => Ok(()),
            other => Err(other.err().unwrap_or_else(unexpected)),
        })
    }

    /// Whether this is the name of the cluster.
    pub(super) fn is_own(&self, cluster: &str) -> bool {
        cluster.eq_ignore_ascii_case(self.cluster())
    }

    /// The name of the cluster.
    pub(super) fn cluster(&self) -> &str {
        &self.site.config.cluster_name
    }

    /// Whether the user wants this. With `-i`, always.
    pub(super) fn is_wanted(&self, question: &str) -> bool {
        let confirmed = self.part().map(|part| &part.shared.confirmed);
        if self.immediate || confirmed.is_some_and(|all| all.borrow().contains(question)) {
            return true;
        }
        let is_wanted = confirms(question);
        if let Some(all) = confirmed.filter(|_| is_wanted) {
            all.borrow_mut().insert(question.to_owned());
        }
        is_wanted
    }
}

impl Plan<'_> {
    /// The plan of these changes, followed by `more`.
    pub(super) fn with(&self, more: Vec<Change>) -> Result<Self, Stop> {
        self.session.plan([self.changes.clone(), more].concat(), "")
    }

    /// Shows `text`, asks, and makes the changes.
    pub(super) fn commit(self, text: &str) -> Result<(), Stop> {
        if !self.session.show(text) {
            return Err(Stop::quiet(1));
        }
        if let Some(part) = self.session.part() {
            part.effects.borrow_mut().extend(self.effects.all);
        }
        self.session.commit_parts(&self.changes, usize::MAX)
    }

    /// The same for `RawUsage=0` alone.
    pub(super) fn commit_reset(self) -> Result<(), Stop> {
        let cluster = self.session.site.config.cluster_name.clone();
        if self.session.site.is_other() {
            let line = self.session.about_cluster(format!("Resetting on cluster {cluster}"));
            return self.commit(&format!("{line}\n"));
        }
        self.commit(&format!("No cluster specified, resetting on local cluster {cluster}\n"))
    }
}

fn command(changes: &[Change]) -> ChangeAccounting {
    let change = |change: &Change| AccountingChange { change: Some(change.clone()) };
    ChangeAccounting { changes: changes.iter().map(change).collect() }
}
