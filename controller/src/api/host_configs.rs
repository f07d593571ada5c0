//! `muster config drift`: what controllers and nodes have in their own files. Nothing of it is stored.

use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::conf::{Statements, fingerprints};
use muster_proto::wire::{HostConfig, HostConfigList, ListHostConfigs, reply};
use tokio::time::{Instant, timeout_at};

use super::call::{ApiResult, Call};
use crate::join::edited_files;
use crate::request::Refusal;

/// How long the leader waits for the nodes. Shorter than one try of a command.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

static OWN_FILES: Lane = Lane::new("slurm.conf", 4);

impl Call<'_> {
    pub(super) async fn host_configs(&self, request: ListHostConfigs) -> ApiResult {
        self.caller.require_admin()?;
        let list = if request.nodes { self.of_nodes().await? } else { self.of_this_controller().await? };
        Ok(reply::Body::HostConfigs(list))
    }

    async fn of_this_controller(&self) -> Result<HostConfigList, Refusal> {
        let deadline = Instant::now() + ANSWER_WITHIN;
        let read_files = self.controller.settings.read_files.clone();
        let read = OWN_FILES.call("this host's configuration", ANSWER_WITHIN, move || read_files()).await;
        let read = read.unwrap_or_else(|why| Err(why.to_string()));
        let version = self.member.config().map_or(0, |config| config.version);
        let mut own = HostConfig { name: self.controller.name().to_owned(), version, ..HostConfig::default() };
        let statements = read.as_ref().ok().map(|files| Statements::of(&files.texts()));
        match read {
            Ok(files) => {
                let host = nix::unistd::gethostname().unwrap_or_default();
                own.source = format!("{}:{}", host.to_string_lossy(), files.root());
                own.fingerprints = fingerprints(files.iter());
            }
            Err(errors) => own.error = errors.lines().next().unwrap_or_default().to_owned(),
        }
        if let Some(in_force) = self.member.config() {
            let says_the_same = statements == Some(Statements::of(&in_force.files.texts()));
            let edited = timeout_at(deadline, edited_files(self.controller, in_force)).await.unwrap_or_default();
            own.edited_files = if says_the_same { Vec::new() } else { edited };
        }
        Ok(HostConfigList { hosts: vec![own], silent: Vec::new() })
    }

    async fn of_nodes(&self) -> Result<HostConfigList, Refusal> {
        self.require_current_leader().await?;
        let nodes: Vec<(u32, String)> = self.member.local.read(|cluster| {
            let with_daemon = cluster.nodes.iter().filter(|node| !node.row.removed && !node.row.external);
            with_daemon.map(|node| (node.index(), node.name().to_owned())).collect()
        });
        let config = self.member.config();
        let ask = |node| {
            let link = self.member.sessions.link(node)?;
            // A version that waits for its turn is no drift.
            link.hand_over(config.as_deref()?);
            link.ask_host_config(false)
        };
        let asked: Vec<_> = nodes.into_iter().map(|(node, name)| (name, ask(node))).collect();
        let (mut list, deadline) = (HostConfigList::default(), Instant::now() + ANSWER_WITHIN);
        for (name, answers) in asked {
            let answer = async {
                let mut answers = answers?;
                timeout_at(deadline, answers.changed()).await.ok()?.ok()?;
                Some(answers.borrow().clone())
            };
            match answer.await {
                Some(host) => list.hosts.push(HostConfig { name, ..host }),
                None => list.silent.push(name),
            }
        }
        Ok(list)
    }
}
