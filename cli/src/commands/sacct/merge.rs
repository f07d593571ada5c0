//! One listing of the jobs of several clusters, mixed by the time of their submission.

use std::sync::Arc;

use super::ask::print;
use super::kept::KeptRuns;
use super::query::HistoryQuery;
use crate::connect::{Clusters, Reach, Reporter};
use crate::listing::Options;

/// `own` is the cluster of this host, which a document in JSON names. Returns the exit code.
pub(super) async fn run(
    clusters: &Clusters,
    own: &Reach,
    query: &Arc<HistoryQuery>,
    options: Options<'_>,
    reporter: Reporter,
) -> u8 {
    let mut all = Vec::new();
    let mut code = 0;
    for (_, reach) in &clusters.answering {
        match KeptRuns::read(reach, query, options).await {
            Ok(kept) => all.push(kept),
            Err(refusal) => code = refusal.report(reporter, &format!("cluster {}: {}", reach.cluster, refusal.text)),
        }
    }
    let mut runs: Vec<_> = all.iter().flat_map(|kept| kept.runs.iter().map(move |run| (kept, run))).collect();
    // The sort is stable, so in a tie the first cluster comes first.
    runs.sort_by_key(|(_, run)| run.submission.submit_ms);
    code.max(print(own, query, options, runs.into_iter()))
}
