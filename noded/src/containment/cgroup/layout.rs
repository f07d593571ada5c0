//! The names of the groups. They are those of Slurm, because exporters of job metrics look for them
//! (docs/internals/steps.md#slurms-names).

use std::path::Path;

use muster_dialect::conf::{CgroupConf, Config, NodeConf};
use muster_dialect::sluid::sluid;
use muster_dialect::step::StepId;

use crate::step_protocol::confinement::Hierarchy;
use crate::step_protocol::messages::Launch;

/// The names of one node.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    /// The node's name, if other daemons may run on its host.
    shared_as: Option<String>,
}

/// The paths of the groups of a step, each relative to the one before.
pub(crate) struct Names {
    pub(crate) node: Vec<String>,
    pub(crate) job: Vec<String>,
    pub(crate) step: Vec<String>,
}

impl Layout {
    pub(crate) fn of(config: &Config, node: &NodeConf) -> Self {
        let own = rustix::system::uname().nodename().to_string_lossy().into_owned();
        let is_this_host = |name: &str| name.split('.').next() == own.split('.').next();
        let on_this_host = || config.nodes.iter().filter(|other| is_this_host(&other.hostname)).count();
        let is_alone = is_this_host(&node.name) || (is_this_host(&node.hostname) && on_this_host() == 1);
        Self { shared_as: (!is_alone).then(|| node.name.clone()) }
    }

    /// The group of version 2 that has the jobs.
    pub(crate) fn scope(&self) -> String {
        self.shared_as.as_ref().map_or("slurmstepd.scope".to_owned(), |node| format!("{node}_slurmstepd.scope"))
    }

    /// A hybrid host has the names of version 1 in all hierarchies.
    pub(crate) fn names(&self, conf: &CgroupConf, hierarchies: &[Hierarchy], launch: &Launch) -> Names {
        let job = format!("job_{}", launch.facts().map_or(0, |facts| facts.job_id));
        let step = format!("step_{}", StepId(launch.step));
        match hierarchies {
            [only] if only.is_unified => {
                let is_in_scope = Path::new(&only.base).ends_with(self.scope());
                Names {
                    // The attributes of a scope belong to systemd.
                    node: if is_in_scope { Vec::new() } else { vec![conf.slice.clone(), self.scope()] },
                    job: vec![if conf.job_id_paths { job } else { sluid(launch.sluid) }],
                    step: vec![step, "user".to_owned()],
                }
            }
            _ => Names {
                node: vec![self.shared_as.as_ref().map_or("slurm".to_owned(), |node| format!("slurm_{node}"))],
                job: vec![format!("uid_{}", launch.user().unwrap_or(0)), job],
                step: vec![step],
            },
        }
    }
}
