//! Requests that make the state grow are refused while the disks of the controllers are full. Steps of running jobs may use half
//! of the space that is left then. Everything else is still accepted: cancels, reports of nodes, and changes by operators.

use muster_dialect::errno;
use muster_proto::durable::{BlobRef, accounting_change::Change, command::Body};
use muster_raft_store::Room;

use super::call::Call;
use crate::request::{ENVIRONMENT_BYTES_MAX, Refusal};

const MIB: u64 = 1 << 20;
/// Every user may store so many bytes, unless the disks are full.
const SHARE_BYTES_MIN: u64 = MIB;
/// The free space must be so many times what one user stores. Each byte is in the log, in the rows, and in a compaction.
const SHARES: u64 = 8;

/// What a command needs disk space for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// A step of a job that runs already. The job fails if it is refused.
    Step,
    /// Anything else.
    NewWork,
}

impl Purpose {
    pub(super) fn of(body: &Body) -> Self {
        if matches!(body, Body::CreateStep(_)) { Self::Step } else { Self::NewWork }
    }
}

impl Call<'_> {
    pub(super) async fn check_disk_space(&self, body: &Body, purpose: Purpose) -> Result<(), Refusal> {
        let full = match purpose {
            Purpose::Step => self.too_full_for_steps(),
            Purpose::NewWork => self.member.local.replica.too_full(),
        };
        if full.is_empty() || !grows(body) {
            return Ok(());
        }
        // This may repeat a request that was carried out. Apply then has its answer.
        self.read_index().await?;
        if self.member.local.read(|cluster| cluster.requests.remembers(self.caller.uid, self.caller.request_id())) {
            return Ok(());
        }
        let full: Vec<String> =
            full.iter().map(|(replica, room)| describe(&self.member.name_of(*replica), room)).collect();
        let (error, result) = match purpose {
            // With this error `srun` asks again.
            Purpose::Step => (errno::ESLURM_DISABLED, "Steps wait for free space"),
            Purpose::NewWork => (errno::ESLURM_WRITING_TO_FILE, "Nothing was submitted; jobs can be cancelled"),
        };
        Err(Refusal::with(error, format!("the controllers' disks are full: {}. {result}", full.join(", "))))
    }

    /// One user must not fill the disks for all others, however small they are.
    pub(super) fn check_share_of_disk(&self, owner: u32, reference: &BlobRef) -> Result<(), Refusal> {
        let stored = self.member.local.read(|cluster| cluster.stored_bytes_with(owner, reference));
        let Some(stored) = stored.filter(|bytes| *bytes > SHARE_BYTES_MIN) else { return Ok(()) };
        let rooms = self.member.voters().0.into_iter().map(|voter| self.member.local.replica.room_of(voter));
        match share_bytes(rooms.collect()).filter(|share| stored > *share) {
            None => Ok(()),
            Some(share) => {
                let why = format!(
                    "the scripts and environments of this user's jobs would take {} MiB, and the controllers' disks have \
                     room for {} MiB of one user: cancel pending jobs, or submit again when some jobs have ended",
                    stored.div_ceil(MIB),
                    share.max(SHARE_BYTES_MIN) / MIB
                );
                Err(Refusal::with(errno::ESLURM_ACCOUNTING_POLICY, why))
            }
        }
    }

    /// A client does not say what it sends ahead. It may be the environment of a step if its owner has a running job.
    pub(super) fn purpose_of_blob(&self, owner: u32, size: u64) -> Purpose {
        let runs_job =
            || self.member.local.read(|cluster| cluster.jobs.active().any(|job| job.spec().identity.uid == owner));
        let matters = !self.member.local.replica.too_full().is_empty();
        if matters && size <= ENVIRONMENT_BYTES_MAX as u64 && runs_job() { Purpose::Step } else { Purpose::NewWork }
    }

    /// The voters that have no space for steps, unless a majority has some.
    fn too_full_for_steps(&self) -> Vec<(u64, Room)> {
        let replica = &self.member.local.replica;
        if replica.too_full().is_empty() {
            return Vec::new();
        }
        let voters = self.member.voters().0;
        let for_steps = |room: Room| Room { low_bytes: room.low_bytes / 2, ..room };
        let known = voters.iter().filter_map(|voter| Some((*voter, for_steps(replica.room_of(*voter)?))));
        let (full, free): (Vec<_>, Vec<_>) = known.partition(|(_, room)| room.is_low());
        if free.len() * 2 > voters.len() { Vec::new() } else { full }
    }
}

/// What one user may store, by the space that a majority of the disks has left. `None`: unknown, or they are full.
fn share_bytes(rooms: Vec<Option<Room>>) -> Option<u64> {
    let mut left: Vec<u64> =
        rooms.iter().flatten().map(|room| room.free_bytes.saturating_sub(room.low_bytes)).collect();
    left.sort_unstable_by_key(|bytes| std::cmp::Reverse(*bytes));
    left.get(rooms.len() / 2).filter(|bytes| **bytes > 0).map(|bytes| bytes / SHARES)
}

fn grows(body: &Body) -> bool {
    if let Body::PutCrontab(command) = body {
        return !command.text.is_empty();
    }
    if let Body::ChangeAccounting(command) = body {
        return command.changes.iter().any(|it| matches!(it.change, Some(Change::ModifyJobs(_))));
    }
    matches!(
        body,
        Body::SubmitJob(_) | Body::CreateStep(_) | Body::PutBlobChunk(_) | Body::Import(_) | Body::EditHistory(_)
    )
}

fn describe(name: &str, room: &Room) -> String {
    format!("{name} has {} MiB left and needs {}", room.free_bytes / MIB, room.low_bytes.div_ceil(MIB))
}
