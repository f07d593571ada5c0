//! Runs the prolog or the epilog of a job, with its private namespace, and reports the result.

use muster_dialect::step::StepId;
use muster_model::agent::{AttemptKey, Input, StepKey};
use muster_proto::wire::PrepareAttempt;
use tracing::warn;

use super::Supervisors;
use crate::containment::cgroup::hook::HookGroups;
use crate::hooks::{Hook, HookContext};
use crate::step_protocol::messages::Launch;
use crate::supervisors::cleanup;
use crate::supervisors::context::Context;
use crate::supervisors::namespaces::JobNamespace;

impl Supervisors {
    pub(super) fn run_hook(&self, hook: Hook, attempt: AttemptKey, prepare: PrepareAttempt) {
        let context = self.context.clone();
        context.names.learn(attempt, prepare.facts.as_ref());
        self.spawn(context.names.of_attempt(attempt), async move {
            if hook == Hook::Epilog && !context.writers.of(attempt).is_empty() {
                // A job without steps may still have files that are being written.
                cleanup::end_attempt(&context, attempt).await;
            }
            let settings = context.settings();
            let (node_name, slurm_conf) = (&settings.node_name[..], &settings.slurm_conf[..]);
            let site = &HookContext { hooks: &settings.hooks, node_name, slurm_conf };
            let namespace = JobNamespace { context: &context, site, attempt, prepare: &prepare };
            if hook == Hook::Epilog {
                namespace.end().await;
                // On a node that is out of service, this check releases the GPUs, so that the epilog can reset them.
                context.gpus.on_job_ended(attempt);
                context.check_gpus().await;
            }
            let ran = site.run(hook, &prepare, job_groups(&context, hook, attempt, &prepare)).await;
            let mut epilog_failure = None;
            if hook == Hook::Prolog && ran.is_err() {
                // It takes back what the prolog has set up. The refusal frees the node, so it has to wait for the result.
                epilog_failure = site.run(Hook::Epilog, &prepare, None).await.err();
            }
            let failure = match ran {
                Ok(()) if hook == Hook::Prolog => namespace.create().await.err(),
                ran => ran.err(),
            };
            context
                .report(match hook {
                    Hook::Prolog => Input::PrologEnded { attempt, failure, epilog_failure },
                    Hook::Epilog => Input::EpilogEnded { attempt, failure },
                })
                .await;
        });
    }
}

/// Makes the cgroups for `PrologFlags=RunInJob`. If that fails, the programs run without them: they belong to the site.
fn job_groups(context: &Context, hook: Hook, attempt: AttemptKey, prepare: &PrepareAttempt) -> Option<HookGroups> {
    let settings = context.settings();
    if !settings.hooks.runs_in_job {
        return None;
    }
    // May wait: it runs on the spool's thread.
    let launch = context.launch_file(StepKey { attempt, step: StepId::EXTERN.0 }, 0);
    let launch = Launch { prepare: Some(Box::new(prepare.clone())), ..launch };
    let cgroups = settings.confinement.apply_to_extern(launch).confinement?.cgroups?;
    let made = match hook {
        Hook::Prolog => HookGroups::for_prolog(cgroups),
        Hook::Epilog => HookGroups::for_epilog(cgroups),
    };
    made.inspect_err(|e| warn!("RunInJob: {hook:?} runs outside of the job's cgroups: {e}")).ok()
}
