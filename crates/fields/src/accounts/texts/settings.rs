//! Shares, limits and QOS of an association.

use muster_proto::durable::{AssociationSettings, LimitKind, NameChanges};

use super::limits;
use crate::records::shares;

/// Limits in the order in which Slurm shows them.
const LIMITS: [(LimitKind, &str); 15] = [
    (LimitKind::GrpJobs, "GrpJobs"),
    (LimitKind::GrpJobsAccrue, "GrpJobsAccrue            "),
    (LimitKind::GrpSubmitJobs, "GrpSubmitJobs"),
    (LimitKind::GrpTres, "GrpTRES"),
    (LimitKind::GrpTresMins, "GrpTRESMins"),
    (LimitKind::GrpTresRunMins, "GrpTRESRunMins"),
    (LimitKind::GrpWall, "GrpWall"),
    (LimitKind::MaxJobs, "MaxJobs"),
    (LimitKind::MaxJobsAccrue, "MaxJobsPrioAcc"),
    (LimitKind::MaxSubmitJobs, "MaxSubmitJobs"),
    (LimitKind::MaxTresPerJob, "MaxTRES"),
    (LimitKind::MaxTresPerNode, "MaxTRESPerNode"),
    (LimitKind::MaxTresMinsPerJob, "MaxTRESMins"),
    (LimitKind::MaxWallPerJob, "MaxWall"),
    (LimitKind::MinPrioThreshold, "MinPrioThresh"),
];

/// The settings as Slurm shows them before it asks.
pub fn shown(settings: &AssociationSettings, parent: Option<&str>) -> String {
    let line = |title: &str, value: &str| format!("  {title:<14}= {value}\n");
    let mut text = settings.shares.map(|number| line("Fairshare", &shares(number))).unwrap_or_default();
    let limit = |(kind, title): &(LimitKind, &str)| Some(line(title, &limits::shown(&settings.limits, *kind)?));
    text.extend(LIMITS.iter().filter_map(limit));
    text += &settings.comment.as_ref().map(|comment| line("Comment", comment)).unwrap_or_default();
    text += &parent.map(|parent| line("Parent", parent)).unwrap_or_default();
    text += &settings.priority.map(|priority| line("Priority", &priority.to_string())).unwrap_or_default();
    text += &settings.qos.as_ref().map(|qos| line("QOS", &signed(qos))).unwrap_or_default();
    text += &settings.default_qos.as_ref().map(|qos| line("DefQOS", qos)).unwrap_or_default();
    text
}

/// `normal,fast`, or `+fast,-slow`.
pub fn signed(changes: &NameChanges) -> String {
    let plus = if changes.replace { "" } else { "+" };
    let added = changes.add.iter().map(|name| format!("{plus}{name}"));
    added.chain(changes.remove.iter().map(|name| format!("-{name}"))).collect::<Vec<_>>().join(",")
}
