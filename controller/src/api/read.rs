//! Reads: linearizable on every replica. If the caller says so, this replica's own state is read instead, and the answer says how old
//! it may be.

use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::Series;
use muster_proto::wire::{
    Age, JobList, ListHistory, ListJobs, ListPartitions, ListSteps, NodeList, Reply, ShareList, reply, request,
};
use prost::Message;
use tokio::time::Instant;

use super::call::{ApiReply, ApiResult, Call, read_index, too_many_unread};
use crate::context::{ControllerContext, ReplicaContext};
use crate::listing::{EncodedListing, ListingKey, ListingSource, encode};
use crate::request::{Refusal, is_continuation, normalize};
use crate::services::limits::ReservedMemory;
use crate::state::AGE_MS_MAX;
use crate::views;

/// How often a listing is built again if the configuration changes during the build.
const BUILDS_MAX: usize = 3;
/// To select a page from so many jobs takes less work than to write one of them as JSON.
const SELECTED_JOBS_A_ROW: usize = 10;

impl Call<'_> {
    pub(super) async fn read(&self, mut body: request::Body) -> Result<ApiReply, Refusal> {
        normalize(&mut body)?;
        // `PrivateData` must not shorten this list: its reader ends all work that has no job.
        if matches!(&body, request::Body::ListJobs(it) if it.only_awaiting_release) {
            self.caller.require_admin()?;
        }
        if !self.controller.limits.answers.has_room(self.caller.holder()) {
            return Err(too_many_unread(self.controller));
        }
        // Only the leader knows which replicas answer, how far they are, and the load of nodes. `sdiag` is about the leader.
        let needs_leader = matches!(
            body,
            request::Body::ListReplicas(_)
                | request::Body::ListNodes(_)
                | request::Body::ListIdleGpus(_)
                | request::Body::Stats(_)
        );
        let age = if self.caller.stale { Some(self.age()?) } else { None };
        if needs_leader && !self.caller.local && age.is_none() {
            self.require_leader()?;
        }
        match subject(&body) {
            Some(subject) => {
                let wants_partitions = matches!(&body, request::Body::ListNodes(it) if it.with_partitions);
                let mut body = body;
                if let request::Body::ListJobs(ListJobs { without_hidden: true, of_other_groups, .. })
                | request::Body::ListSteps(ListSteps { without_hidden: true, of_other_groups, .. }) = &mut body
                {
                    *of_other_groups = views::of_other_groups(self.controller, self.member, self.caller).await;
                }
                let mut listing = self.listing(subject, body, age).await?;
                if wants_partitions {
                    listing = listing.merged_with(&self.partitions_of_node_list().await?);
                }
                Ok(ApiReply::Shared(listing))
            }
            None => {
                if !self.reads_own() {
                    self.read_index().await?;
                }
                self.read_short(body).await.map(|body| ApiReply::Own(body, age))
            }
        }
    }

    /// They depend on the caller's groups, so they are no part of the shared listing.
    async fn partitions_of_node_list(&self) -> Result<Reply, Refusal> {
        let all = ListPartitions::default();
        let partitions = Some(views::partitions(self.controller, self.member, self.caller, &all).await?);
        Ok(Reply { body: Some(reply::Body::Nodes(NodeList { partitions, ..NodeList::default() })), age: None })
    }

    /// Whether this replica's own state is read, without asking the quorum.
    fn reads_own(&self) -> bool {
        self.caller.local || self.caller.stale
    }

    /// How old this replica's own state may be. A state older than a day is not shown.
    fn age(&self) -> Result<Age, Refusal> {
        let wall_ms = (self.controller.platform.wall_ms)();
        let age = self.member.freshness.age(&self.member.local, self.controller.name(), wall_ms);
        if age.old_ms_max <= AGE_MS_MAX {
            return Ok(age);
        }
        let why = format!("the state of controller {} may be more than a day old", self.controller.name());
        Err(Refusal::with(errno::ESLURM_INTERNAL, why))
    }

    /// A listing, which is shared with identical requests ([`crate::listing`]).
    async fn listing(
        &self,
        subject: &'static str,
        body: request::Body,
        age: Option<Age>,
    ) -> Result<EncodedListing, Refusal> {
        let mut query = Vec::with_capacity(body.encoded_len());
        body.encode(&mut query);
        for _ in 0..BUILDS_MAX {
            let visibility = self.member.visibility(self.caller, subject);
            let key = ListingKey {
                query: query.clone(),
                own: self.reads_own(),
                visibility: visibility.clone(),
                config: config_version(self.member),
                admin: self.caller.admin,
            };
            let (controller, member) = (self.controller.clone(), self.member.clone());
            let listing = Listing { controller, member, body: body.clone(), key: key.clone() };
            let (listings, runtime) = match reads_disk(&body) {
                true => (&self.controller.history_listings, self.controller.settings.history_handle()),
                false => (&self.controller.listings, self.controller.settings.listing_handle()),
            };
            let answer = listings.answer(&runtime, self.caller.holder(), key, listing).await;
            // This replica may have learnt only now that the caller's rights have changed.
            if self.member.visibility(self.caller, subject) != visibility {
                continue;
            }
            match answer? {
                Some(answer) => {
                    if !self.caller.admin {
                        let rows = charged_rows(&body, answer.rows, self.caller.page_rows);
                        self.controller.limits.charge_rows(self.caller.uid, rows, Instant::now());
                    }
                    return Ok(answer.with_age(age));
                }
                None => continue,
            }
        }
        Err(Refusal::busy("the configuration is changing"))
    }

    async fn read_short(&self, body: request::Body) -> ApiResult {
        use reply::Body as Reply;
        use request::Body;
        let (controller, member, caller) = (self.controller, &**self.member, self.caller);
        Ok(match body {
            Body::ListPartitions(request) => {
                Reply::Partitions(views::partitions(controller, member, caller, &request).await?)
            }
            Body::ListReservations(_) => Reply::Reservations(views::reservations(controller, member, caller).await?),
            Body::ListLicenses(_) => Reply::Licenses(views::licenses(member)),
            Body::ListPowerRules(_) => Reply::PowerRules(views::power_rules(member, caller)?),
            Body::ReadCrontab(request) => Reply::Script(self.crontab(request.user)?),
            Body::ListTriggers(_) => Reply::Triggers(self.triggers()),
            Body::ListAudit(request) => self.list_audit(request).await?,
            Body::ShowConfig(_) => Reply::Config(views::config_text(controller, member, caller).await?),
            Body::ConfigVersions(request) => {
                Reply::ConfigVersions(views::config_versions(controller, member, caller, &request)?)
            }
            Body::ReadScript(request) => Reply::Script(views::script(controller, member, caller, request)?),
            Body::Stats(request) => Reply::Stats(views::stats(controller, member, caller, &request).await?),
            Body::ListReplicas(_) => Reply::Replicas(views::replicas_for(controller, member, caller)),
            Body::ListAdoptions(_) => Reply::Adoptions(views::adoptions(member, caller)?),
            Body::ListFences(request) => Reply::Fences(views::fences(member, caller, &request)?),
            Body::WhyJob(request) => {
                Reply::JobWhy(views::why(controller, self.member, caller, &request.target.unwrap_or_default()).await?)
            }
            Body::ListAccounting(request) => Reply::Accounting(views::accounting(member, caller, &request)),
            Body::PlanAccounting(request) => {
                let origin = caller.origin(&self.caller_name().await);
                Reply::AccountingPlan(views::accounting_plan(member, &origin, &request)?)
            }
            Body::ListIdleGpus(request) => {
                Reply::IdleGpus(views::idle_gpus(controller, member, caller, &request).await?)
            }
            Body::JobNodes(request) => Reply::NodeAddresses(views::job_nodes(member, caller, &request)?),
            // Listings, changes and waits were routed before.
            _ => return Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR)),
        })
    }
}

/// The words of `PrivateData` for a listing with up to one row for each job, node or association; `None`: a short one.
fn subject(body: &request::Body) -> Option<&'static str> {
    use request::Body;
    match body {
        Body::ListJobs(_) | Body::ListHistory(_) | Body::ListSteps(_) => Some("jobs"),
        Body::ListPriorities(_) => Some("jobs"),
        Body::ListNodes(_) => Some("nodes"),
        Body::ListShares(_) | Body::ReportUsage(_) => Some("usage"),
        Body::ListRecords(request) => Some(match request.series() {
            Series::NodeEvents | Series::ClusterEvents => "events",
            Series::Reservations => "reservations",
            Series::Transactions | Series::UserTransactions | Series::Deletions => "accounts,jobs,users",
        }),
        _ => None,
    }
}

/// Such a listing may be long and may wait for the disk. It has a thread and places of its own, so that it delays no other.
fn reads_disk(body: &request::Body) -> bool {
    use request::Body;
    matches!(body, Body::ListHistory(_) | Body::ReportUsage(_) | Body::ListRecords(_))
}

/// A page of the queue costs less than all of it. Rows from the disk cost nothing, or they would delay the user's next submit.
fn charged_rows(body: &request::Body, rows: usize, page_rows: Option<usize>) -> usize {
    match (body, page_rows) {
        _ if reads_disk(body) => 0,
        (request::Body::ListJobs(_), Some(sent)) => sent.clamp(rows / SELECTED_JOBS_A_ROW, rows),
        _ => rows,
    }
}

fn jobs_reply(list: JobList, is_packed: bool) -> reply::Body {
    if is_packed { reply::Body::PackedJobs(list.encode_to_vec().into()) } else { reply::Body::Jobs(list) }
}

fn config_version(member: &ReplicaContext) -> u64 {
    member.config().map_or(0, |config| config.version)
}

/// A listing that may be built.
struct Listing {
    controller: Arc<ControllerContext>,
    member: Arc<ReplicaContext>,
    body: request::Body,
    key: ListingKey,
}

impl Listing {
    async fn encode(&self, mut memory: ReservedMemory) -> Result<EncodedListing, Refusal> {
        use reply::Body as Reply;
        use request::Body;
        let (controller, member, visibility) = (&self.controller, &*self.member, &self.key.visibility);
        match &self.body {
            Body::ListJobs(request) => {
                let (rows, list) = views::jobs(member, visibility, request).await;
                encode(memory, rows, jobs_reply(list, request.packed)).await
            }
            Body::ListNodes(request) => {
                let (rows, list) = views::nodes(controller, member, visibility, request).await?;
                encode(memory, rows, Reply::Nodes(list)).await
            }
            Body::ListHistory(request @ ListHistory { page: Some(start), .. }) => {
                let (rows, list) = views::history_page(member, visibility, request, start).await?;
                encode(memory, std::iter::once(rows), jobs_reply(list, request.packed)).await
            }
            Body::ListHistory(request) => {
                let (rows, list) = views::whole_history(member, visibility, request, &mut memory).await?;
                encode(memory, rows.into_iter(), jobs_reply(list, request.packed)).await
            }
            Body::ListSteps(request) => {
                let (rows, list) = views::steps(member, visibility, request).await;
                encode(memory, rows, Reply::Steps(list)).await
            }
            Body::ListPriorities(request) => {
                let (rows, list) = views::priorities(member, visibility, request).await;
                encode(memory, rows, Reply::Priorities(list)).await
            }
            Body::ReportUsage(request) => {
                let (rows, report) = views::report(member, visibility, request, &mut memory).await?;
                encode(memory, rows, Reply::UsageReport(report)).await
            }
            Body::ListRecords(request) => {
                let (rows, list) = views::records(member, visibility, request)?;
                encode(memory, rows, Reply::Records(list)).await
            }
            Body::ListShares(request) => {
                let rows = views::shares(member, visibility, request);
                encode(memory, rows.into_iter(), Reply::Shares(ShareList::default())).await
            }
            _ => Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR)),
        }
    }
}

impl ListingSource for Listing {
    async fn commit_index(&self) -> Result<u64, Refusal> {
        match self.key.own {
            true => Ok(self.applied_index()),
            false => read_index(&self.member).await,
        }
    }

    fn applied_index(&self) -> u64 {
        self.member.local.applied()
    }

    fn is_worth_keeping(&self) -> bool {
        !is_continuation(&self.body)
    }

    async fn build(self) -> Result<Option<EncodedListing>, Refusal> {
        let listing = self.encode(self.controller.limits.answers.begin(self.key.admin)).await;
        // If `PrivateData` changed during the build, these rows may have to be hidden now.
        if config_version(&self.member) != self.key.config {
            return Ok(None);
        }
        listing.map(Some)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_of_the_queue_costs_less_than_its_listing_and_the_history_nothing() {
        let pages = [None, Some(0), Some(300), Some(usize::MAX)];
        let costs = |body| pages.map(|page_rows| charged_rows(&body, 1_000, page_rows));
        assert_eq!(costs(request::Body::ListJobs(Default::default())), [1_000, 100, 300, 1_000]);
        assert_eq!(costs(request::Body::ListSteps(Default::default())), [1_000; 4]);
        assert_eq!(costs(request::Body::ListHistory(Default::default())), [0; 4]);
    }
}
