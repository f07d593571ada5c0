//! The sentences of refusals.
//!
//! What apply stores is part of the replicated state, so it can never be reworded. A new refusal therefore stores a
//! code and its values, and gets its sentence here. Apply must never call this module.

use crate::durable::{Answer, CodedRefusal, RefusalCode};

impl Answer {
    /// Returns the reason of a refusal as people read it. It is empty if Slurm's text for the error says enough.
    pub fn sentence(&self) -> String {
        sentence(self.coded.as_deref(), &self.message)
    }
}

/// Returns the sentence for a code, or for a text that an older refusal stores.
pub(crate) fn sentence(coded: Option<&CodedRefusal>, stored_text: &str) -> String {
    let Some(coded) = coded else { return reworded(stored_text).to_owned() };
    match (coded.code(), coded.values.as_slice()) {
        (RefusalCode::Unspecified, []) => format!("refusal {}", coded.code),
        (RefusalCode::ParentIsChild, [parent, account, cluster]) => format!(
            "Requested parent account {parent} is a child of {account} on cluster {cluster}. Please re-parent {parent} \
             before using it as a parent."
        ),
        (RefusalCode::EmptyRootQosTooEarly, []) => {
            "The cluster's list of QOS can be cleared when the upgrade is finished. Until then, use QOS-=NAME."
                .to_owned()
        }
        (RefusalCode::AdminLevelWithoutNames, []) => {
            "This would change the AdminLevel of all users. Name the users.".to_owned()
        }
        (RefusalCode::HostHasNoKey, [host]) => format!(
            "no node or controller named {host} has a key on record. Give one name as in slurm.conf. A login host has no key"
        ),
        (RefusalCode::ControllerIsMember, [name]) => {
            format!("controller {name} is still a member: run \"muster replica remove {name}\" first")
        }
        (RefusalCode::HostIsRevoked, [host]) => {
            format!("{host} is revoked, and needs a token that was made after that: run \"muster token create\"")
        }
        (RefusalCode::TooManyRevokedKeys, [count]) => format!(
            "there is no room for {count} revoked keys. A replacement of the CA drops those of hosts that have joined again"
        ),
        (RefusalCode::WrongAuthorityStage, [stage]) => {
            format!("the CA is in the stage \"{stage}\". The order of \"muster ca\" is prepare, switch, finish")
        }
        (RefusalCode::ControllersBehindStage, [names]) => format!(
            "these controllers have not followed the last stage: {names}. Start them, or see their logs, and try again"
        ),
        (RefusalCode::TooManyUserTriggers, [own, all]) => {
            format!("there is no room for another trigger: you have {own}, and the cluster has {all}")
        }
        (RefusalCode::ScriptNotKept, []) => {
            "the job ended while it waited, and its script was not kept: submit it again".to_owned()
        }
        (RefusalCode::PartOfCancelledArray, []) => {
            "tasks that were cancelled while they waited are requeued together: name the whole array".to_owned()
        }
        (RefusalCode::JobOfSlurm, [id]) => format!(
            "job {id} belongs to Slurm, and Muster cannot wait for it. Submit this job to Slurm too, or when {id} has ended, \
             without the dependency"
        ),
        (RefusalCode::NodeOfSlurm, [name]) => {
            format!("{name} belongs to Slurm, so Muster does not switch it on or off")
        }
        (RefusalCode::NodeHasNotJoined, [name]) => format!(
            "{name} has never registered, so Muster does not switch it off. Start muster-noded there, or run: scontrol \
             power up {name}"
        ),
        (RefusalCode::QosHasJobs, [cluster, qos, jobs @ ..]) => {
            let line = |[id, account, user]: &[String; 3]| {
                format!("\n JobID = {id:<10} C = {cluster:<10} A = {account:<10} U = {user:<9} Q = {qos:<9}")
            };
            let lines: String = jobs.as_chunks().0.iter().map(line).collect();
            format!("Error with request: Job(s) active, cancel job(s) before remove{lines}")
        }
        (RefusalCode::JobShutOut, [id]) => format!("Reservation update rejected because of JobId={id}"),
        // A newer controller can send a code that this program does not know.
        (_, values) => format!("refusal {} ({})", coded.code, values.join(", ")),
    }
}

fn reworded(stored_text: &str) -> &str {
    match stored_text {
        "MaxNodeCount allows 0 more nodes" => {
            "to allow dynamic nodes, set MaxNodeCount in slurm.conf above the present number of nodes"
        }
        _ => stored_text,
    }
}
