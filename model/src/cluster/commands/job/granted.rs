//! An operator can make an exception for one job. scontrol(1): such updates may violate the limits.

use muster_proto::durable::{Granted, JobField, JobSpec, Origin};

use super::update_fields::Changes;
use crate::cluster::command_result::is_admin;
use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;

/// The fields that change what the job counts for.
const SIZE: [JobField; 9] = [
    JobField::MinNodes,
    JobField::MaxNodes,
    JobField::Tasks,
    JobField::TasksPerNode,
    JobField::Cpus,
    JobField::CpusPerTask,
    JobField::MinCpusPerNode,
    JobField::Memory,
    JobField::Gres,
];

impl Cluster {
    /// A value is granted while an operator was the last to set it. So its user cannot widen the exception, or take it elsewhere.
    pub(super) fn note_grants(&self, origin: &Origin, changes: &Changes<'_>, spec: &mut JobSpec) {
        if !self.has(Feature::GrantedValues) {
            return;
        }
        let is_operator = is_admin(origin);
        let is_moved = [JobField::Account, JobField::Qos, JobField::Partitions].into_iter().any(|it| changes.has(it));
        let mut granted = spec.policy.granted.filter(|_| is_operator || !is_moved).unwrap_or_default();
        if changes.has_time_limit() {
            granted.time = is_operator;
        }
        if SIZE.into_iter().any(|field| changes.has(field)) {
            granted.size = is_operator;
        }
        if changes.has(JobField::Qos) {
            granted.qos = is_operator;
        }
        spec.policy.granted = Some(granted).filter(|granted| *granted != Granted::default());
    }
}
