//! `muster why`: the limit of an association or a QOS that a job waits for.

use muster_dialect::state::Reason;
use muster_model::accounting::{Accounting, Group};
use muster_model::policy::limit::Exceeded;

use super::why::counted;

use crate::request::Visibility;

pub(super) fn limit_text(exceeded: &Exceeded, accounting: &Accounting, usage: &Visibility) -> String {
    if exceeded.reason == Reason::InvalidAccount {
        let advice = "Give the job another account with \"scontrol update\".";
        return format!("The job's user is not a member of its account ({}). {advice}", exceeded.reason);
    }
    let who = group_name(exceeded.group, accounting);
    if exceeded.present != 0 && !shows_use(exceeded.group, accounting, usage) {
        return format!("{who} has reached a limit ({}).", exceeded.reason);
    }
    sentence(&who, exceeded)
}

/// With `PrivateData=usage`, users learn only their own use, and coordinators that of their accounts.
fn shows_use(group: Group, accounting: &Accounting, usage: &Visibility) -> bool {
    let Some(viewer) = usage.viewer() else { return true };
    match group {
        Group::Association(id) => {
            accounting.associations.get(&id).is_some_and(|it| usage.shows_member(&it.row.account, &it.row.user))
        }
        Group::QosUser(_, uid) => uid == viewer.uid,
        Group::Qos(_) | Group::QosAccount(..) => false,
    }
}

/// `who` has the limit.
fn sentence(who: &str, exceeded: &Exceeded) -> String {
    let Exceeded { reason, limit, present, with_job, .. } = *exceeded;
    if reason == Reason::InvalidQos {
        return format!(
            "{who} may no longer use the job's QOS ({reason}). Give the job another one with \"scontrol update\"."
        );
    }
    if reason == Reason::QosUsageThreshold {
        let [present, limit] = [present, limit].map(|millionths| millionths as f64 / 1e6);
        return format!("{who} has a fair share of {present}, and the QOS needs {limit} ({reason}).");
    }
    if let Some(setting) = setting_of_job_count(reason) {
        return format!("{who} may run {} at a time ({setting}), and runs {present}.", counted(limit, "job"));
    }
    let amount = |value: u64| match &exceeded.resource {
        Some(name) if exceeded.is_time => format!("{} {name}-minutes", value / 60),
        Some(name) => format!("{name}={value}"),
        None => format!("{} minutes", value / 60),
    };
    if with_job < limit {
        let (least, own) = (amount(limit), amount(with_job));
        return format!("{who} may run only jobs with at least {least} ({reason}), and this job has {own}.");
    }
    let usage = if present == 0 {
        format!("and this job alone needs {}", amount(with_job))
    } else if present >= limit {
        format!("and already has {}", amount(present))
    } else {
        format!("and would have {} with this job", amount(with_job))
    };
    let never = if with_job.saturating_sub(present) > limit { " So it can never start as it is." } else { "" };
    format!("{who} is limited to {} ({reason}), {usage}.{never}", amount(limit))
}

/// The name in `sacctmgr` of a limit on the number of running jobs.
fn setting_of_job_count(reason: Reason) -> Option<&'static str> {
    match reason {
        Reason::AssocGrpJobsLimit | Reason::QosGrpJobsLimit => Some("GrpJobs"),
        Reason::AssocMaxJobsLimit => Some("MaxJobs"),
        Reason::QosMaxJobsPerUserLimit => Some("MaxJobsPerUser"),
        Reason::MaxJobsPerAccount => Some("MaxJobsPerAccount"),
        _ => None,
    }
}

fn group_name(group: Group, accounting: &Accounting) -> String {
    let qos = |id: u32| {
        let qos = accounting.qos.values().find(|qos| qos.row.qos == id);
        qos.map_or_else(String::new, |qos| qos.row.name.clone())
    };
    match group {
        Group::Association(id) => match accounting.associations.get(&id).map(|it| &it.row) {
            Some(row) if row.user.is_empty() => format!("Account {}", row.account),
            Some(row) => format!("User {} in account {}", row.user, row.account),
            None => "The association".to_owned(),
        },
        Group::Qos(id) => format!("QOS {}", qos(id)),
        Group::QosUser(id, _) => format!("The user in QOS {}", qos(id)),
        Group::QosAccount(id, _) => format!("The account in QOS {}", qos(id)),
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::tres::TresName;

    use super::*;

    fn text(reason: Reason, resource: Option<TresName>, limit: u64, present: u64, with_job: u64) -> String {
        let group = Group::Association(1);
        sentence("Account demo", &Exceeded { reason, group, resource, limit, present, with_job, is_time: false })
    }

    #[test]
    fn a_limit_on_jobs_has_its_name_in_sacctmgr() {
        let jobs = |limit| text(Reason::AssocMaxJobsLimit, None, limit, limit, limit + 1);
        assert_eq!(jobs(0), "Account demo may run 0 jobs at a time (MaxJobs), and runs 0.");
        assert_eq!(jobs(1), "Account demo may run 1 job at a time (MaxJobs), and runs 1.");
    }

    #[test]
    fn a_limit_on_a_resource_says_whether_waiting_can_help() {
        let cpus = |present, with_job| text(Reason::AssocGrpCpuLimit, Some(TresName::Cpu), 8, present, with_job);
        let start = "Account demo is limited to cpu=8 (AssocGrpCpuLimit)";
        assert_eq!(cpus(0, 9), format!("{start}, and this job alone needs cpu=9. So it can never start as it is."));
        assert_eq!(cpus(6, 10), format!("{start}, and would have cpu=10 with this job."));
        assert_eq!(cpus(8, 9), format!("{start}, and already has cpu=8."));
    }

    #[test]
    fn a_minimum_is_not_described_as_a_maximum() {
        assert_eq!(
            text(Reason::QosMinCpuNotSatisfied, Some(TresName::Cpu), 4, 0, 1),
            "Account demo may run only jobs with at least cpu=4 (QOSMinCpuNotSatisfied), and this job has cpu=1."
        );
    }
}
