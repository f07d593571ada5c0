//! The processes of jobs, for `scontrol listpids` and sstat.

use muster_channel::Peer;
use muster_proto::wire::{Failure, ListPids, PidList, Signed};
use tonic::Status;

use super::context::{ACCESS_DENIED, INVALID_JOB, NodeApi, failure};

impl NodeApi {
    pub(super) async fn pids(&self, peer: &Peer, signed: Signed) -> Result<PidList, Status> {
        let (speaker, _open, filter): (_, _, ListPids) = self.open(peer, &signed).await?;
        Ok(match self.find_pids(speaker.uid, &filter).await {
            Ok(list) => list,
            Err(failure) => PidList { failure: Some(failure), ..PidList::default() },
        })
    }

    /// Without a job id, the processes that the user may see.
    async fn find_pids(&self, uid: u32, filter: &ListPids) -> Result<PidList, Failure> {
        let mut list = PidList::default();
        let mut is_found = false;
        for (step, job) in self.live_steps() {
            if (filter.job_id != 0 && job != filter.job_id) || filter.step_id.is_some_and(|id| id != step.step) {
                continue;
            }
            is_found = true;
            let owner = self.owner(step.attempt).map(|user| user.uid);
            if owner == Some(uid) || self.is_admin(uid) {
                list.pids.extend(self.steps.pids(step, job).await);
                if filter.with_measures {
                    let measures = self.steps.measure(step).await;
                    let of_gpus = self.recorder().gpu_measures(step, &measures);
                    list.measures.extend(measures.into_iter().chain(of_gpus));
                    list.energy = self.ledger.borrow().of_step(step);
                }
            } else if filter.job_id != 0 {
                return Err(failure(ACCESS_DENIED, "Access/permission denied"));
            }
        }
        match filter.job_id != 0 && !is_found {
            true => Err(failure(INVALID_JOB, "Invalid job id specified")),
            false => Ok(list),
        }
    }
}
