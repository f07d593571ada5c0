//! The columns of `sacctmgr list`. All lists know the same names, which may be cut.

use muster_dialect::format::{Column, Width};
use muster_dialect::time;
use muster_proto::durable::{AdminLevel, LimitKind, QosRow};

use super::accounting::{AccountingField, AccountingLine};
use crate::field::Field;
use crate::value::{Value, made, number, seconds, text};

type Take = fn(&AccountingLine) -> Value<'_>;

const fn field(
    name: &'static str,
    letters: usize,
    title: &'static str,
    width: usize,
    take: Take,
) -> Field<AccountingLine> {
    Field::new(None, name, title, AccountingField { title, letters, width, value: Some(take) }).or("")
}

/// A field of records that only some lists have.
const fn cell(name: &'static str, letters: usize, title: &'static str, width: usize) -> Field<AccountingLine> {
    Field::new(None, name, title, AccountingField { title, letters, width, value: None }).or("")
}

/// The column for a name in `format=`, or none.
pub fn accounting_columns(name: &str) -> Vec<Column<&'static Field<AccountingLine>>> {
    let name = name.to_ascii_lowercase();
    let is_meant = |field: &&Field<AccountingLine>| name.len() >= field.take.letters && field.name.starts_with(&name);
    ACCOUNTING.iter().find(is_meant).map(column).into_iter().collect()
}

fn column(field: &'static Field<AccountingLine>) -> Column<&'static Field<AccountingLine>> {
    Column { field, width: Width::Fixed(field.take.width), right: true, suffix: " ".to_owned(), marks_cut: true }
}

/// Names in full with the least letters that mean them.
const ACCOUNTING: &[Field<AccountingLine>] = &[
    field("account", 3, "Account", 10, account),
    field("acct", 3, "Account", 10, account),
    cell("action", 4, "Action", 20),
    cell("actor", 4, "Actor", 10),
    field("adminlevel", 2, "Admin", 9, |l| {
        l.user.as_ref().map_or(Value::Absent, |it| text(admin_level(it.admin_level())))
    }),
    cell("allocated", 5, "Allocated", 9),
    cell("allowed", 5, "Allowed", 8),
    cell("associations", 2, "Assocs", 10),
    cell("classification", 3, "Class", 9),
    cell("clusternodes", 8, "Cluster Nodes", 20),
    field("clusters", 2, "Cluster", 10, |l| text(&l.cluster)),
    field("comment", 3, "Comment", 20, |l| l.association.as_ref().map_or(Value::Absent, |it| text(&it.row.comment))),
    cell("controlhost", 8, "ControlHost", 15),
    cell("controlport", 8, "ControlPort", 12),
    field("coordinators", 2, "Coord Accounts", 20, |l| text(&l.coordinators)),
    cell("count", 3, "Count", 6),
    cell("cpucount", 2, "CPU Cnt", 7),
    field("defaultaccount", 8, "Def Acct", 10, |l| {
        l.user.as_ref().map_or(Value::Absent, |it| text(&it.default_account))
    }),
    field("defaultqos", 8, "Def QOS", 9, |l| {
        l.association.as_ref().map_or(Value::Absent, |it| text(&it.row.default_qos))
    }),
    field("defaultwckey", 8, "Def WCKey", 10, |l| l.user.as_ref().map_or(Value::Absent, |it| text(&it.default_wckey))),
    field("description", 3, "Descr", 20, description),
    cell("duration", 2, "Duration", 13),
    cell("end", 2, "TimeEnd", 19),
    cell("timeend", 6, "TimeEnd", 19),
    cell("event", 2, "Event", 7),
    cell("eventraw", 6, "EventRaw", 8),
    field("fairshare", 2, "Share", 9, |l| {
        l.association.as_ref().map_or(Value::Absent, |it| made(shares(it.row.shares)))
    }),
    field("share", 1, "Share", 9, |l| l.association.as_ref().map_or(Value::Absent, |it| made(shares(it.row.shares)))),
    cell("features", 3, "Features", 20),
    cell("federation", 3, "Federation", 10),
    cell("fedstate", 4, "FedState", 12),
    cell("fedstateraw", 9, "FedStateRaw", 11),
    field("flags", 2, "Flags", 20, flags),
    field("gracetime", 3, "GraceTime", 10, |l| l.qos.as_ref().map_or(Value::Absent, |it| seconds(it.grace_s.into()))),
    field("grpcpumins", 7, "GrpCPUMins", 11, |l| l.limit_of(LimitKind::GrpTresMins, "cpu")),
    field("grpcpurunmins", 7, "GrpCPURunMins", 13, |l| l.limit_of(LimitKind::GrpTresRunMins, "cpu")),
    field("grpcpus", 6, "GrpCPUs", 8, |l| l.limit_of(LimitKind::GrpTres, "cpu")),
    field("grpjobs", 4, "GrpJobs", 7, |l| count(l, LimitKind::GrpJobs)),
    field("grpjobsaccrue", 8, "GrpJobsAccrue", 13, |l| count(l, LimitKind::GrpJobsAccrue)),
    field("grpmemory", 4, "GrpMem", 7, |l| l.limit_of(LimitKind::GrpTres, "mem")),
    field("grpnodes", 4, "GrpNodes", 8, |l| l.limit_of(LimitKind::GrpTres, "node")),
    field("grpsubmitjobs", 4, "GrpSubmit", 9, |l| count(l, LimitKind::GrpSubmitJobs)),
    field("grptres", 7, "GrpTRES", 13, |l| l.tres(LimitKind::GrpTres)),
    field("grptresmins", 8, "GrpTRESMins", 13, |l| l.tres(LimitKind::GrpTresMins)),
    field("grptresrunmins", 8, "GrpTRESRunMins", 13, |l| l.tres(LimitKind::GrpTresRunMins)),
    field("grpwall", 4, "GrpWall", 11, |l| wall(l, LimitKind::GrpWall)),
    field("id", 2, "ID", 6, id),
    cell("info", 2, "Info", 20),
    cell("lastconsumed", 2, "LastConsumed", 12),
    field("lineage", 3, "Lineage", 20, |l| l.association.as_ref().map_or(Value::Absent, |it| text(&it.lineage))),
    cell("lft", 1, "LFT", 6),
    field("limitfactor", 6, "LimitFactor", 11, |l| factor(l, |it| it.limit_factor)),
    field("maxcpuminsperjob", 7, "MaxCPUMins", 11, |l| l.limit_of(LimitKind::MaxTresMinsPerJob, "cpu")),
    field("maxcpurunmins", 7, "MaxCPURunMinsPU", 15, |l| l.limit_of(LimitKind::MaxTresRunMinsPerUser, "cpu")),
    field("maxcpusperjob", 7, "MaxCPUs", 8, |l| l.limit_of(LimitKind::MaxTresPerJob, "cpu")),
    field("maxcpusperuser", 11, "MaxCPUsPU", 9, |l| l.limit_of(LimitKind::MaxTresPerUser, "cpu")),
    field("maxcpuspu", 9, "MaxCPUsPU", 9, |l| l.limit_of(LimitKind::MaxTresPerUser, "cpu")),
    field("maxjobs", 4, "MaxJobs", 7, |l| count(l, LimitKind::MaxJobs)),
    field("maxjobsaccrue", 8, "MaxJobsAccrue", 13, |l| count(l, LimitKind::MaxJobsAccrue)),
    field("maxjobsaccruepa", 15, "MaxJobsAccruePA", 15, |l| count(l, LimitKind::MaxJobsAccruePerAccount)),
    field("maxjobsaccrueperaccount", 17, "MaxJobsAccruePA", 15, |l| count(l, LimitKind::MaxJobsAccruePerAccount)),
    field("maxjobsaccruepu", 15, "MaxJobsAccruePU", 15, |l| count(l, LimitKind::MaxJobsAccrue)),
    field("maxjobsaccrueperuser", 17, "MaxJobsAccruePU", 15, |l| count(l, LimitKind::MaxJobsAccrue)),
    field("maxjobspa", 9, "MaxJobsPA", 9, |l| count(l, LimitKind::MaxJobsPerAccount)),
    field("maxjobsperaccount", 11, "MaxJobsPA", 9, |l| count(l, LimitKind::MaxJobsPerAccount)),
    field("maxjobspu", 9, "MaxJobsPU", 9, |l| count(l, LimitKind::MaxJobs)),
    field("maxjobsperuser", 11, "MaxJobsPU", 9, |l| count(l, LimitKind::MaxJobs)),
    field("maxnodesperjob", 4, "MaxNodes", 8, |l| l.limit_of(LimitKind::MaxTresPerJob, "node")),
    field("maxnodesperuser", 12, "MaxNodesPU", 10, |l| l.limit_of(LimitKind::MaxTresPerUser, "node")),
    field("maxnodespu", 10, "MaxNodesPU", 10, |l| l.limit_of(LimitKind::MaxTresPerUser, "node")),
    field("maxsubmitjobs", 4, "MaxSubmit", 9, |l| count(l, LimitKind::MaxSubmitJobs)),
    field("maxsubmitjobspu", 14, "MaxSubmitPU", 11, |l| count(l, LimitKind::MaxSubmitJobs)),
    field("maxsubmitjobsperuser", 14, "MaxSubmitPU", 11, |l| count(l, LimitKind::MaxSubmitJobs)),
    field("maxsubmitpu", 10, "MaxSubmitPU", 11, |l| count(l, LimitKind::MaxSubmitJobs)),
    field("maxsubmitjobspa", 15, "MaxSubmitPA", 11, |l| count(l, LimitKind::MaxSubmitJobsPerAccount)),
    field("maxsubmitjobsperaccount", 17, "MaxSubmitPA", 11, |l| count(l, LimitKind::MaxSubmitJobsPerAccount)),
    field("maxsubmitpa", 11, "MaxSubmitPA", 11, |l| count(l, LimitKind::MaxSubmitJobsPerAccount)),
    field("maxtresminsperjob", 8, "MaxTRESMins", 13, |l| l.tres(LimitKind::MaxTresMinsPerJob)),
    field("maxtresminspj", 13, "MaxTRESMins", 13, |l| l.tres(LimitKind::MaxTresMinsPerJob)),
    field("maxtres", 7, "MaxTRES", 13, |l| l.tres(LimitKind::MaxTresPerJob)),
    field("maxtresperjob", 11, "MaxTRES", 13, |l| l.tres(LimitKind::MaxTresPerJob)),
    field("maxtrespj", 9, "MaxTRES", 13, |l| l.tres(LimitKind::MaxTresPerJob)),
    field("maxtrespa", 9, "MaxTRESPA", 13, |l| l.tres(LimitKind::MaxTresPerAccount)),
    field("maxtresperaccount", 11, "MaxTRESPA", 13, |l| l.tres(LimitKind::MaxTresPerAccount)),
    field("maxtrespernode", 11, "MaxTRESPerNode", 14, |l| l.tres(LimitKind::MaxTresPerNode)),
    field("maxtrespn", 9, "MaxTRESPerNode", 14, |l| l.tres(LimitKind::MaxTresPerNode)),
    field("maxtresperuser", 11, "MaxTRESPU", 13, |l| l.tres(LimitKind::MaxTresPerUser)),
    field("maxtrespu", 9, "MaxTRESPU", 13, |l| l.tres(LimitKind::MaxTresPerUser)),
    field("maxtresrunmins", 9, "MaxTRESRunMinsPU", 22, |l| l.tres(LimitKind::MaxTresRunMinsPerUser)),
    field("maxtresrunminspu", 16, "MaxTRESRunMinsPU", 22, |l| l.tres(LimitKind::MaxTresRunMinsPerUser)),
    field("maxtresrunminsperuser", 18, "MaxTRESRunMinsPU", 22, |l| l.tres(LimitKind::MaxTresRunMinsPerUser)),
    field("maxtresrunminspa", 15, "MaxTRESRunMinsPA", 22, |l| l.tres(LimitKind::MaxTresRunMinsPerAccount)),
    field("maxtresrunminsperaccount", 18, "MaxTRESRunMinsPA", 22, |l| l.tres(LimitKind::MaxTresRunMinsPerAccount)),
    field("maxwalldurationperjob", 4, "MaxWall", 11, |l| wall(l, LimitKind::MaxWallPerJob)),
    field("mincpus", 7, "MinCPUs", 8, |l| l.limit_of(LimitKind::MinTresPerJob, "cpu")),
    field("minpriothreshold", 4, "MinPrioThres", 12, |l| count(l, LimitKind::MinPrioThreshold)),
    field("mintresperjob", 7, "MinTRES", 13, |l| l.tres(LimitKind::MinTresPerJob)),
    field("name", 2, "Name", 10, |l| l.qos.as_ref().map_or(Value::Absent, |it| text(&it.name))),
    cell("nodecount", 5, "NodeCount", 9),
    cell("nodenames", 5, "NodeName", 15),
    field("organization", 1, "Org", 20, |l| l.account.as_ref().map_or(Value::Absent, |it| text(&it.organization))),
    field("parentid", 7, "ParentID", 8, |l| l.association.as_ref().map_or(Value::Absent, |it| number(it.parent_id))),
    field("parentname", 7, "ParentName", 10, |l| l.association.as_ref().map_or(Value::Absent, |it| text(&it.parent))),
    field("partition", 4, "Partition", 10, |l| {
        l.association.as_ref().map_or(Value::Absent, |it| text(&it.row.partition))
    }),
    cell("pluginidselect", 2, "PluginIDSelect", 14),
    field("preempt", 7, "Preempt", 10, |l| l.qos.as_ref().map_or(Value::Absent, |it| made(it.preempt.join(",")))),
    field("preemptexempttime", 8, "PreemptExemptTime", 19, exempt_time),
    field("preemptmode", 8, "PreemptMode", 11, preempt_mode),
    field("priority", 3, "Priority", 10, priority),
    cell("problem", 1, "Problem", 40),
    field("qoslevel", 3, "QOS", 20, |l| l.association.as_ref().map_or(Value::Absent, |it| text(&it.qos))),
    field("qosrawlevel", 4, "QOS_RAW", 10, |l| l.association.as_ref().map_or(Value::Absent, |it| text(&it.qos_ids))),
    cell("reason", 1, "Reason", 30),
    cell("rgt", 2, "RGT", 6),
    cell("rpc", 2, "RPC", 5),
    cell("server", 3, "Server", 10),
    cell("servertype", 10, "ServerType", 10),
    cell("start", 4, "TimeStart", 19),
    cell("timestart", 8, "TimeStart", 19),
    cell("state", 2, "State", 6),
    cell("stateraw", 6, "StateRaw", 8),
    cell("submit", 2, "TimeSubmit", 19),
    cell("timesubmit", 6, "TimeSubmit", 19),
    cell("timestamp", 2, "Time", 19),
    cell("tres", 2, "TRES", 20),
    cell("type", 2, "Type", 8),
    cell("unusedwall", 2, "UnusedWall", 10),
    field("usagefactor", 6, "UsageFactor", 11, usage_factor),
    field("usagethreshold", 6, "UsageThres", 10, |l| factor(l, |it| it.usage_threshold)),
    field("user", 1, "User", 10, user),
    cell("wckey", 5, "WCKey", 10),
    field("wckeys", 2, "WCKeys", 20, |l| l.user.as_ref().map_or(Value::Absent, |it| made(it.wckeys.join(",")))),
    cell("where", 2, "Where", 20),
];

fn account(line: &AccountingLine) -> Value<'_> {
    match (&line.account, &line.association) {
        (_, Some(it)) if it.indent > 0 => made(format!("{:indent$}{}", "", it.row.account, indent = it.indent)),
        (_, Some(it)) => text(&it.row.account),
        (Some(it), None) => text(&it.name),
        (None, None) => Value::Absent,
    }
}

fn user(line: &AccountingLine) -> Value<'_> {
    match (&line.user, &line.association) {
        (Some(it), _) => text(&it.name),
        (None, Some(it)) => text(&it.row.user),
        (None, None) => Value::Absent,
    }
}

fn description(line: &AccountingLine) -> Value<'_> {
    match (&line.account, &line.qos) {
        (Some(it), _) => text(&it.description),
        (None, Some(it)) => text(&it.description),
        (None, None) => Value::Absent,
    }
}

fn flags(line: &AccountingLine) -> Value<'_> {
    match (&line.association, &line.qos) {
        (Some(it), _) if it.is_deleted => text("Deleted"),
        (None, Some(it)) => made(it.flags.join(",")),
        (Some(_), _) => text("None"),
        (None, None) if line.account.is_some() => text("None"),
        (None, None) => Value::Absent,
    }
}

fn id(line: &AccountingLine) -> Value<'_> {
    match (&line.association, &line.qos) {
        (Some(it), _) => number(it.row.association),
        (None, Some(it)) => number(it.qos),
        (None, None) => Value::Absent,
    }
}

fn priority(line: &AccountingLine) -> Value<'_> {
    match (&line.association, &line.qos) {
        (Some(it), _) if it.row.priority > 0 => number(it.row.priority),
        (None, Some(it)) => number(it.priority),
        _ => Value::Absent,
    }
}

fn count(line: &AccountingLine, kind: LimitKind) -> Value<'_> {
    line.limit(kind).map_or(Value::Absent, number)
}

fn wall(line: &AccountingLine, kind: LimitKind) -> Value<'_> {
    line.limit(kind).map_or(Value::Absent, |minutes| seconds(minutes.saturating_mul(60)))
}

fn factor(line: &AccountingLine, take: fn(&QosRow) -> Option<u64>) -> Value<'_> {
    line.qos.as_ref().and_then(|qos| take(qos)).map_or(Value::Absent, |millionths| made(decimal(millionths)))
}

fn usage_factor(line: &AccountingLine) -> Value<'_> {
    factor(line, |qos| Some(qos.usage_factor.unwrap_or(1_000_000)))
}

fn exempt_time(line: &AccountingLine) -> Value<'_> {
    let exempt_s = line.qos.as_ref().and_then(|qos| qos.preempt_exempt_s);
    exempt_s.map_or(Value::Absent, |exempt_s| made(time::long(exempt_s.into())))
}

fn preempt_mode(line: &AccountingLine) -> Value<'_> {
    let mode = |qos: &QosRow| if qos.preempt_mode.is_empty() { "cluster".to_owned() } else { qos.preempt_mode.clone() };
    line.qos.as_ref().map_or(Value::Absent, |qos| made(mode(qos)))
}

/// Millionths as Slurm prints factors: `2.500000`.
fn decimal(millionths: u64) -> String {
    format!("{}.{:06}", millionths / 1_000_000, millionths % 1_000_000)
}

/// `Fairshare`, of which the largest number means "parent".
pub fn shares(shares: u32) -> String {
    if shares == u32::MAX { "parent".to_owned() } else { shares.to_string() }
}

/// As sacctmgr prints it.
pub fn admin_level(level: AdminLevel) -> &'static str {
    match level {
        AdminLevel::None => "None",
        AdminLevel::Operator => "Operator",
        AdminLevel::Administrator => "Administrator",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_may_be_cut_as_in_slurm() {
        for (name, title) in [
            ("user", "User"),
            ("acct", "Account"),
            ("Acc", "Account"),
            ("s", "Share"),
            ("state", "State"),
            ("maxj", "MaxJobs"),
            ("maxjobspu", "MaxJobsPU"),
            ("maxsubmitpa", "MaxSubmitPA"),
            ("maxtrespu", "MaxTRESPU"),
            ("qosr", "QOS_RAW"),
        ] {
            assert_eq!(accounting_columns(name).first().map(|it| it.field.header), Some(title), "{name}");
        }
        assert!(accounting_columns("").is_empty() && accounting_columns("a").is_empty());
    }
}
