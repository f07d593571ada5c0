//! The end of an allocation: given back, or taken.

use std::time::Duration;

use muster_channel::CallError;
use muster_dialect::errno;
use muster_proto::durable::EndAllocation;
use muster_proto::wire::{JobNow, WaitJob, reply, request, wait_job};

use crate::connect::{Client, Reporter};

/// How long one question may wait for the end, ms.
const PATIENCE_MS: u32 = 30_000;
/// Pause after a request without an answer.
const PAUSE: Duration = Duration::from_secs(1);
/// How long the command stays for the cluster to take its allocation back.
const GIVE_BACK_WITHIN: Duration = Duration::from_secs(60);

/// Ends the job with the wait status of what it was for. Returns whether the job is known to have ended.
pub(crate) async fn give_back(client: &Client, sluid: u64, wait_status: u32) -> bool {
    let end = request::Body::EndAllocation(EndAllocation { sluid, wait_status });
    match tokio::time::timeout(GIVE_BACK_WITHIN, client.call(end)).await {
        Ok(Ok(_)) => true,
        Ok(Err(CallError::Refused(failure))) => {
            [errno::ESLURM_ALREADY_DONE.code, errno::ESLURM_INVALID_JOB_ID.code].contains(&failure.error)
        }
        Ok(Err(_)) | Err(_) => false,
    }
}

/// Returns when the job has ended, or is not known any more. Meanwhile it prints the lines of `scontrol notify`.
pub(crate) async fn ended(client: &Client, job_id: u32, sluid: u64, reporter: Reporter) -> JobNow {
    let mut last_notice = 0;
    loop {
        let wait = WaitJob {
            job_id,
            sluid,
            until: wait_job::Until::Ended.into(),
            patience_ms: PATIENCE_MS,
            last_notice: Some(last_notice),
        };
        match client.call(request::Body::WaitJob(wait)).await {
            Ok(reply::Body::JobNow(now)) if now.reached || !now.known => return now,
            Ok(reply::Body::JobNow(now)) => {
                let notices = now.job.and_then(|job| job.row?.attempts.pop()).unwrap_or_default().notices;
                notices
                    .iter()
                    .filter(|notice| notice.number > last_notice)
                    .for_each(|notice| reporter.info(&notice.text));
                last_notice = notices.last().map_or(last_notice, |notice| notice.number);
            }
            Ok(_) => {}
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
    }
}
