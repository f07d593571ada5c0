//! Commands of `sacctmgr` on the cluster of a simulation, for `muster simulate`.

use std::cell::RefCell;

use muster_simulate::VirtualCluster;

use super::session::Session;
use super::verb;
use crate::connect::Site;
use crate::request::split_line;

/// Runs one command without a question, and prints only its errors. Returns the changed cluster. `None`: it failed.
pub(crate) fn rehearse(line: &str, site: &Site, cluster: VirtualCluster) -> Option<VirtualCluster> {
    let session = Session { rehearsal: Some(RefCell::new(cluster)), ..Session::without_questions(site) };
    let code = verb::run(&session, &split_line(line));
    session.rehearsal.filter(|_| code == 0).map(RefCell::into_inner)
}
