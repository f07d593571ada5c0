//! Questions for records, each with the answer of its kind.

use muster_channel::CallError;
use muster_dialect::hostlist;
use muster_fields::own::{AccountTree, IdleGpus, JobRecords};
use muster_fields::records::{Job, PackedJobs};
use muster_proto::durable::JobTarget;
use muster_proto::wire::{
    JobList, ListHistory, ListIdleGpus, ListJobs, ListNodes, ListPartitions, ListPriorities, ListRecords,
    ListReservations, ListShares, ListSteps, LiveUse, MeasureJobs, NodeList, PartitionInfo, PriorityList, RecordList,
    ReportUsage, ReservationList, ShareInfo, StepList, UsageReport, reply, request,
};
use prost::DecodeError;

use super::{Client, Refusal, unexpected};

/// Names that are folded together. One range of a host list cannot have all nodes of the largest cluster.
const FOLDED_NAMES_MAX: usize = 10_000;

impl Client {
    pub(crate) async fn jobs(&self, question: ListJobs) -> Result<JobList, Refusal> {
        match self.call(request::Body::ListJobs(question)).await {
            Ok(reply::Body::Jobs(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    /// For a long listing.
    pub(crate) async fn packed_jobs(&self, question: ListJobs, cluster: &str) -> Result<PackedJobs, Refusal> {
        let body =
            request::Body::ListJobs(ListJobs { packed: true, shares_parts: true, shares_records: true, ..question });
        packed(self.call(body).await, cluster)
    }

    /// One page of [`Client::read_history`].
    pub(super) async fn history_page(&self, question: ListHistory, cluster: &str) -> Result<PackedJobs, Refusal> {
        let body = request::Body::ListHistory(question);
        packed(self.call(body).await, cluster)
    }

    /// The runs of a few jobs with their steps, also if they ended long ago.
    pub(crate) async fn history(&self, question: ListHistory) -> Result<JobList, Refusal> {
        match self.call(request::Body::ListHistory(question)).await {
            Ok(reply::Body::Jobs(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    /// All that a job id means, from the queue and the history. `None`: there is no such job, or it is hidden.
    pub(crate) async fn job_records(&self, target: &JobTarget, cluster: &str) -> Result<Option<JobRecords>, Refusal> {
        let list = self.history(ListHistory { with_advice: true, ..JobRecords::question(target) }).await?;
        Ok(JobRecords::of(target, Job::all(list.jobs, list.now_ms, cluster)))
    }

    pub(crate) async fn account_tree(&self) -> Result<AccountTree, Refusal> {
        Ok(AccountTree::of(&self.usage(AccountTree::question()).await?.accounts))
    }

    pub(crate) async fn live_use(&self, question: MeasureJobs) -> Result<LiveUse, Refusal> {
        match self.call(request::Body::MeasureJobs(question)).await {
            Ok(reply::Body::LiveUse(live)) => Ok(live),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn idle_gpus(&self, question: ListIdleGpus) -> Result<IdleGpus, Refusal> {
        match self.call(request::Body::ListIdleGpus(question)).await {
            Ok(reply::Body::IdleGpus(list)) => Ok(list.into()),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn steps(&self, question: ListSteps) -> Result<StepList, Refusal> {
        match self.call(request::Body::ListSteps(question)).await {
            Ok(reply::Body::Steps(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn nodes(&self) -> Result<NodeList, Refusal> {
        self.nodes_of("").await
    }

    /// Those of these nodes that exist. No names mean all nodes.
    pub(crate) async fn named_nodes(&self, names: impl IntoIterator<Item = &String>) -> Result<NodeList, Refusal> {
        let lists: Vec<String> = Vec::from_iter(names).chunks(FOLDED_NAMES_MAX).map(hostlist::fold).collect();
        self.nodes_of(&lists.join(",")).await
    }

    /// The nodes of a host list. An empty list means all.
    pub(super) async fn nodes_of(&self, list: &str) -> Result<NodeList, Refusal> {
        let question = ListNodes { names: list.to_owned(), ..ListNodes::default() };
        match self.call(request::Body::ListNodes(question)).await {
            Ok(reply::Body::Nodes(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    /// Both in one request.
    pub(crate) async fn nodes_and_partitions(&self) -> Result<(NodeList, Vec<PartitionInfo>), Refusal> {
        let question = ListNodes { with_partitions: true, ..ListNodes::default() };
        let mut list = match self.call(request::Body::ListNodes(question)).await {
            Ok(reply::Body::Nodes(list)) => list,
            other => return Err(refusal(other)),
        };
        let sent = list.partitions.take().ok_or_else(|| refusal(Err(unexpected())))?;
        Ok((list, sent.partitions))
    }

    pub(crate) async fn reservations(&self) -> Result<ReservationList, Refusal> {
        match self.call(request::Body::ListReservations(ListReservations {})).await {
            Ok(reply::Body::Reservations(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn shares(&self, question: ListShares) -> Result<Vec<ShareInfo>, Refusal> {
        match self.call(request::Body::ListShares(question)).await {
            Ok(reply::Body::Shares(list)) => Ok(list.shares),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn records(&self, question: ListRecords) -> Result<RecordList, Refusal> {
        match self.call(request::Body::ListRecords(question)).await {
            Ok(reply::Body::Records(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn usage(&self, question: ReportUsage) -> Result<UsageReport, Refusal> {
        match self.call(request::Body::ReportUsage(question)).await {
            Ok(reply::Body::UsageReport(report)) => Ok(report),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn priorities(&self, question: ListPriorities) -> Result<PriorityList, Refusal> {
        match self.call(request::Body::ListPriorities(question)).await {
            Ok(reply::Body::Priorities(list)) => Ok(list),
            other => Err(refusal(other)),
        }
    }

    pub(crate) async fn partitions(&self) -> Result<Vec<PartitionInfo>, Refusal> {
        match self.call(request::Body::ListPartitions(ListPartitions::default())).await {
            Ok(reply::Body::Partitions(list)) => Ok(list.partitions),
            other => Err(refusal(other)),
        }
    }
}

impl From<DecodeError> for Refusal {
    fn from(_: DecodeError) -> Self {
        refusal(Err(unexpected()))
    }
}

fn packed(answer: Result<reply::Body, CallError>, cluster: &str) -> Result<PackedJobs, Refusal> {
    match answer {
        Ok(reply::Body::PackedJobs(list)) => Ok(PackedJobs::read(list, cluster)?),
        other => Err(refusal(other)),
    }
}

fn refusal(answer: Result<reply::Body, CallError>) -> Refusal {
    Refusal::of(&answer.err().unwrap_or_else(unexpected), "the listing")
}
