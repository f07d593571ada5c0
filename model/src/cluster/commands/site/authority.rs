//! `EnterAuthorityStage`: replaces the certificate authority (CA). The state has only its certificates, never its key.

use muster_dialect::errno;
use muster_proto::durable::AuthorityStage::{Prepared, Single, Switched};
use muster_proto::durable::{EnterAuthorityStage, Origin, RefusalCode, Trust};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::cluster::Cluster;

/// Replacements of the CA that a host or a join token may have missed. Each adds a certificate to every handshake, and
/// rustls follows at most six.
const FORMER_AUTHORITIES_MAX: usize = 4;

impl Cluster {
    pub(crate) fn enter_authority_stage(&mut self, origin: &Origin, command: &EnterAuthorityStage) -> CommandResult {
        require_admin(origin)?;
        let mut trust = self.next_trust();
        match (trust.stage(), command.stage()) {
            (Single, Prepared) => prepare(&mut trust, command),
            // The key may be lost with the leader that made it. It has signed nothing, so another one can take its place.
            (Prepared, Prepared) if !self.has_majority_entered_stage() => {
                trust.cross_certificates = trust.cross_certificates.into_iter().skip(1).collect();
                prepare(&mut trust, command);
            }
            (Prepared, Switched) => {
                self.check_controllers_entered_stage()?;
                trust.authorities.reverse();
                trust.cross_certificates.truncate(FORMER_AUTHORITIES_MAX);
            }
            (Switched, Single) => {
                self.check_controllers_entered_stage()?;
                finish(&mut trust);
            }
            (stage, Single | Prepared | Switched) => {
                return Err(Refusal::coded(errno::SLURM_ERROR, RefusalCode::WrongAuthorityStage, [stage.word()]));
            }
        }
        trust.set_stage(command.stage());
        trust.stage_version = trust.version;
        self.put_trust(trust);
        Ok(done())
    }

    fn has_majority_entered_stage(&self) -> bool {
        let controllers = self.replicas.iter().filter(|row| !row.retired).count();
        2 * self.controllers_behind(self.trust().stage_version).len() < controllers
    }

    /// A controller learns of a stage through Raft. If it missed two, the others would refuse its certificate.
    fn check_controllers_entered_stage(&self) -> Result<(), Refusal> {
        let behind = self.controllers_behind(self.trust().stage_version);
        if behind.is_empty() {
            return Ok(());
        }
        Err(Refusal::coded(errno::SLURM_ERROR, RefusalCode::ControllersBehindStage, [behind.join(",")]))
    }
}

fn prepare(trust: &mut Trust, command: &EnterAuthorityStage) {
    trust.authorities = vec![command.current.clone(), command.next.clone()];
    trust.cross_certificates.insert(0, command.cross_certificate.clone());
}

fn finish(trust: &mut Trust) {
    if let Some(old) = trust.authorities.pop() {
        trust.former_authorities.insert(0, old);
    }
    trust.former_authorities.truncate(FORMER_AUTHORITIES_MAX);
    // A key that was revoked before the switch has no certificate of the new CA.
    let switched = trust.stage_version;
    trust.revoked.retain(|it| !it.has_rejoined || it.version > switched);
}
