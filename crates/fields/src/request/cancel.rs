//! Writes the conditions of a cancel into its request.

use muster_dialect::job_conditions::{ConditionKey, JobConditions};
use muster_proto::durable::CancelJobs;

/// In the message, an empty text stands for a condition that is not given. [`JobConditions`] has no empty one.
pub fn with_conditions(cancel: CancelJobs, conditions: &JobConditions) -> CancelJobs {
    let text = |key| conditions.text(key).unwrap_or_default().to_owned();
    CancelJobs {
        user: conditions.user,
        states: conditions.states().unwrap_or_default().iter().map(|state| (*state).to_owned()).collect(),
        account: text(ConditionKey::Account),
        name: text(ConditionKey::Name),
        nodes: text(ConditionKey::Nodes),
        partition: text(ConditionKey::Partition),
        qos: text(ConditionKey::Qos),
        reservation: text(ConditionKey::Reservation),
        wckey: text(ConditionKey::Wckey),
        ..cancel
    }
}
