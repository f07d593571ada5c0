//! `sacctmgr archive` and `muster erase-user`. Each request is one part, and may be repeated.

use std::collections::BTreeMap;

use muster_dialect::conf::{Records, Retention};
use muster_dialect::errno;
use muster_model::cluster::audit::Description;
use muster_proto::durable::{ArchivePart, EditHistory, command::Body};
use muster_proto::wire::{ErasedUser, PurgeHistory, reply};

use super::call::{ApiResult, Call, done};
use super::disk_space::Purpose;
use crate::purge::{Plan, load, purge_part};
use crate::request::Refusal;

impl Call<'_> {
    pub(super) async fn purge_history(&self, request: PurgeHistory) -> ApiResult {
        self.require_editor().await?;
        let (plan, description) = match &request.user {
            Some(user) => (self.plan_erasure(user)?, Description::of("erase-user").field("uid", user.uid)),
            None => {
                let configured = self.member.config().map(|config| config.conf.retention.clone()).unwrap_or_default();
                let retention = with_keys(configured, &request.keys).map_err(refused)?;
                let said = request
                    .keys
                    .iter()
                    .fold(Description::of("purge"), |said, (key, value)| said.flag(&format!("{key}={value}"), true));
                (Plan::by_age(self.controller, self.member, &retention), said)
            }
        };
        if request.position.is_none() {
            self.record(description, 0, "").await;
        }
        let part = purge_part(self.controller, self.member, &plan, request.position.unwrap_or_default()).await?;
        match part.damage {
            Some(why) => Err(Refusal::with(errno::ESLURM_INTERNAL, why)),
            None => Ok(reply::Body::Purged(part.purged)),
        }
    }

    pub(super) async fn load_archive(&self, part: ArchivePart) -> ApiResult {
        self.require_editor().await?;
        self.check_disk_space(&Body::EditHistory(EditHistory::default()), Purpose::NewWork).await?;
        Ok(done(String::new(), load(self.member, part).await?, 0))
    }

    async fn require_editor(&self) -> Result<(), Refusal> {
        self.require_admin_host()?;
        self.require_leader()?;
        self.read_index().await?;
        Ok(())
    }

    /// Jobs and associations would bring the user back into the history.
    fn plan_erasure(&self, user: &ErasedUser) -> Result<Plan, Refusal> {
        let why = self.member.local.read(|cluster| match () {
            // Usage of the whole site has an empty name.
            () if user.name.is_empty() => Some("the user has no name"),
            () if cluster.jobs.of_user_after(user.uid, 0).next().is_some() => {
                Some("squeue -t all still lists jobs of this user: cancel them, and wait for MinJobAge")
            }
            () if cluster.accounting.users.contains_key(&user.name) => Some("run \"sacctmgr delete user\" first"),
            () => None,
        });
        why.map_or_else(|| Ok(Plan::of_user(user)), |why| Err(refused(why.to_owned())))
    }
}

/// Each `Archive…` key in `keys` turns that archive on.
fn with_keys(mut retention: Retention, keys: &BTreeMap<String, String>) -> Result<Retention, String> {
    for (key, value) in keys {
        match Records::KEYS.into_iter().find(|(_, purge, archive)| key == purge || key == archive) {
            Some((records, purge, _)) if key == purge => {
                retention.ages.insert(records, value.parse().map_err(|why| format!("{key} {why}"))?);
            }
            Some((records, ..)) => _ = retention.archived.insert(records),
            None if key == "ArchiveDir" => retention.directory.clone_from(value),
            None => return Err(format!("{key} is not supported by this version")),
        }
    }
    match () {
        () if retention.ages.is_empty() => {
            Err("nothing is purged without a Purge…After, here or in slurm.conf".to_owned())
        }
        () if !retention.archived.is_empty() && !retention.directory.starts_with('/') => {
            Err("an archive needs Directory= with an absolute path on the leader's host".to_owned())
        }
        () => Ok(retention),
    }
}

fn refused(why: String) -> Refusal {
    Refusal::with(errno::SLURM_ERROR, why)
}
