//! `dump CLUSTER [file=FILE]`: accounts, users and their limits in Slurm's flat file.

use std::fmt::Write;

use muster_dialect::time;
use muster_fields::accounts::texts::settings::signed;
use muster_fields::accounts::{Directory, Member, ROOT};
use muster_fields::records::{admin_level, tres_text};
use muster_proto::durable::{AccountRow, AdminLevel, Limit, LimitKind, QosRow, UserRow};

use super::list::require_level;
use super::parse::settings::SHARES_OF_PARENT;
use super::parse::word::Word;
use super::session::Session;
use super::stop::Stop;
use crate::connect::{os_error, to_stdout};

const COMMENT: &str = "\
# Accounts, users and limits of a cluster, for \"sacctmgr load\". Each line is \"TITLE - 'NAME':OPTION=VALUE:...\".
# An account or user belongs to the account in the \"Parent\" line before it, which must be defined above.
";
/// Limits in the order in which Slurm writes them.
const LIMITS: [(LimitKind, &str); 15] = [
    (LimitKind::GrpTresMins, "GrpTRESMins"),
    (LimitKind::GrpTresRunMins, "GrpTRESRunMins"),
    (LimitKind::GrpTres, "GrpTRES"),
    (LimitKind::GrpJobs, "GrpJobs"),
    (LimitKind::GrpJobsAccrue, "GrpJobsAccrue"),
    (LimitKind::GrpSubmitJobs, "GrpSubmitJobs"),
    (LimitKind::GrpWall, "GrpWall"),
    (LimitKind::MaxTresMinsPerJob, "MaxTRESMinsPerJob"),
    (LimitKind::MaxTresPerJob, "MaxTRESPerJob"),
    (LimitKind::MaxTresPerNode, "MaxTRESPerNode"),
    (LimitKind::MaxJobs, "MaxJobs"),
    (LimitKind::MaxJobsAccrue, "MaxJobsAccrue"),
    (LimitKind::MaxSubmitJobs, "MaxSubmitJobs"),
    (LimitKind::MaxWallPerJob, "MaxWallDurationPerJob"),
    (LimitKind::MinPrioThreshold, "MinPrioThresh"),
];

/// Those that only a QOS has, or has under another name.
const QOS_LIMITS: [(LimitKind, &str); 12] = [
    (LimitKind::MaxJobsPerAccount, "MaxJobsPA"),
    (LimitKind::MaxJobs, "MaxJobsPU"),
    (LimitKind::MaxJobsAccruePerAccount, "MaxJobsAccruePA"),
    (LimitKind::MaxJobsAccrue, "MaxJobsAccruePU"),
    (LimitKind::MaxSubmitJobsPerAccount, "MaxSubmitJobsPA"),
    (LimitKind::MaxSubmitJobs, "MaxSubmitJobsPU"),
    (LimitKind::MaxTresPerAccount, "MaxTRESPerAccount"),
    (LimitKind::MaxTresPerUser, "MaxTRESPerUser"),
    (LimitKind::MaxTresRunMinsPerAccount, "MaxTRESRunMinsPerAccount"),
    (LimitKind::MaxTresRunMinsPerUser, "MaxTRESRunMinsPerUser"),
    (LimitKind::MinPrioThreshold, "MinPrioThreshold"),
    (LimitKind::MinTresPerJob, "MinTRESPerJob"),
];

pub(super) fn run(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let file = words.iter().find(|word| word.is("file", 1)).map(|word| word.value().to_owned());
    let clusters = words.iter().filter(|word| word.is_bare() || word.is("cluster", 1));
    let clusters: Vec<String> = clusters.flat_map(Word::names).collect();
    match &clusters[..] {
        [] => return Err(Stop::error(" We need a cluster to dump.")),
        [first, _, ..] => {
            return Err(Stop::error(format!(" Can only do one cluster at a time.  Already doing {first}")));
        }
        [cluster] if !session.is_own(cluster) => {
            let other =
                session.of_other(cluster)?.ok_or_else(|| Stop::error(format!(" Cluster {cluster} doesn't exist.")))?;
            return run(&other, words);
        }
        [_] => {}
    }
    let why = " Your user does not have sufficient privileges to dump clusters.";
    require_level(session, AdminLevel::Administrator, why)?;
    let directory = session.directory()?;
    let file = match file {
        Some(file) => file,
        None => {
            let file = format!("./{}.cfg", directory.cluster);
            let _closed = to_stdout(&format!(" No filename given, using {file}.\n"));
            file
        }
    };
    let text = text(&directory);
    for (at, line) in text.lines().enumerate() {
        // Slurm prints the lines up to that of the cluster as one message.
        match at != 0 && ["QOS - ", "Cluster - "].iter().any(|title| line.starts_with(title)) {
            true if session.reporter.verbosity >= 0 => session.reporter.bare(line),
            _ => session.reporter.info(line),
        }
    }
    let written = std::fs::write(&file, format!("{COMMENT}{text}"));
    written.map_err(|error| Stop::error(format!("Can't open file {file}: {}", os_error(&error))))
}

/// The lines without comments.
fn text(directory: &Directory) -> String {
    let root = directory.own(ROOT).cloned().unwrap_or_default();
    let in_force = Member { row: root.in_force, ..Member::default() };
    let mut text: String = directory.qos.values().map(|row| qos_line(row)).collect();
    // A QOS may preempt one that comes after it.
    for row in directory.qos.values().filter(|row| !row.preempt.is_empty()) {
        _ = writeln!(text, "QOS - '{}':Preempt='{}'", row.name, row.preempt.join(","));
    }
    text += &format!("Cluster - '{}'{}\n", directory.cluster, settings(&in_force));
    put_members(directory, ROOT, &mut text);
    text
}

/// Without what it may preempt.
pub(super) fn qos_line(row: &QosRow) -> String {
    let factor = |millionths: Option<u64>| millionths.map(|it| format!("{}.{:06}", it / 1_000_000, it % 1_000_000));
    let given = |number: u32| (number != 0).then(|| number.to_string());
    let word = |text: &str| (!text.is_empty()).then(|| format!("'{text}'"));
    let options = [
        ("Flags", word(&row.flags.join(","))),
        ("GraceTime", given(row.grace_s)),
        ("LimitFactor", factor(row.limit_factor)),
        ("PreemptExemptTime", row.preempt_exempt_s.map(|seconds| format!("'{}'", time::long(seconds.into())))),
        ("PreemptMode", word(&row.preempt_mode)),
        ("Priority", given(row.priority)),
        ("UsageFactor", factor(row.usage_factor)),
        ("UsageThreshold", factor(row.usage_threshold)),
    ];
    let options = options.into_iter().filter_map(|(name, value)| Some(format!(":{name}={}", value?)));
    let shared = LIMITS.into_iter().filter(|(kind, _)| QOS_LIMITS.iter().all(|(own, _)| own != kind));
    let limits = limits(&row.limits, shared.chain(QOS_LIMITS));
    format!(
        "QOS - '{}':Description={}{limits}{}\n",
        row.name,
        description(&row.description),
        options.collect::<String>()
    )
}

/// In quotes that the text does not end.
fn description(text: &str) -> String {
    if text.contains('\'') { format!("\"{text}\"") } else { format!("'{text}'") }
}

fn limits(limits: &[Limit], names: impl IntoIterator<Item = (LimitKind, &'static str)>) -> String {
    let option = |(kind, name)| match limits.iter().find(|limit| limit.kind() == kind)? {
        limit if limit.tres.is_empty() => Some(format!(":{name}={}", limit.value)),
        _ => Some(format!(":{name}={}", quoted(tres_text(limits, kind)))),
    };
    names.into_iter().filter_map(option).collect()
}

/// The lines of what is in an account, then those of each account below it.
fn put_members(directory: &Directory, account: &str, text: &mut String) {
    let members = directory.members(account);
    if members.is_empty() && account != ROOT {
        return;
    }
    _ = writeln!(text, "Parent - '{account}'");
    members.iter().for_each(|member| text.push_str(&line(directory, member)));
    let accounts = members.iter().filter(|member| member.row.user.is_empty());
    accounts.for_each(|member| put_members(directory, &member.row.account, text));
}

fn line(directory: &Directory, member: &Member) -> String {
    let row = &member.row;
    let own = match row.user.is_empty() {
        true => directory.accounts.get(&row.account).map(|account| of_account(account)),
        false => directory.users.get(&row.user).map(|user| of_user(directory, user)),
    };
    let (title, name) = if row.user.is_empty() { ("Account", &row.account) } else { ("User", &row.user) };
    let partition = if row.partition.is_empty() { String::new() } else { format!(":Partition='{}'", row.partition) };
    format!("{title} - '{name}'{partition}{}{}\n", own.unwrap_or_default(), settings(member))
}

fn of_account(account: &AccountRow) -> String {
    format!(":Description={}:Organization={}", description(&account.description), description(&account.organization))
}

fn of_user(directory: &Directory, user: &UserRow) -> String {
    let coordinates = |row: &&std::sync::Arc<AccountRow>| row.coordinators.contains(&user.name);
    let accounts: Vec<&str> = directory.accounts.values().filter(coordinates).map(|row| row.name.as_str()).collect();
    let level = user.admin_level();
    let options = [
        ("DefaultAccount", user.default_account.clone()),
        ("DefaultWCKey", user.default_wckey.clone()),
        ("AdminLevel", if level == AdminLevel::None { String::new() } else { admin_level(level).to_owned() }),
        ("Coordinator", accounts.join(",")),
        ("WCKeys", user.wckeys.join(",")),
    ];
    let given = options.iter().filter(|(_, value)| !value.is_empty());
    given.map(|(name, value)| format!(":{name}='{value}'")).collect()
}

fn settings(member: &Member) -> String {
    let row = &member.row;
    let mut text = String::new();
    let mut put = |name: &str, value: String| _ = write!(text, ":{name}={value}");
    if !row.comment.is_empty() {
        put("Comment", description(&row.comment));
    }
    if !row.default_qos.is_empty() {
        put("DefaultQOS", format!("'{}'", row.default_qos));
    }
    put("Fairshare", if row.shares == u32::MAX { SHARES_OF_PARENT.to_owned() } else { row.shares.to_string() });
    text += &limits(&row.limits, LIMITS);
    if row.priority != 0 {
        text += &format!(":Priority={}", row.priority);
    }
    if let Some(mut qos) = row.qos.clone() {
        qos.add.sort();
        text += &format!(":QOS='{}'", signed(&qos));
    }
    text
}

/// A colon, as in `gres/gpu:a100=2`, would end the value.
fn quoted(value: String) -> String {
    if value.contains(':') { format!("'{value}'") } else { value }
}
