//! Checks whether this node can run jobs: credentials can be read, its certificate is valid, steps can be started, and none has
//! outlived the lease. Each heartbeat tells the leader of a problem. The leader drains the node with that reason, and resumes
//! it when the problem is over.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::{CredentialCheck, Credentials, HealthState, Platform};
use tokio::sync::watch;
use tracing::{info, warn};

use crate::supervisors::Steps;

/// Between two checks. They are rare because the processors belong to jobs. Three in a row have to fail.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// Successive failures after which munged counts as broken: a minute. It has two threads, which any user of the node
/// can occupy for a while. The session with the leader and running jobs do not need it.
const CREDENTIAL_FAILURES_MIN: u32 = 12;

/// Starts the checks, and returns the current problem, or an empty text. The first check is over when this returns, and a
/// single failure counts in it. So a restart of the daemon does not lift a drain.
pub(crate) async fn start(
    platform: Platform,
    credentials: Arc<dyn Credentials>,
    steps: Arc<dyn Steps>,
) -> watch::Receiver<String> {
    let (problem, told) = watch::channel(String::new());
    let since_start = check_node(&platform, &*steps).await.err();
    tell(since_start.as_deref().unwrap_or_default(), &problem);
    muster_channel::spawn(check_loop(platform, credentials, steps, problem, since_start));
    told
}

/// Ends when the last receiver of `problem` is dropped.
async fn check_loop(
    platform: Platform,
    credentials: Arc<dyn Credentials>,
    steps: Arc<dyn Steps>,
    problem: watch::Sender<String>,
    mut since_start: Option<String>,
) {
    let check = CredentialCheck::new(credentials);
    let (mut credentials, mut node) = (HealthState::after(CREDENTIAL_FAILURES_MIN), HealthState::default());
    while !problem.is_closed() {
        credentials.add(check.run().await);
        let checked = check_node(&platform, &*steps).await;
        if checked.is_ok() {
            since_start = None;
        }
        node.add(checked);
        let late_kill = steps.late_kill();
        let of_node = node.why().or(since_start.as_deref());
        tell(late_kill.as_deref().or(of_node).or(credentials.why()).unwrap_or_default(), &problem);
        tokio::time::sleep(CHECK_EVERY).await;
    }
}

async fn check_node(platform: &Platform, steps: &dyn Steps) -> Result<(), String> {
    if let Some(problem) = platform.net.certificate_problem() {
        return Err(problem);
    }
    steps.check().await
}

/// Reports only the beginning and the end of a problem to the leader, not changes of its text.
fn tell(why: &str, problem: &watch::Sender<String>) {
    if why.is_empty() == problem.borrow().is_empty() {
        return;
    }
    match why {
        "" => info!("this node can run jobs again"),
        why => warn!("this node cannot run jobs: {why}"),
    }
    problem.send_replace(why.to_owned());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_beginning_and_the_end_of_a_problem_are_told() {
        let (problem, mut told) = watch::channel(String::new());
        let mut changes = |why| {
            tell(why, &problem);
            (told.has_changed().unwrap(), told.borrow_and_update().clone())
        };
        assert_eq!(changes(""), (false, String::new()));
        assert_eq!(changes("8 MiB are free"), (true, "8 MiB are free".into()));
        assert_eq!(changes("7 MiB are free"), (false, "8 MiB are free".into()));
        assert_eq!(changes(""), (true, String::new()));
    }
}
