//! `--bcast`: copies the program, and with `--send-libs` its libraries, to the nodes of the step.

use std::path::Path;

use muster_dialect::pattern::broadcast_name;
use muster_dialect::step::StepId;
use muster_fields::request::OptionError;
use muster_proto::durable::StepSpec;
use muster_proto::wire::{NodeAddresses, StepMade};

use crate::commands::sbcast::{copy, copy_libraries};
use crate::connect::{Reach, Reporter, Site, Variables};
use crate::request::Draft;

#[derive(Clone, Debug)]
pub(super) struct Broadcast {
    pub(super) program: String,
    /// The path on the nodes, or its beginning.
    destination: String,
    is_named_by_node: bool,
    libraries: Vec<String>,
    library_directory: String,
    compress: bool,
}

impl Broadcast {
    /// Changes the step so that it runs the copy. `given` is the value of `--bcast`.
    pub(super) fn plan(
        program: String,
        given: &str,
        draft: &Draft,
        site: &Site,
        spec: &mut StepSpec,
    ) -> Result<Self, OptionError> {
        let (options, parameters) = (&draft.client.launch, &site.config.bcast_parameters);
        let is_named_by_node = given.is_empty() || given.ends_with('/');
        let given = parameters.get("destdir").filter(|_| given.is_empty()).map_or(given, String::as_str);
        let path = Path::new(&spec.exec.work_dir).join(given);
        let destination = if is_named_by_node { path.join("slurm_bcast_") } else { path }.display().to_string();
        // The environment is sent before the step has a number.
        let unique = if is_named_by_node { format!("{}.{}", spec.srun_host, spec.srun_pid) } else { String::new() };
        let library_directory = format!("{destination}{unique}_libs");
        let libraries = options.transfer.libraries(&program, &site.config)?;
        let compress = options.transfer.compresses(&site.config, Reporter::new("srun"));
        if !spec.multi_prog {
            (spec.exec.args[0], spec.program_by_node) = (destination.clone(), is_named_by_node);
        }
        Ok(Self { program, destination, is_named_by_node, libraries, library_directory, compress })
    }

    /// Lets the tasks find the copied libraries first.
    pub(super) fn name(&self, environment: &mut Variables) {
        if !self.libraries.is_empty() {
            let rest =
                environment.get("LD_LIBRARY_PATH").filter(|rest| !rest.is_empty()).map(|rest| format!(":{rest}"));
            environment.set("LD_LIBRARY_PATH", format!("{}{}", self.library_directory, rest.unwrap_or_default()));
        }
    }

    /// Returns the errors of the first file that did not reach all nodes.
    pub(super) async fn carry_out(&self, reach: &Reach, step: &StepMade) -> Vec<String> {
        let nodes = NodeAddresses { nodes: step.places.clone(), sluid: step.sluid, attempt: step.attempt };
        let errors = copy_libraries(reach, &nodes, &self.libraries, &self.library_directory, self.compress).await;
        if !errors.is_empty() {
            return errors;
        }
        let path_on = |node: &str| match self.is_named_by_node {
            true => broadcast_name(&self.destination, step.job_id, StepId(step.step_id), node),
            false => self.destination.clone(),
        };
        copy(reach, &nodes, &self.program, path_on, false, self.compress).await
    }
}
