//! Records of the completion feed.

use std::sync::Arc;

use muster_fields::completion::Completion;
use muster_fields::records;
use muster_model::cluster::Job;
use muster_proto::durable::JobRow;
use muster_proto::wire::JobInfo;
use prost::Message;

use super::context::DisplayContext;
use super::job::info;
use crate::context::ReplicaContext;

/// Makes records from rows of the backlog.
pub(crate) struct Completions {
    context: DisplayContext,
    cluster: Arc<str>,
}

impl Completions {
    pub(crate) fn of(member: &ReplicaContext) -> Self {
        let cluster = member.local.read(|cluster| cluster.meta().cluster_name.as_str().into());
        Self { context: DisplayContext::of(member), cluster }
    }

    /// `None`: the row is damaged.
    pub(crate) fn record(&self, stored: &[u8]) -> Option<Completion> {
        let (context, job) = (&self.context, Job::of(JobRow::decode(stored).ok()?)?);
        let info = JobInfo { dependency: job.spec().dependency_text.clone(), ..info(context, &job) };
        let account = context.accounting.association(&job.spec().policy.account, "", "");
        let upwards = account.into_iter().flat_map(|it| context.accounting.lineage(it));
        Some(Completion {
            job: records::Job::new(info, context.now_ms, &self.cluster),
            parent_accounts: upwards.fold(String::new(), |path, it| format!("/{}{path}", it.row.account)),
            tracked_tres: context.inventory.tracked_tres.iter().map(ToString::to_string).collect(),
        })
    }
}
