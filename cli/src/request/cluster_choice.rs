//! `--clusters` of `sbatch`, `srun` and `salloc`: the one cluster that gets the job.
//!
//! The choice only asks when the job would start, which creates nothing. The job is then sent to that cluster and never to
//! another, whatever the answer is. So it exists at most once, also if the answer gets lost.

use futures::future::join_all;
use muster_channel::CallError;
use muster_proto::durable::JobSpec;
use muster_proto::wire::{Submit, reply, request};

use super::ClientSide;
use crate::connect::{Client, Clusters, Refusal, Reporter, Site, block_on, now_ms, refusal, send_ahead, unexpected};

/// A job that would start within this time starts at once. The clusters answer at different times, and by their own clocks.
const AT_ONCE_MS: u64 = 10_000;

/// Returns the cluster that `wishes` name, or of several the one that starts the job first, and leaves its name in `wishes`.
/// `None`: they name none. `submit` is called only if there is a choice. Errors are printed, and the `Err` is the exit code.
pub(crate) fn choose_cluster(
    site: &Site,
    wishes: &mut ClientSide,
    submit: impl FnOnce() -> Result<Submit, u8>,
    reporter: Reporter,
) -> Result<Option<Site>, u8> {
    let Some(names) = &wishes.cluster else { return Ok(None) };
    let mut sites = site.named_clusters(names, reporter)?;
    let chosen = if sites.len() == 1 {
        Clusters::connect_some(sites, reporter)?.answering.remove(0).0
    } else {
        let at = first_to_start(&sites, &submit()?, reporter)?;
        sites.swap_remove(at)
    };
    wishes.cluster = Some(chosen.name().to_owned());
    Ok(Some(chosen))
}

/// The request for an allocation, which has no script.
pub(crate) fn allocation_request(job: &JobSpec, components: &[JobSpec]) -> Submit {
    Submit { spec: Some(job.clone()), components: components.to_vec(), ..Submit::default() }
}

/// Returns its index. In a tie, the cluster of this host comes first, then the first by name.
fn first_to_start(sites: &[Site], submit: &Submit, reporter: Reporter) -> Result<usize, u8> {
    let at_once_ms = now_ms() + AT_ONCE_MS;
    let ask = async |site: &Site| {
        let reach = site.reach(reporter).map_err(|error| Refusal::of_failure(u32::MAX, &error.to_string()))?;
        let start_ms = estimated_start_ms(&reach.client, submit.clone()).await;
        start_ms.map_err(|error| Refusal::of(&error, "the start"))
    };
    let partitions = submit.spec.as_ref().map_or("", |spec| &spec.policy.partitions);
    let mut offers = Vec::new();
    for (at, (site, answer)) in sites.iter().zip(block_on(join_all(sites.iter().map(ask)))).enumerate() {
        match answer {
            Ok(start_ms) => offers.push((start_ms.max(at_once_ms) / 1_000, site.is_other(), at)),
            Err(refusal) => {
                let refusal = refusal.about_partition(partitions);
                reporter.verbatim().error(&refusal.filter.message);
                refusal.before.iter().for_each(|line| reporter.error(line));
                reporter.error(&format!("Problem with submit to cluster {}: {}", site.name(), refusal.text));
            }
        }
    }
    offers.into_iter().min().map(|(.., at)| at).ok_or_else(|| {
        reporter.error("Can't run on any of the specified clusters");
        refusal::failed()
    })
}

async fn estimated_start_ms(client: &Client, mut submit: Submit) -> Result<u64, CallError> {
    let spec = submit.spec.get_or_insert_default();
    let (mut script, mut environment) = (submit.script.to_vec(), submit.environment.to_vec());
    let parts = async {
        spec.script = send_ahead(client, spec.identity.uid, &mut script).await?;
        spec.exec.environment = send_ahead(client, spec.identity.uid, &mut environment).await?;
        Ok(())
    };
    client.promptly(parts).await?;
    let submit = Submit { script: script.into(), environment: environment.into(), test_only: true, ..submit };
    match client.call_promptly(request::Body::Submit(submit)).await? {
        // Without an estimate, any other cluster is better.
        reply::Body::Submitted(it) if it.estimated_start_ms == 0 => Ok(u64::MAX),
        reply::Body::Submitted(it) => Ok(it.estimated_start_ms),
        _ => Err(unexpected()),
    }
}
