//! Which clusters a session is for.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;

use muster_fields::accounts::Directory;
use muster_proto::durable::AccountingEffect;
use muster_proto::durable::accounting_change::Change;

use crate::connect::Site;

/// See the module.
pub(super) enum Scope {
    /// One cluster, whatever others there are: for an import, a simulation, or a part of a list.
    One,
    /// All clusters of the site. Most sites have one, and no request is spent on finding that out.
    Site(SiteScope),
    /// One cluster's part of a change of several. Nothing is printed or changed yet.
    Part(Part),
}

#[derive(Default)]
pub(super) struct SiteScope {
    /// In the order of their names, once they are known.
    pub(super) clusters: OnceCell<Vec<Site>>,
    /// An answer has said that there are other clusters, and this host has no list of them.
    pub(super) has_heard_of_others: Cell<bool>,
    /// The present command has left out a cluster that does not answer.
    pub(super) has_missed_one: Cell<bool>,
}

#[derive(Default)]
pub(super) struct Part {
    pub(super) shared: Rc<AllParts>,
    /// What the command would print.
    pub(super) text: RefCell<String>,
    /// The changes of each request.
    pub(super) requests: RefCell<Vec<Vec<Change>>>,
    pub(super) effects: RefCell<Vec<AccountingEffect>>,
}

/// What the parts of one change share.
#[derive(Default)]
pub(super) struct AllParts {
    /// Of all clusters that answer.
    pub(super) directories: Vec<Directory>,
    /// The questions that the user has said yes to. None is asked twice.
    pub(super) confirmed: RefCell<BTreeSet<String>>,
    /// The lines of the parts' texts that say what one cluster has or lacks, without their line ends.
    pub(super) cluster_lines: RefCell<BTreeSet<String>>,
}
