//! Runs a program of the site whose result decides nothing.

use std::path::Path;
use std::time::Duration;

use super::ControllerContext;
use crate::services::program::{ProgramCall, ProgramKind};

impl ControllerContext {
    /// Runs the program that the key of `kind` names in the version in force, if it names one. A failure is logged.
    pub(crate) async fn run_program_of(&self, kind: ProgramKind, arguments: &[String], limit: Duration) {
        let Some(config) = self.member().and_then(|member| member.config()) else { return };
        let Some(path) = kind.path_in(&config.conf) else { return };
        let variables = [("SLURM_CONF".to_owned(), config.files.root().to_owned())];
        let call = ProgramCall { kind, program: Path::new(&path), arguments, variables: &variables, limit, user: None };
        let result = self.settings.programs.run(call).await.map_err(|why| why.to_string());
        match &result {
            Ok(()) => tracing::info!(arguments = arguments.first(), "{} completed successfully", kind.key()),
            Err(why) => tracing::warn!(arguments = arguments.first(), "{} failed: {why}", kind.key()),
        }
        self.health.troubles.record_run(kind.key(), result);
    }
}
