//! The checks of controllers, and those that nodes share with them.

use muster_proto::wire::{Need, Pong, ReplicaList, Trouble};

use super::super::{Answer, ControllerAnswer};
use super::findings::{Check, Findings, Level};

/// Logs of such hosts are hard to compare. The cluster's time accepts a jump of as much without asking.
const CLOCK_WARN_S: u64 = 5;
/// munge refuses credentials at 300 s.
const CLOCK_FAIL_S: u64 = 60;
/// No job and no record depends on these, so their troubles are only warnings.
const MINOR_SUBJECTS: [&str; 5] = ["GPU order", "MailProg", "SlurmctldPidFile", "SlurmdPidFile", "strigger"];

/// What each controller says about itself. They were asked between the two times of `asked_s`, by this host's clock.
pub fn check_answers(findings: &mut Findings, pinged: &[ControllerAnswer], asked_s: (u64, u64)) {
    for (name, address, answer) in pinged {
        match answer {
            Answer::Pong(pong) => {
                check_needs(findings, name, pong);
                check_troubles(findings, name, &pong.troubles);
                check_clock(findings, name, pong.now_s.abs_diff(pong.now_s.clamp(asked_s.0, asked_s.1.max(asked_s.0))));
                check_certificates(findings, name, pong.certificates_end_s, pong.now_s);
            }
            Answer::Refused(why) if why.contains("TLS") || why.contains("certificate") => {
                findings.add(Check::Certificates, Level::Failed, name, why, "run \"muster join\" on this host");
            }
            Answer::Refused(why) | Answer::NotAsked(why) => {
                findings.add(Check::Munge, Level::Failed, name, why, MUNGE_ADVICE);
            }
            Answer::Unresolved(why) => {
                findings.add(Check::Names, Level::Failed, name, why, "check DNS and /etc/hosts on this host");
            }
            Answer::Hung => {
                let what = "the controller hangs: its port accepts connections, and nothing answers";
                findings.add(Check::Controllers, Level::Failed, name, what, "read its log, and restart it");
            }
            Answer::None => {
                let advice = "start muster-controller there, and open SlurmctldPort";
                findings.add(Check::Controllers, Level::Failed, name, &format!("no answer at {address}"), advice);
            }
        }
    }
}

pub(super) const MUNGE_ADVICE: &str =
    "run munged with the same munge.key on all hosts (with auth/slurm: copy slurm.key), and set their clocks";

fn check_needs(findings: &mut Findings, name: &str, pong: &Pong) {
    findings.ok(Check::Munge, name, "credentials are accepted");
    for problem in &pong.problems {
        let (check, advice) = match problem.need() {
            Need::Authentication => (Check::Munge, MUNGE_ADVICE),
            Need::Certificates => (Check::Certificates, "run \"muster renew\" there"),
            Need::NameService => (Check::Names, "fix the look-up of users there"),
            Need::Clock => (Check::Clocks, "set the clock there"),
            Need::Disk => (Check::Disks, "free space at StateSaveLocation"),
            Need::CurrentState => (Check::Controllers, "leave the nodes running, and follow docs/operating/backup.md"),
            // Each of its causes is among the troubles.
            Need::SitePrograms => continue,
            Need::Workers | Need::Memory | Need::None => {
                (Check::Controllers, "see docs/operating/controllers.md, Health checks")
            }
        };
        findings.add(check, Level::Failed, name, &problem.why, advice);
    }
}

fn check_troubles(findings: &mut Findings, host: &str, troubles: &[Trouble]) {
    for trouble in troubles {
        let Trouble { subject, why, lasted_s, .. } = trouble;
        add_trouble(findings, Check::Duties, host, trouble, &format!("{subject}, for {lasted_s} s: {why}"));
    }
}

pub(super) fn add_trouble(findings: &mut Findings, check: Check, host: &str, trouble: &Trouble, what: &str) {
    let level = if MINOR_SUBJECTS.contains(&trouble.subject.as_str()) { Level::Warning } else { Level::Failed };
    let advice = if trouble.is_hang {
        "check the server of that path, or change the setting"
    } else {
        "fix it on that host: docs/operating/monitor.md, What hangs or keeps failing"
    };
    findings.add(check, level, host, what, advice);
}

/// What the leader says about them.
pub(super) fn check_replicas(findings: &mut Findings, pinged: &[ControllerAnswer], list: &ReplicaList) {
    let leader = list.replicas.iter().find(|replica| replica.role == "leader");
    for replica in &list.replicas {
        let name = &replica.name;
        if replica.voter && ["leader", "follower"].contains(&&replica.role[..]) {
            findings.ok(Check::Controllers, name, "votes");
        } else {
            let what = format!("the leader sees it as {}", replica.role);
            findings.add(Check::Controllers, Level::Failed, name, &what, "see its log, and open muster_replica_port");
        }
        if replica.disk_full {
            findings.add(Check::Disks, Level::Failed, name, "too full for new jobs", "free space at StateSaveLocation");
        } else if replica.disk_free_bytes != 0 {
            findings.ok(Check::Disks, name, "enough space");
        }
        check_version(findings, name, &replica.version, leader.map_or("", |leader| &leader.version));
    }
    let is_member = |name: &str| list.replicas.iter().any(|replica| replica.name == name);
    for (name, _, _) in pinged.iter().filter(|(name, _, answer)| answer.pong().is_some() && !is_member(name)) {
        findings.add(Check::Controllers, Level::Failed, name, "runs, but is not admitted", "see its log");
    }
    if let Some(leader) = leader.filter(|_| list.time_ahead_s != 0) {
        let what = format!("cluster time is {} s ahead of its clock", list.time_ahead_s);
        findings.add(
            Check::Clocks,
            Level::Warning,
            &leader.name,
            &what,
            "if the clocks are right: muster clock correct",
        );
    }
    if let Some(leader) = leader.filter(|_| list.lacks_admin_hosts) {
        let what = "root of any node can change the configuration, and so run programs on the controllers";
        let advice = "set SlurmctldParameters=muster_admin_hosts: docs/operating/security.md";
        findings.add(Check::Controllers, Level::Warning, &leader.name, what, advice);
    }
    if let Some(leader) = leader.filter(|_| list.replicas.iter().filter(|replica| replica.voter).count() < 3) {
        let what = "with fewer than three controllers, none may fail";
        let advice = "add controllers: docs/operating/controllers.md";
        findings.add(Check::Controllers, Level::Warning, &leader.name, what, advice);
    }
}

pub(super) fn check_clock(findings: &mut Findings, host: &str, off_s: u64) {
    let level = match off_s {
        ..CLOCK_WARN_S => return findings.ok(Check::Clocks, host, &format!("right within {CLOCK_WARN_S} s")),
        CLOCK_WARN_S..CLOCK_FAIL_S => Level::Warning,
        CLOCK_FAIL_S.. => Level::Failed,
    };
    findings.add(Check::Clocks, level, host, &format!("differs by {off_s} s"), "run NTP on all hosts");
}

pub(super) fn check_certificates(findings: &mut Findings, host: &str, end_s: u64, now_s: u64) {
    let renew = "run \"muster renew\" there, or \"muster pki renew\" if slurm.conf names the files";
    let warn_days = findings.certificate_warn_days;
    let (level, what, advice) = match end_s.checked_sub(now_s).map(|left_s| left_s / 86_400) {
        _ if end_s == 0 => {
            (Level::Warning, "no TLS: traffic is not encrypted".to_owned(), "see docs/operating/security.md")
        }
        None => (Level::Failed, "expired".to_owned(), renew),
        Some(days) if days < warn_days => (Level::Warning, format!("expires in {days} days"), renew),
        Some(_) => (Level::Ok, format!("valid for {warn_days} days or more"), ""),
    };
    findings.add(Check::Certificates, level, host, &what, advice);
}

pub(super) fn check_version(findings: &mut Findings, host: &str, version: &str, of_leader: &str) {
    if version == of_leader {
        return findings.ok(Check::Versions, host, version);
    }
    let what = format!("{version}, and the leader has {of_leader}");
    findings.add(Check::Versions, Level::Warning, host, &what, "finish the upgrade: muster upgrade status");
}
