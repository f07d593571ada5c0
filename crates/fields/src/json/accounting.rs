//! The members of the documents of `sacctmgr` and `sshare`.

use muster_dialect::qos::QosFlag;
use muster_proto::durable::{Limit, LimitKind};
use serde_json::{Value as Json, json};

use super::shape::{bound, optional, tres};
use super::usage::usage_of;
use super::writer::Writer;
use crate::accounts::texts::settings::signed;
use crate::records::{AccountingLine, Share, admin_level};

/// The shares that stand for `Fairshare=parent`.
pub(super) const SHARES_OF_PARENT: u32 = i32::MAX.cast_unsigned();

/// A limit's path in JSON, and whether it is a list of resources.
pub(super) type LimitKey = (&'static str, LimitKind, bool);

pub(super) const OF_ASSOCIATION: &[LimitKey] = &[
    ("max/jobs/accruing", LimitKind::MaxJobsAccrue, false),
    ("max/jobs/active", LimitKind::MaxJobs, false),
    ("max/jobs/per/accruing", LimitKind::GrpJobsAccrue, false),
    ("max/jobs/per/count", LimitKind::GrpJobs, false),
    ("max/jobs/per/submitted", LimitKind::GrpSubmitJobs, false),
    ("max/jobs/per/wall_clock", LimitKind::MaxWallPerJob, false),
    ("max/jobs/total", LimitKind::MaxSubmitJobs, false),
    ("max/per/account/wall_clock", LimitKind::GrpWall, false),
    ("max/tres/group/active", LimitKind::GrpTresRunMins, true),
    ("max/tres/group/minutes", LimitKind::GrpTresMins, true),
    // Muster has no such limit of an association.
    ("max/tres/minutes/total", LimitKind::Unspecified, true),
    ("max/tres/minutes/per/job", LimitKind::MaxTresMinsPerJob, true),
    ("max/tres/per/job", LimitKind::MaxTresPerJob, true),
    ("max/tres/per/node", LimitKind::MaxTresPerNode, true),
    ("max/tres/total", LimitKind::GrpTres, true),
    ("min/priority_threshold", LimitKind::MinPrioThreshold, false),
];

pub(super) const OF_QOS: &[LimitKey] = &[
    ("limits/max/accruing/per/account", LimitKind::MaxJobsAccruePerAccount, false),
    ("limits/max/accruing/per/user", LimitKind::MaxJobsAccrue, false),
    ("limits/max/active_jobs/accruing", LimitKind::GrpJobsAccrue, false),
    ("limits/max/active_jobs/count", LimitKind::GrpJobs, false),
    ("limits/max/jobs/active_jobs/per/account", LimitKind::MaxJobsPerAccount, false),
    ("limits/max/jobs/active_jobs/per/user", LimitKind::MaxJobs, false),
    ("limits/max/jobs/count", LimitKind::GrpSubmitJobs, false),
    ("limits/max/jobs/per/account", LimitKind::MaxSubmitJobsPerAccount, false),
    ("limits/max/jobs/per/user", LimitKind::MaxSubmitJobs, false),
    ("limits/max/tres/minutes/per/account", LimitKind::MaxTresRunMinsPerAccount, true),
    ("limits/max/tres/minutes/per/job", LimitKind::MaxTresMinsPerJob, true),
    ("limits/max/tres/minutes/per/qos", LimitKind::GrpTresRunMins, true),
    ("limits/max/tres/minutes/per/user", LimitKind::MaxTresRunMinsPerUser, true),
    ("limits/max/tres/minutes/total", LimitKind::GrpTresMins, true),
    ("limits/max/tres/per/account", LimitKind::MaxTresPerAccount, true),
    ("limits/max/tres/per/job", LimitKind::MaxTresPerJob, true),
    ("limits/max/tres/per/node", LimitKind::MaxTresPerNode, true),
    ("limits/max/tres/per/user", LimitKind::MaxTresPerUser, true),
    ("limits/max/tres/total", LimitKind::GrpTres, true),
    ("limits/max/wall_clock/per/job", LimitKind::MaxWallPerJob, false),
    ("limits/max/wall_clock/per/qos", LimitKind::GrpWall, false),
    ("limits/min/priority_threshold", LimitKind::MinPrioThreshold, false),
    ("limits/min/tres/per/job", LimitKind::MinTresPerJob, true),
];

/// `lines`: one for each association of an account, or one without.
pub fn accounts(out: &mut Writer<'_>, lines: &[AccountingLine]) {
    let groups = lines.chunk_by(|a, b| a.account == b.account);
    out.key("accounts").list(groups.filter_map(|it| Some((it[0].account.as_ref()?, it))), |out, (row, lines)| {
        let coordinator = |name: &str| json!({ "name": name, "direct": row.coordinators.iter().any(|it| it == name) });
        out.tree(&json!({
            "name": row.name,
            "description": row.description,
            "organization": row.organization,
            "flags": Vec::from_iter(lines[0].is_deleted().then_some("DELETED")),
            "coordinators": lines[0].coordinators.split_terminator(',').map(coordinator).collect::<Json>(),
            "associations": references(lines),
        }));
    });
}

/// `lines`: one for each association of a user, or one without.
pub fn users(out: &mut Writer<'_>, lines: &[AccountingLine], cluster: &str) {
    let groups = lines.chunk_by(|a, b| a.user == b.user);
    out.key("users").list(groups.filter_map(|it| Some((it[0].user.as_ref()?, it))), |out, (row, lines)| {
        let wckey = |name: &String| {
            let id = row.wckey_ids.get(name).copied().unwrap_or(0);
            json!({ "accounting": [], "cluster": cluster, "id": id, "name": name, "user": row.name, "flags": [] })
        };
        let mut default = json!({ "account": row.default_account, "wckey": row.default_wckey });
        if out.version.0 >= 44 {
            default["qos"] = 0.into();
        }
        let is_direct = |name: &str| lines[0].directly_coordinated.iter().any(|it| it == name);
        let coordinated =
            lines[0].coordinators.split_terminator(',').map(|name| json!({ "name": name, "direct": is_direct(name) }));
        out.tree(&json!({
            "name": row.name,
            "old_name": "",
            "administrator_level": [admin_level(row.admin_level())],
            "default": default,
            "flags": [if lines[0].is_deleted() { "DELETED" } else { "NONE" }],
            "coordinators": coordinated.collect::<Json>(),
            "associations": references(lines),
            "wckeys": row.wckeys.iter().map(wckey).collect::<Json>(),
        }));
    });
}

pub fn associations(out: &mut Writer<'_>, lines: &[AccountingLine]) {
    let all = lines.iter().filter_map(|line| Some((line.association.as_ref()?, line)));
    out.key("associations").list(all, |out, (it, line)| {
        let row = &it.row;
        let association = json!({
            // As in Slurm.
            "id": if out.version.0 <= 42 { 0 } else { row.association },
            "account": row.account,
            "user": row.user,
            "partition": row.partition,
            "cluster": &*line.cluster,
            "parent_account": it.parent,
            "lineage": it.lineage,
            "is_default": it.is_default,
            "flags": Vec::from_iter(it.is_deleted.then_some("DELETED")),
            "shares_raw": if row.shares == u32::MAX { SHARES_OF_PARENT } else { row.shares },
            "priority": bound(Some(row.priority).filter(|priority| *priority != 0)),
            "qos": row.qos.as_ref().map(signed).unwrap_or_default().split_terminator(',').collect::<Json>(),
            "default": { "qos": row.default_qos },
            "comment": row.comment,
            "accounting": usage_of(line),
        });
        out.tree(&with_limits(association, OF_ASSOCIATION, &row.limits, out.tres));
    });
}

pub fn qos(out: &mut Writer<'_>, lines: &[AccountingLine]) {
    let fraction = |millionths: u64| millionths as f64 / 1e6;
    out.key("qos").list(lines.iter().filter_map(|line| Some((line.qos.as_ref()?, line))), |out, (row, line)| {
        let deleted = (line.is_deleted() && out.version.0 >= 43).then_some("DELETED");
        let mode = if row.preempt_mode.is_empty() { "DISABLED".to_owned() } else { row.preempt_mode.to_uppercase() };
        let qos = json!({
            "id": row.qos,
            "name": row.name,
            "description": row.description,
            "flags": row.flags.iter().filter_map(|flag| QosFlag::parse(flag)).map(flag_word).chain(deleted).collect::<Json>(),
            "priority": optional(Some(row.priority)),
            "usage_factor": optional(Some(row.usage_factor.map_or(1.0, fraction))),
            "usage_threshold": bound(row.usage_threshold.map(fraction)),
            "limits": { "grace_time": row.grace_s, "factor": bound(row.limit_factor.map(fraction)) },
            "preempt": {
                "list": row.preempt,
                "mode": mode.split(',').collect::<Json>(),
                "exempt_time": bound(row.preempt_exempt_s),
            },
        });
        out.tree(&with_limits(qos, OF_QOS, &row.limits, out.tres));
    });
}

/// `all`: each account is followed by what is below it.
pub fn shares(out: &mut Writer<'_>, all: &[Share]) {
    // The accounts on the way to the line, each with its depth.
    let mut above: Vec<(u32, &str)> = Vec::new();
    out.key("shares").object(|out| {
        out.key("shares").list(all, |out, it| {
            let (info, is_user) = (&it.info, !it.info.user.is_empty());
            above.retain(|(depth, _)| *depth < info.depth);
            let parent = if is_user { &info.account } else { above.last().map_or("", |(_, name)| name) };
            out.tree(&share(it, parent, out.tres));
            let is_infinite = info.level == Some(u64::MAX);
            out.placeholders.extend(is_infinite.then_some("Dumping (0xffffffffffffffff) as place holder for Infinity"));
            above.extend((!is_user).then_some((info.depth, info.account.as_str())));
        });
        out.key("total_shares").number(0);
    });
}

fn share(share: &Share, parent: &str, tracked: &[String]) -> Json {
    let info = &share.info;
    let fraction = |value: Option<u64>| optional(value.map(|value| value as f64 / (1_u64 << 32) as f64));
    let minutes = |list: &str, value: fn(Option<u64>) -> Json| -> Json {
        let amount = |name: &str| list.split(',').find_map(|it| it.strip_prefix(name)?.strip_prefix('=')?.parse().ok());
        tracked.iter().map(|name| json!({ "name": name, "value": value(amount(name)) })).collect()
    };
    let (name, kind) = if info.user.is_empty() { (&info.account, "ASSOCIATION") } else { (&info.user, "USER") };
    let level = if info.level == Some(u64::MAX) { optional(Some(u64::MAX as f64)) } else { fraction(info.level) };
    json!({
        "id": info.association,
        "cluster": share.cluster,
        "name": name,
        "type": [kind],
        "parent": parent,
        "partition": info.partition,
        "shares": optional((info.depth != 0).then_some(info.shares)),
        "shares_normalized": fraction(info.norm_shares),
        "usage": info.raw_usage,
        "usage_normalized": fraction(info.norm_usage),
        "effective_usage": fraction(Some(info.effective_usage)),
        "fairshare": { "factor": fraction(info.fair_share.or(Some(0))), "level": level },
        "tres": {
            "group_minutes": minutes(&info.limit_minutes, bound),
            "run_seconds": minutes(&info.running_minutes, |it| optional(Some(it.unwrap_or(0).saturating_mul(60)))),
            "usage": minutes(&info.used_minutes, |it| (it.unwrap_or(0) as f64 * 60.0).into()),
        },
    })
}

/// The short form of the associations in these lines.
fn references(lines: &[AccountingLine]) -> Json {
    let reference = |line: &AccountingLine| {
        let row = &line.association.as_ref()?.row;
        let (id, cluster) = (row.association, &*line.cluster);
        Some(
            json!({ "id": id, "account": row.account, "user": row.user, "partition": row.partition, "cluster": cluster }),
        )
    };
    lines.iter().filter_map(reference).collect()
}

fn with_limits(mut object: Json, keys: &[LimitKey], limits: &[Limit], tracked: &[String]) -> Json {
    for (path, kind, is_list) in keys {
        let mut own = limits.iter().filter(|limit| limit.kind() == *kind);
        *path.split('/').fold(&mut object, |object, name| &mut object[name]) = match is_list {
            true => tres(tracked, own.map(|limit| (limit.tres.as_str(), limit.value.cast_signed()))),
            false => bound(own.next().map(|limit| limit.value)),
        };
    }
    object
}

pub(super) fn flag_word(flag: QosFlag) -> &'static str {
    match flag {
        QosFlag::DenyOnLimit => "DENY_LIMIT",
        QosFlag::EnforceUsageThreshold => "ENFORCE_USAGE_THRESHOLD",
        QosFlag::NoReserve => "NO_RESERVE",
        QosFlag::PartitionMaxNodes => "PARTITION_MAXIMUM_NODE",
        QosFlag::PartitionMinNodes => "PARTITION_MINIMUM_NODE",
        QosFlag::OverPartQOS => "OVERRIDE_PARTITION_QOS",
        QosFlag::PartitionTimeLimit => "PARTITION_TIME_LIMIT",
        QosFlag::RequiresReservation => "REQUIRED_RESERVATION",
        QosFlag::NoDecay => "NO_DECAY",
        QosFlag::UsageFactorSafe => "USAGE_FACTOR_SAFE",
        QosFlag::Relative => "RELATIVE",
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::QosRow;
    use muster_proto::wire::ShareInfo;

    use super::super::document::tests::read;
    use super::*;

    #[test]
    fn a_limit_that_is_not_set_is_infinite_or_an_empty_list() {
        let limit = |kind: LimitKind, tres: &str| Limit { kind: kind.into(), tres: tres.into(), value: 4 };
        let limits = vec![limit(LimitKind::MaxJobs, ""), limit(LimitKind::MaxTresPerUser, "gres/gpu")];
        let line = AccountingLine { qos: Some(QosRow { limits, ..QosRow::default() }.into()), ..Default::default() };
        let all = read(45, |out| qos(out, &[line]));
        let max = &all["qos"][0]["limits"]["max"];
        assert_eq!(max["jobs"]["active_jobs"]["per"]["user"]["number"], 4);
        assert_eq!(max["jobs"]["count"]["infinite"], true);
        assert_eq!([&max["tres"]["per"]["user"][0]["id"], &max["tres"]["total"]], [&json!(1001), &json!([])]);
    }

    #[test]
    fn the_parent_of_a_share_is_the_account_above_it() {
        let line = |(depth, account, user): (u32, &str, &str)| Share {
            info: ShareInfo { depth, account: account.into(), user: user.into(), ..ShareInfo::default() },
            cluster: String::new(),
        };
        let lines = [(0, "root", ""), (1, "a", ""), (2, "a", "alice"), (2, "b", ""), (1, "c", "")].map(line);
        let all = read(45, |out| shares(out, &lines));
        let parents: Vec<_> = all["shares"]["shares"].as_array().unwrap().iter().map(|it| &it["parent"]).collect();
        assert_eq!(parents, ["", "root", "a", "a", "root"]);
    }
}
