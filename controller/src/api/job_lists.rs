//! Takes the items that cannot serve out of a job's lists, so that they do not spoil the others.

use muster_dialect::conf::EnforcePartLimits;
use muster_proto::durable::JobSpec;

use super::call::Call;

impl Call<'_> {
    /// As in Slurm, a job for several partitions loses those that take no jobs, unless it has to fit all of them.
    pub(super) fn drop_closed_partitions(&self, spec: &mut JobSpec) {
        // The job of a crontab would lose them for all later runs.
        if !spec.policy.partitions.contains(',') || spec.cron {
            return;
        }
        if self.member.config().is_some_and(|it| it.conf.enforce_part_limits == EnforcePartLimits::All) {
            return;
        }
        let open: Vec<&str> = self.member.local.read(|cluster| {
            // Apply refuses an unknown name.
            let is_kept = |name: &&str| cluster.partitions.get(name).is_none_or(|it| it.state.accepts_jobs());
            spec.policy.partitions.split(',').filter(is_kept).collect()
        });
        // An empty list would mean the default partition.
        if open.iter().any(|name| !name.is_empty()) {
            spec.policy.partitions = open.join(",");
        }
    }
}

/// People write a blank after a comma, or a comma at the end.
pub(super) fn trim_mail_addresses(spec: &mut JobSpec) {
    let addresses = spec.notify.mail_user.split(',').map(str::trim).filter(|address| !address.is_empty());
    spec.notify.mail_user = addresses.collect::<Vec<_>>().join(",");
}
