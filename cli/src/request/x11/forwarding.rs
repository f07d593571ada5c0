//! Checks `--x11` before the job is submitted, and opens the displays before its first step.

use std::sync::Arc;

use futures::future::try_join_all;
use muster_channel::x11::Cookie;
use muster_dialect::errno::ESLURM_X11_NOT_AVAIL;
use muster_fields::request::OptionError;
use muster_proto::wire::{JobNodes, NodeAddresses, StepPlace, reply, request};

use super::node::NodeDisplay;
use super::server::XServer;
use crate::connect::{Reach, Refusal, Reporter, Site, failed, unexpected};
use crate::request::{Draft, Granted, give_back};

/// Nodes with an X11 display for one command. It keeps a connection to each.
const X11_NODES_MAX: usize = 256;

/// The value of `--x11`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum X11Nodes {
    All,
    First,
    Last,
}

impl X11Nodes {
    pub(crate) fn parse(value: Option<&str>) -> Result<Self, OptionError> {
        match value.map(str::to_ascii_lowercase).as_deref() {
            None | Some("" | "all") => Ok(Self::All),
            Some("first" | "batch") => Ok(Self::First),
            Some("last") => Ok(Self::Last),
            Some(_) => Err(OptionError::Specification("x11")),
        }
    }

    fn choose(self, mut nodes: Vec<StepPlace>) -> Vec<StepPlace> {
        match self {
            Self::All => nodes,
            Self::First => nodes.into_iter().take(1).collect(),
            Self::Last => nodes.pop().into_iter().collect(),
        }
    }
}

pub(crate) struct X11Forwarding {
    /// `None`: no component has the option.
    server: Option<XServer>,
    /// For each component of the job.
    nodes: Vec<Option<X11Nodes>>,
}

impl X11Forwarding {
    pub(crate) fn plan(drafts: &[Draft], site: &Site) -> Result<Self, OptionError> {
        let nodes: Vec<_> = drafts.iter().map(|draft| draft.client.x11).collect();
        if nodes.iter().all(Option::is_none) {
            return Ok(Self { server: None, nodes });
        }
        let server = XServer::of_environment().map_err(OptionError::Usage)?;
        if !site.config.scripts.prolog_flags.x11 {
            return Err(OptionError::Submission(ESLURM_X11_NOT_AVAIL));
        }
        if drafts.iter().any(|draft| draft.client.no_shell) {
            let why = "--x11 and --no-shell are mutually exclusive: salloc carries the X11 connections.";
            return Err(OptionError::Refused(why.into()));
        }
        Ok(Self { server: Some(server), nodes })
    }

    /// Forwards until the command ends. On an error the job is given back. `Err`: the exit code.
    pub(crate) async fn start(&self, reach: &Reach, components: &[Granted], reporter: Reporter) -> Result<(), u8> {
        let Err(why) = self.open_displays(reach, components, reporter).await else { return Ok(()) };
        reporter.error(&format!("Cannot set up X11 forwarding: {why}"));
        for job in components {
            give_back(&reach.client, job.sluid, 1 << 8).await;
        }
        Err(failed())
    }

    async fn open_displays(&self, reach: &Reach, components: &[Granted], reporter: Reporter) -> Result<(), String> {
        let Some(server) = &self.server else { return Ok(()) };
        let (cookie, mut displays) = (rand::random::<Cookie>(), Vec::new());
        for (job, wanted) in components.iter().zip(&self.nodes) {
            let Some(wanted) = wanted else { continue };
            let NodeAddresses { nodes, sluid, attempt } = addresses(reach, job).await?;
            for place in wanted.choose(nodes) {
                let (reach, server) = (reach.clone(), server.clone());
                displays.push(Arc::new(NodeDisplay { reach, server, place, sluid, attempt, cookie, reporter }));
            }
        }
        if displays.len() > X11_NODES_MAX {
            return Err(format!("the job has more than {X11_NODES_MAX} nodes; use --x11=first or --x11=last"));
        }
        try_join_all(displays.into_iter().map(NodeDisplay::open)).await.map(drop)
    }
}

async fn addresses(reach: &Reach, job: &Granted) -> Result<NodeAddresses, String> {
    let asked = JobNodes { job_id: job.job_id, sluid: job.sluid, ..JobNodes::default() };
    match reach.client.call(request::Body::JobNodes(asked)).await {
        Ok(reply::Body::NodeAddresses(nodes)) => Ok(nodes),
        other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "where the job runs").text),
    }
}
