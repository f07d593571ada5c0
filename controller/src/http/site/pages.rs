//! Builds the pages and keeps them for a while, because their readers are not authenticated. Those that read every job are built
//! together.

use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::text::Text;
use super::{jobs, nodes, scheduler};
use crate::context::{ControllerContext, ReplicaContext};
use crate::views;

/// The paths below `/metrics/`.
pub(crate) const PAGES: [&str; 5] = ["jobs", "jobs-users-accts", "nodes", "partitions", "scheduler"];
/// Pages are kept for so many times as long as their build took, which so takes at most a tenth of a processor.
const KEPT_TIMES: u32 = 9;

/// See the module.
#[derive(Default)]
pub(crate) struct SitePages {
    of_nodes: Arc<Mutex<Option<Build>>>,
    others: Arc<Mutex<Option<Build>>>,
}

struct Build {
    pages: [Bytes; PAGES.len()],
    kept_until: Instant,
}

impl SitePages {
    /// The page at this position in [`PAGES`]. It is empty unless this controller leads.
    pub(crate) async fn get(&self, controller: &Arc<ControllerContext>, page: usize) -> Bytes {
        let empty = || Bytes::from(Text::default().finish());
        let Some(member) = controller.member().filter(|member| member.leads()) else { return empty() };
        let is_of_nodes = PAGES[page] == "nodes";
        let kept = if is_of_nodes { &self.of_nodes } else { &self.others };
        let (asked, mut last) = (Instant::now(), kept.clone().lock_owned().await);
        if let Some(build) = last.as_ref().filter(|build| asked <= build.kept_until) {
            return build.pages[page].clone();
        }
        // The task has the lock, so a reader that disconnects does not cause a second build beside this one.
        let (runtime, controller) = (controller.settings.listing_handle(), controller.clone());
        let built = runtime.spawn(async move {
            let began = Instant::now();
            let pages = build(&controller, &member, is_of_nodes).await;
            last.insert(Build { pages, kept_until: Instant::now() + began.elapsed() * KEPT_TIMES }).pages[page].clone()
        });
        built.await.unwrap_or_else(|_| empty())
    }
}

/// The page of nodes, or all others. The rest is empty.
async fn build(controller: &ControllerContext, member: &ReplicaContext, is_of_nodes: bool) -> [Bytes; PAGES.len()] {
    let mut texts: [Text; PAGES.len()] = Default::default();
    let [of_jobs, of_users, of_nodes, of_partitions, of_scheduler] = &mut texts;
    let all_nodes = views::node_census(controller, member).await;
    if is_of_nodes {
        nodes::of_all(of_nodes, &all_nodes);
    } else {
        let all_jobs = views::job_census(member).await;
        jobs::of_all(of_jobs, &all_jobs);
        jobs::of_users_and_accounts(of_users, &all_jobs);
        nodes::of_partitions(of_partitions, all_jobs.partitions.keys(), &all_nodes);
        jobs::of_partitions(of_partitions, &all_jobs);
        scheduler::write(of_scheduler, controller, member, &all_jobs.all);
    }
    texts.map(|text| text.finish().into())
}
