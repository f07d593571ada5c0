//! The cluster in which `srun` works. Job ids are unique only within a cluster, so a step must go to that of its job.

use muster_dialect::options::Parsed;
use muster_proto::wire::Submit;

use crate::connect::{Clusters, Reporter, Site, Variables, wanted_clusters, working_cluster};
use crate::request::{ClientSide, choose_cluster};

/// For a job of its own. See [`choose_cluster`].
pub(super) fn of_new_job(
    site: &Site,
    wishes: &mut ClientSide,
    submit: impl FnOnce() -> Result<Submit, u8>,
    reporter: Reporter,
) -> Result<Option<Site>, u8> {
    if wishes.cluster.is_none() {
        wishes.cluster = working_cluster();
    }
    choose_cluster(site, wishes, submit, reporter)
}

/// For a step of the job `id`. `None`: the cluster of this host.
pub(super) fn of_job(
    site: &Site,
    id: &str,
    parsed: &Parsed,
    mine: &Variables,
    reporter: Reporter,
) -> Result<Option<Site>, u8> {
    let option = parsed.last("clusters").flatten();
    let is_around = [mine.get("SLURM_JOB_ID"), mine.get("SLURM_JOBID")].contains(&id.split('+').next());
    if parsed.has("jobid") && (option.is_some() || !is_around) {
        let Some(names) = wanted_clusters(parsed, "clusters").or_else(working_cluster) else { return Ok(None) };
        let named = site.named_cluster(&names, reporter)?;
        return Ok(Some(Clusters::connect_some(vec![named], reporter)?.answering.remove(0).0));
    }
    // The job may have inherited `SLURM_CLUSTERS` with several names, so that variable does not count.
    let working = working_cluster();
    let name = working.as_deref().unwrap_or(site.name());
    if option.is_some_and(|names| !names.split(',').any(|it| it.eq_ignore_ascii_case(name) || it == "all")) {
        reporter.error(&format!(
            "job {id} is in cluster {name}. For a job in another one, unset SLURM_JOB_ID and SLURM_JOBID"
        ));
        return Err(1);
    }
    working.map(|name| site.named_cluster(&name, reporter)).transpose()
}
