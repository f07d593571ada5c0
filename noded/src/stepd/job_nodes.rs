//! The addresses that the names of a job's nodes have. A node whose name is not known counts as a host outside the job.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::process::{Command, Stdio};
use std::rc::Rc;

use muster_channel::outside::PATH;
use muster_dialect::hostlist;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;

use crate::step_protocol::messages::Launch;

/// All nodes of a large job may ask at the same time. Most of them talk only to the first node.
const NAMES_AT_ONCE: usize = 64;

#[derive(Default)]
pub(super) struct JobNodes {
    known: Rc<RefCell<BTreeSet<IpAddr>>>,
    /// The number of names that were asked for.
    asked: Cell<usize>,
}

impl JobNodes {
    /// Those that were found so far.
    pub(super) fn addresses(&self) -> BTreeSet<IpAddr> {
        self.known.borrow().clone()
    }

    /// Begins to look up the next names, and does not wait for the name service. Another program asks it, because a supervisor
    /// forks, and so may have no thread that holds a lock.
    pub(super) fn look_up_more(&self, launch: &Launch) {
        let Some(facts) = launch.order.as_ref().and_then(|order| order.facts.as_ref()) else { return };
        let names = hostlist::parse(&facts.nodes).unwrap_or_default();
        let names: Vec<String> = names.into_iter().skip(self.asked.get()).take(NAMES_AT_ONCE).collect();
        if names.is_empty() {
            return;
        }
        self.asked.set(self.asked.get() + names.len());
        let known = self.known.clone();
        tokio::task::spawn_local(async move {
            let lines = ask_getent(&names).await.unwrap_or_default();
            let found = lines.lines().filter_map(|line| line.split(' ').next()?.parse::<IpAddr>().ok());
            known.borrow_mut().extend(found.map(|address| address.to_canonical()));
        });
    }
}

/// The supervisor reaps the process with its other children.
async fn ask_getent(names: &[String]) -> io::Result<String> {
    let mut command = Command::new("getent");
    command.args(["ahosts", "--"]).args(names).env_clear().env("PATH", PATH);
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
    let mut lines = String::new();
    let output = child.stdout.ok_or(io::ErrorKind::BrokenPipe)?;
    pipe::Receiver::from_owned_fd(output.into())?.read_to_string(&mut lines).await?;
    Ok(lines)
}
