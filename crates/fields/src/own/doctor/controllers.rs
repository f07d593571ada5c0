//! The checks of controllers, and those that nodes share with them.

use muster_proto::wire::{Need, Pong, ReplicaList, Trouble};

use super::super::status::{REMOVED, was_removed};
use super::super::{Answer, ControllerAnswer};
use super::advice::Advice;
use super::findings::{Check, Findings, Level};

/// The subject of the trouble of a controller that cannot look up a user who submits.
pub const USERS_SUBJECT: &str = "the look-up of users";
/// The subject of the trouble of a controller that cannot use the stored settings for authentication or TLS.
pub const PROTECTION_SUBJECT: &str = "AuthType or TLSType";
/// The subject of the trouble of a controller whose changed files were refused.
pub const CHANGED_FILES_SUBJECT: &str = "the activation of changed files";
/// The subject of the trouble of a controller whose changed submit filter was refused.
pub const CHANGED_FILTER_SUBJECT: &str = "the activation of job_submit.lua";
/// The subject of the trouble of a controller that cannot save the snapshots which it saves by default.
pub const DAILY_SNAPSHOTS_SUBJECT: &str = "the daily snapshot";

/// Logs of such hosts are hard to compare. The cluster's time accepts a jump of as much without asking.
const CLOCK_WARN_S: u64 = 5;
/// munge refuses credentials at 300 s.
const CLOCK_FAIL_S: u64 = 60;
/// No job and no record need depend on these, so their troubles are only warnings.
const MINOR_SUBJECTS: [&str; 8] = [
    DAILY_SNAPSHOTS_SUBJECT,
    CHANGED_FILES_SUBJECT,
    CHANGED_FILTER_SUBJECT,
    "MailProg",
    "Slurm's commands",
    "SlurmctldPidFile",
    "SlurmdPidFile",
    "strigger",
];

/// What each controller says about itself. They were asked between the two times of `asked_s`, by this host's clock.
pub fn check_answers(findings: &mut Findings, pinged: &[ControllerAnswer], asked_s: (u64, u64)) {
    for (name, address, answer) in pinged {
        if was_removed(pinged, name) {
            findings.add(Check::Controllers, Level::Failed, name, REMOVED, Advice::REPLACE_STORE);
            continue;
        }
        match answer {
            Answer::Pong(pong) => {
                check_needs(findings, name, pong);
                check_troubles(findings, name, &pong.troubles);
                check_clock(findings, name, pong.now_s.abs_diff(pong.now_s.clamp(asked_s.0, asked_s.1.max(asked_s.0))));
                check_certificates(findings, name, pong.certificates_end_s, pong.now_s);
            }
            Answer::Refused(why) if why.contains("TLS") || why.contains("certificate") => {
                findings.add(Check::Certificates, Level::Failed, name, why, Advice::JOIN_THIS_HOST);
            }
            Answer::Refused(why) | Answer::NotAsked(why) => {
                findings.add(Check::Munge, Level::Failed, name, why, Advice::SHARE_KEY);
            }
            Answer::Unresolved(why) => {
                findings.add(Check::Names, Level::Failed, name, why, Advice::CHECK_RESOLVER);
            }
            Answer::Hung => {
                let what = "the controller hangs: its port accepts connections, and nothing answers";
                findings.add(Check::Controllers, Level::Failed, name, what, Advice::RESTART_CONTROLLER);
            }
            // It is among the broken links.
            Answer::Unreached { .. } => {}
            Answer::None => {
                findings.add(
                    Check::Controllers,
                    Level::Failed,
                    name,
                    &format!("no answer at {address}"),
                    Advice::START_CONTROLLER,
                );
            }
        }
    }
}

fn check_needs(findings: &mut Findings, name: &str, pong: &Pong) {
    findings.ok(Check::Munge, name, "credentials are accepted");
    let has_unusable_settings = pong.troubles.iter().any(|trouble| trouble.subject == PROTECTION_SUBJECT);
    for problem in &pong.problems {
        let (check, advice) = match problem.need() {
            Need::Authentication if has_unusable_settings => (Check::Munge, Advice::FIX_TROUBLE),
            Need::Certificates if has_unusable_settings => (Check::Certificates, Advice::FIX_TROUBLE),
            Need::Authentication => (Check::Munge, Advice::SHARE_KEY),
            Need::Certificates => (Check::Certificates, Advice::RENEW),
            Need::NameService => (Check::Names, Advice::FIX_NAME_SERVICE),
            Need::Clock => (Check::Clocks, Advice::SET_CLOCK),
            Need::Disk => (Check::Disks, Advice::FREE_STATE_DISK),
            Need::CurrentState => (Check::Controllers, Advice::RECOVER_STATE),
            Need::Store | Need::History => (Check::Controllers, Advice::MEND_STORE),
            // Each of its causes is among the troubles.
            Need::SitePrograms => continue,
            Need::Workers | Need::Memory | Need::None => (Check::Controllers, Advice::SEE_HEALTH_CHECKS),
        };
        findings.add(check, Level::Failed, name, &problem.why, advice);
    }
}

fn check_troubles(findings: &mut Findings, host: &str, troubles: &[Trouble]) {
    for trouble in troubles {
        let Trouble { subject, why, lasted_s, .. } = trouble;
        let what = format!("{subject}, for {lasted_s} s: {why}");
        if subject == USERS_SUBJECT {
            // The name service may be right, and any user whom it lacks can cause this.
            findings.add(Check::Names, Level::Warning, host, &what, Advice::LOOK_UP_USER);
        } else {
            add_trouble(findings, Check::Duties, host, trouble, &what);
        }
    }
}

pub(super) fn add_trouble(findings: &mut Findings, check: Check, host: &str, trouble: &Trouble, what: &str) {
    let level = if MINOR_SUBJECTS.contains(&trouble.subject.as_str()) { Level::Warning } else { Level::Failed };
    let advice = if trouble.is_hang { Advice::CHECK_SERVER } else { Advice::FIX_TROUBLE };
    findings.add(check, level, host, what, advice);
}

/// What the leader says about them.
pub(super) fn check_replicas(findings: &mut Findings, pinged: &[ControllerAnswer], list: &ReplicaList) {
    let leader = list.replicas.iter().find(|replica| replica.role == "leader");
    for replica in &list.replicas {
        let name = &replica.name;
        let votes = replica.voter && ["leader", "follower"].contains(&&replica.role[..]);
        if !replica.copy_failure.is_empty() {
            let what = format!("its copy of the state has failed: {}", replica.copy_failure);
            findings.add(Check::Controllers, Level::Failed, name, &what, Advice::READ_LOG);
        } else if replica.copy_sent_bytes > 0 {
            findings.add(Check::Controllers, Level::Warning, name, "receives a copy of the state", Advice::ASK_STATUS);
        } else if votes {
            findings.ok(Check::Controllers, name, "votes");
        } else if explains_itself(pinged, name) {
            // Its own answer has the cause.
        } else if replica.role == "distrusted" {
            let what = "its store lacks entries that it had acknowledged";
            findings.add(Check::Controllers, Level::Failed, name, what, Advice::MEND_STORE);
        } else {
            let what = format!("the leader sees it as {}", replica.role);
            findings.add(Check::Controllers, Level::Failed, name, &what, Advice::OPEN_REPLICA_PORT);
        }
        if replica.disk_full {
            findings.add(Check::Disks, Level::Failed, name, "too full for new jobs", Advice::FREE_STATE_DISK);
        } else if votes && replica.disk_free_bytes != 0 {
            findings.ok(Check::Disks, name, "enough space");
        }
        check_version(findings, name, &replica.version, leader.map_or("", |leader| &leader.version));
    }
    let is_member = |name: &str| list.replicas.iter().any(|replica| replica.name == name);
    for (name, _, _) in pinged.iter().filter(|(name, _, answer)| answer.pong().is_some() && !is_member(name)) {
        if explains_itself(pinged, name) || was_removed(pinged, name) {
            continue;
        }
        findings.add(Check::Controllers, Level::Failed, name, "runs, but is not admitted", Advice::READ_LOG);
    }
    if let Some(leader) = leader.filter(|_| list.time_ahead_s != 0) {
        let what = format!("cluster time is {} s ahead of its clock", list.time_ahead_s);
        findings.add(Check::Clocks, Level::Warning, &leader.name, &what, Advice::CORRECT_TIME);
    }
    if let Some(leader) = leader.filter(|_| list.lacks_admin_hosts) {
        let what = "root of any node can change the configuration, and so run programs on the controllers";
        findings.add(Check::Controllers, Level::Warning, &leader.name, what, Advice::SET_ADMIN_HOSTS);
    }
    if let Some(leader) = leader.filter(|_| list.replicas.iter().filter(|replica| replica.voter).count() < 3) {
        let what = "with fewer than three controllers, none may fail";
        findings.add(Check::Controllers, Level::Warning, &leader.name, what, Advice::ADD_CONTROLLERS);
    }
}

/// Whether the controller refuses this host's credential, or says that its store cannot be used.
fn explains_itself(pinged: &[ControllerAnswer], name: &str) -> bool {
    let answers = pinged.iter().filter(|(other, ..)| other == name);
    answers.into_iter().any(|(_, _, answer)| matches!(answer, Answer::Refused(_)) || answer.lacks_store())
}

pub(super) fn check_clock(findings: &mut Findings, host: &str, off_s: u64) {
    let level = match off_s {
        ..CLOCK_WARN_S => return findings.ok(Check::Clocks, host, &format!("differs by less than {CLOCK_WARN_S} s")),
        CLOCK_WARN_S..CLOCK_FAIL_S => Level::Warning,
        CLOCK_FAIL_S.. => Level::Failed,
    };
    findings.add(Check::Clocks, level, host, &format!("differs by {off_s} s"), Advice::RUN_NTP);
}

pub(super) fn check_certificates(findings: &mut Findings, host: &str, end_s: u64, now_s: u64) {
    let warn_days = findings.certificate_warn_days;
    let (level, what, advice) = match end_s.checked_sub(now_s).map(|left_s| left_s / 86_400) {
        _ if end_s == 0 => (Level::Warning, "no TLS: traffic is not encrypted".to_owned(), Advice::SET_UP_TLS),
        None => (Level::Failed, "expired".to_owned(), Advice::RENEW),
        Some(days) if days < warn_days => (Level::Warning, format!("expires in {days} days"), Advice::RENEW),
        Some(_) => (Level::Ok, format!("valid for {warn_days} days or more"), Advice::NONE),
    };
    findings.add(Check::Certificates, level, host, &what, advice);
}

pub(super) fn check_version(findings: &mut Findings, host: &str, version: &str, of_leader: &str) {
    if version == of_leader {
        return findings.ok(Check::Versions, host, version);
    }
    let what = format!("{version}, and the leader has {of_leader}");
    findings.add(Check::Versions, Level::Warning, host, &what, Advice::FINISH_UPGRADE);
}
