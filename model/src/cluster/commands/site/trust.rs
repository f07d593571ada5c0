//! `RecordControllerKey`, `RestoreTrust`: the row that says which certificates hosts accept, and which controllers have it.

use muster_dialect::errno;
use muster_proto::durable::{RecordControllerKey, RefusalCode, RestoreTrust, Trust};
use prost::Message;

use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::cluster::Cluster;

/// The row of `Trust`, bytes. Each host keeps it in Base64, in a file that may have 256 KiB.
const TRUST_BYTES_MAX: usize = 160 * 1024;

static UNCHANGED: Trust = Trust {
    version: 0,
    stage: 0,
    stage_version: 0,
    authorities: Vec::new(),
    former_authorities: Vec::new(),
    cross_certificates: Vec::new(),
    revoked: Vec::new(),
};

impl Cluster {
    /// Which certificates hosts accept. It is empty until a host is revoked or the authority is replaced.
    pub fn trust(&self) -> &Trust {
        self.trust.iter().next().unwrap_or(&UNCHANGED)
    }

    /// The names of the controllers whose files are older than this version of [`Cluster::trust`].
    pub fn controllers_behind(&self, version: u64) -> Vec<String> {
        let behind = self.replicas.iter().filter(|row| !row.retired && row.trust_version < version);
        behind.map(|row| row.name.clone()).collect()
    }

    pub(crate) fn record_controller_key(&mut self, command: &RecordControllerKey) -> CommandResult {
        let edited = self.replicas.edit(&command.replica, &mut self.changed, |row| {
            row.key = command.key.clone();
            row.trust_version = command.trust_version;
        });
        edited.ok_or(errno::ESLURM_ALREADY_DONE)?;
        Ok(done())
    }

    pub(crate) fn restore_trust(&mut self, command: &RestoreTrust) -> CommandResult {
        if command.replaced_version != self.trust().version {
            return Err(errno::ESLURM_ALREADY_DONE.into());
        }
        let mut trust = command.trust.clone().unwrap_or_default();
        trust.version = trust.version.max(command.replaced_version.saturating_add(1));
        check_size(&trust, TRUST_BYTES_MAX)?;
        self.put_trust(trust);
        Ok(done())
    }

    /// A copy with the next version, which the caller changes and gives to [`Cluster::put_trust`].
    pub(super) fn next_trust(&self) -> Trust {
        let version = self.trust().version.saturating_add(1).max(self.now_ms());
        Trust { version, ..self.trust().clone() }
    }

    pub(super) fn put_trust(&mut self, trust: Trust) {
        self.trust.put(String::new(), trust, &mut self.changed);
    }
}

pub(super) fn check_size(trust: &Trust, bytes_max: usize) -> Result<(), Refusal> {
    if trust.encoded_len() > bytes_max {
        return Err(Refusal::coded(errno::SLURM_ERROR, RefusalCode::TooManyRevokedKeys, [trust.revoked.len()]));
    }
    Ok(())
}
