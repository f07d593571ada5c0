//! The settings of a QOS.

use muster_dialect::time;
use muster_proto::durable::{LimitKind, QosSettings};

use super::limits;
use super::settings::signed;
use crate::accounts::{NO_FACTOR, NO_TIME};

/// Limits in the order in which Slurm shows them.
const LIMITS: [(LimitKind, &str); 23] = [
    (LimitKind::GrpJobs, "GrpJobs"),
    (LimitKind::GrpJobsAccrue, "GrpJobsAccrue"),
    (LimitKind::GrpSubmitJobs, "GrpSubmitJobs"),
    (LimitKind::GrpTres, "GrpTRES"),
    (LimitKind::GrpTresMins, "GrpTRESMins"),
    (LimitKind::GrpTresRunMins, "GrpTRESRunMins"),
    (LimitKind::GrpWall, "GrpWall"),
    (LimitKind::MaxJobsAccruePerAccount, "MaxJobsAccruePerAccount"),
    (LimitKind::MaxJobsAccrue, "MaxJobsAccruePerUser"),
    (LimitKind::MaxJobsPerAccount, "MaxJobsPerAccount"),
    (LimitKind::MaxJobs, "MaxJobsPerUser"),
    (LimitKind::MaxSubmitJobsPerAccount, "MaxSubmitJobsPerAccount"),
    (LimitKind::MaxSubmitJobs, "MaxSubmitJobsPerUser"),
    (LimitKind::MaxTresPerAccount, "MaxTRESPerAccount"),
    (LimitKind::MaxTresPerJob, "MaxTRESPerJob"),
    (LimitKind::MaxTresPerNode, "MaxTRESPerNode"),
    (LimitKind::MaxTresPerUser, "MaxTRESPerUser"),
    (LimitKind::MinPrioThreshold, "MinPrioThresh"),
    (LimitKind::MinTresPerJob, "MinTRESPerJob"),
    (LimitKind::MaxTresMinsPerJob, "MaxTRESMins"),
    (LimitKind::MaxTresRunMinsPerAccount, "MaxTRESRUNMinsPerAccount"),
    (LimitKind::MaxTresRunMinsPerUser, "MaxTRESRUNMinsPerUser"),
    (LimitKind::MaxWallPerJob, "MaxWall"),
];

/// The settings as Slurm shows them before it asks.
pub fn shown(settings: &QosSettings) -> String {
    // Slurm does not align this one.
    let width = |title: &str| if title == "MaxJobsPerUser" { 15 } else { 25 };
    let line = |title: &str, value: &str| format!("  {title:<0$}= {value}\n", width(title));
    let decimal = |factor: u64| match factor {
        NO_FACTOR => "NONE".to_owned(),
        factor => format!("{}.{:04}", factor / 1_000_000, factor % 1_000_000 / 100),
    };
    let limit = |(kind, title): &(LimitKind, &str)| Some(line(title, &limits::shown(&settings.limits, *kind)?));
    let exempt = |seconds: u32| if seconds == NO_TIME { "NONE".to_owned() } else { time::long(seconds.into()) };
    let mode = |mode: &String| if mode.is_empty() { "CLUSTER".to_owned() } else { mode.to_uppercase() };
    let before = [
        settings.flags.as_ref().map(|flags| line("Flags", &signed(flags))),
        settings.grace_s.map(|seconds| line("GraceTime", &seconds.to_string())),
    ];
    let after = [
        settings.preempt.as_ref().map(|names| line("Preempt", &signed(names))),
        settings.preempt_mode.as_ref().map(|it| line("PreemptMode", &mode(it))),
        settings.preempt_exempt_s.map(|seconds| line("PreemptExemptTime", &exempt(seconds))),
        settings.priority.map(|priority| line("Priority", &priority.to_string())),
        settings.usage_factor.map(|factor| line("UsageFactor", &decimal(factor))),
        settings.usage_threshold.map(|factor| line("UsageThreshold", &decimal(factor))),
        settings.limit_factor.map(|factor| line("LimitFactor", &decimal(factor))),
    ];
    let limits = LIMITS.iter().map(limit);
    before.into_iter().chain(limits).chain(after).flatten().collect()
}
