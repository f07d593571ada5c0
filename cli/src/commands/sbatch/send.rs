//! Sends the job, and prints the result.

use muster_channel::CallError;
use muster_proto::durable::JobSpec;
use muster_proto::wire::{Submit, Submitted, reply, request};

use super::wait;
use crate::connect::{
    Client, Refusal, Reporter, block_on, is_large, local, refusal, send_ahead, submission_failed, to_stdout,
};
use crate::request::{ClientSide, filter};

/// A job, ready to be sent.
#[derive(Clone, Debug)]
pub(crate) struct Submission {
    pub job: JobSpec,
    /// Further components of a heterogeneous job.
    pub components: Vec<JobSpec>,
    pub script: Vec<u8>,
    pub environment: Vec<u8>,
    pub client: ClientSide,
}

impl Submission {
    /// Submits, prints, and waits if asked to. The exit code.
    pub(crate) fn carry_out(self, client: &Client, cluster: &str, reporter: Reporter) -> u8 {
        let wishes = self.client.clone();
        let partitions = self.job.policy.partitions.clone();
        match self.submit(client) {
            Ok(submitted) if wishes.test_only => {
                warn(&submitted, reporter);
                if !wishes.quiet {
                    reporter.info(&would_start(&submitted, wishes.cluster.as_deref()));
                }
                0
            }
            Ok(submitted) => {
                warn(&submitted, reporter);
                filter::post_submit(submitted.job_id, None);
                if !wishes.quiet && !to_stdout(&announcement(&submitted, &wishes, cluster)) {
                    return refusal::failed();
                }
                if wishes.wait { block_on(wait::for_end(client, &submitted, reporter)) } else { 0 }
            }
            Err(error) => report(&error, &wishes, &partitions, reporter),
        }
    }

    pub(crate) fn into_request(self) -> Submit {
        Submit {
            spec: Some(self.job),
            components: self.components,
            script: self.script.into(),
            environment: self.environment.into(),
            test_only: self.client.test_only,
        }
    }

    fn submit(mut self, client: &Client) -> Result<Submitted, CallError> {
        if is_large(&self.script) || is_large(&self.environment) {
            block_on(async {
                self.job.script = send_ahead(client, self.job.identity.uid, &mut self.script).await?;
                self.job.exec.environment = send_ahead(client, self.job.identity.uid, &mut self.environment).await?;
                Ok::<_, CallError>(())
            })?;
        }
        match block_on(client.call(request::Body::Submit(self.into_request())))? {
            reply::Body::Submitted(submitted) => Ok(submitted),
            _ => Err(refusal::unexpected()),
        }
    }
}

fn announcement(submitted: &Submitted, wishes: &ClientSide, cluster: &str) -> String {
    let id = submitted.job_id;
    match (wishes.parsable, &wishes.cluster) {
        (true, Some(_)) => format!("{id};{cluster}\n"),
        (true, None) => format!("{id}\n"),
        (false, Some(_)) => format!("Submitted batch job {id} on cluster {cluster}\n"),
        (false, None) => format!("Submitted batch job {id}\n"),
    }
}

/// The message of `--test-only`. The stray `a` is Slurm's.
fn would_start(submitted: &Submitted, cluster: Option<&str>) -> String {
    let place = cluster.map(|name| format!(" on cluster {name}")).unwrap_or_default();
    format!(
        "Job {} to start at {}{place} a using {} processors on nodes {} in partition {}",
        submitted.job_id,
        local(submitted.estimated_start_ms),
        submitted.estimated_cpus,
        submitted.estimated_nodes,
        submitted.partition,
    )
}

/// Lines that the cluster wants the user to read.
pub(crate) fn warn(submitted: &Submitted, reporter: Reporter) {
    if !submitted.message.is_empty() {
        reporter.verbatim().info(submitted.message.trim_end());
    }
}

fn report(error: &CallError, wishes: &ClientSide, partitions: &str, reporter: Reporter) -> u8 {
    let refusal = Refusal::of(error, &wishes.unknown_submit()).about_partition(partitions);
    if wishes.test_only {
        reporter.verbatim().error(&refusal.filter.message);
        refusal.before.iter().for_each(|line| reporter.error(line));
        reporter.bare(&format!("allocation failure: {}", refusal.text));
        return refusal::failed();
    }
    refusal.report(reporter, &submission_failed(reporter.program, &refusal.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(parsable: bool, cluster: Option<&str>) -> String {
        let wishes = ClientSide { parsable, cluster: cluster.map(str::to_owned), ..ClientSide::default() };
        announcement(&Submitted { job_id: 7, ..Submitted::default() }, &wishes, "base")
    }

    #[test]
    fn announcements_are_what_scripts_parse() {
        assert_eq!(said(false, None), "Submitted batch job 7\n");
        assert_eq!(said(true, None), "7\n");
        assert_eq!(said(true, Some("base")), "7;base\n");
    }
}
