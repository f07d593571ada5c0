//! An operator can make an exception for one job. scontrol(1): such updates may violate the limits.

use muster_proto::durable::{Granted, JobField, JobSpec, Origin};

use super::update_fields::Changes;
use crate::cluster::command_result::is_admin;
use crate::cluster::tables::cluster::Cluster;

/// The fields with which an operator sets the job's CPUs.
const CPUS: [JobField; 7] = [
    JobField::MinNodes,
    JobField::MaxNodes,
    JobField::Tasks,
    JobField::TasksPerNode,
    JobField::Cpus,
    JobField::CpusPerTask,
    JobField::MinCpusPerNode,
];

/// The other fields that can give the job more CPUs or memory.
const OTHER_SIZES: [JobField; 11] = [
    JobField::Memory,
    JobField::Gres,
    JobField::TresPerJob,
    JobField::TresPerTask,
    JobField::Sharing,
    JobField::RequiredNodes,
    JobField::Features,
    JobField::Prefer,
    JobField::Sockets,
    JobField::Cores,
    JobField::Threads,
];

impl Cluster {
    /// A value is granted while an operator was the last to set it. So its user cannot widen the exception, or take it elsewhere.
    pub(super) fn note_grants(&self, origin: &Origin, changes: &Changes<'_>, spec: &mut JobSpec) {
        let is_operator = is_admin(origin);
        let is_moved = [JobField::Account, JobField::Qos, JobField::Partitions].into_iter().any(|it| changes.has(it));
        let mut granted = spec.policy.granted.filter(|_| is_operator || !is_moved).unwrap_or_default();
        if changes.has_time_limit() {
            granted.time = is_operator;
        }
        let sets_cpus = CPUS.into_iter().any(|field| changes.has(field));
        if is_operator {
            granted.cpus |= sets_cpus;
            granted.memory |= changes.has(JobField::Memory);
        } else if sets_cpus || OTHER_SIZES.into_iter().any(|field| changes.has(field)) {
            granted.cpus = false;
            granted.memory = false;
        }
        if changes.has(JobField::Qos) {
            granted.qos = is_operator;
        }
        spec.policy.granted = Some(granted).filter(|granted| *granted != Granted::default());
    }
}
