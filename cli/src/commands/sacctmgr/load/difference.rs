//! What a file says about an association that exists, and that is different there.

use muster_fields::accounts::Member;
use muster_fields::records::shares;
use muster_proto::durable::{AssociationRow, AssociationSettings, Limit, LimitKind, NameChanges};

/// Only the settings that differ. `told` gets a line for each of them.
pub(super) fn different(
    member: &Member,
    wanted: AssociationSettings,
    mut told: impl FnMut(&str, &str, &str),
) -> AssociationSettings {
    let row = &member.row;
    let mut changed = AssociationSettings::default();
    if let Some(new) = wanted.shares.filter(|new| *new != row.shares) {
        told("fairshare", &shares(row.shares), &shares(new));
        changed.shares = Some(new);
    }
    if let Some(new) = wanted.priority.filter(|new| *new != row.priority) {
        told("Priority", &row.priority.to_string(), &new.to_string());
        changed.priority = Some(new);
    }
    if let Some(new) = wanted.comment.filter(|new| *new != row.comment) {
        told("Comment", &row.comment, &new);
        changed.comment = Some(new);
    }
    for limit in wanted.limits.into_iter().filter(|limit| own(row, limit) != Some(limit.value)) {
        let old = own(row, &limit).map_or_else(|| "-1".to_owned(), |value| value.to_string());
        told(title(&limit), &old, &limit.value.to_string());
        changed.limits.push(limit);
    }
    if let Some(new) = wanted.default_qos.filter(|new| *new != row.default_qos) {
        told("Default QOS", &row.default_qos, &new);
        changed.default_qos = Some(new);
    }
    if let Some(new) = wanted.qos.filter(|new| !is_same(member, new)) {
        told("QOS", "", &new.add.join(","));
        changed.qos = Some(new);
    }
    changed
}

fn own(row: &AssociationRow, limit: &Limit) -> Option<u64> {
    row.limits.iter().find(|it| (it.kind, &it.tres) == (limit.kind, &limit.tres)).map(|it| it.value)
}

/// Whether the association already has these QOS, by itself or from the account above.
fn is_same(member: &Member, new: &NameChanges) -> bool {
    let sorted = |names: &[String]| {
        let mut names = names.to_vec();
        names.sort();
        names
    };
    let in_force = member.in_force.qos.as_ref().map_or(&[][..], |qos| &qos.add);
    let is_in_force = member.row.qos.is_none() && new.replace && sorted(in_force) == sorted(&new.add);
    member.row.qos.as_ref() == Some(new) || is_in_force
}

fn title(limit: &Limit) -> &'static str {
    match limit.kind() {
        LimitKind::GrpJobs => "GrpJobs",
        LimitKind::GrpJobsAccrue => "GrpJobsAccrue",
        LimitKind::GrpSubmitJobs => "GrpSubmitJobs",
        LimitKind::GrpTres => "GrpTRES",
        LimitKind::GrpTresMins => "GrpTRESMins",
        LimitKind::GrpTresRunMins => "GrpTRESRunMins",
        LimitKind::GrpWall => "GrpWall",
        LimitKind::MaxJobs => "MaxJobs",
        LimitKind::MaxJobsAccrue => "MaxJobsAccrue",
        LimitKind::MaxSubmitJobs => "MaxSubmitJobs",
        LimitKind::MaxTresPerJob => "MaxTRESPerJob",
        LimitKind::MaxTresPerNode => "MaxTRESPerNode",
        LimitKind::MaxTresMinsPerJob => "MaxTRESMinsPerJob",
        LimitKind::MinPrioThreshold => "MinPrioThresh",
        _ => "MaxWallDurationPerJob",
    }
}
