//! What `scontrol update job` may change: for each field who may change it, when, and where it stands in the specification.

use muster_dialect::errno;
use muster_proto::durable::{JobField, JobSpec, UpdateJob};

use crate::cluster::command_result::Refusal;

/// Until when a field may be changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Until {
    /// Also after the job's end.
    Purged,
    Finished,
    /// The first attempt is started with it.
    Started,
}

struct FieldRule {
    field: JobField,
    until: Until,
    admin_only: bool,
    copy: fn(&mut JobSpec, &JobSpec),
}

/// `FIELD until STATE: PLACES`. Without places, the update itself does more than to copy a value.
macro_rules! rules {
    ($($field:ident $(by $admin:ident)? until $until:ident: $($($part:ident).+),*;)*) => {
        &[$(FieldRule {
            field: JobField::$field,
            until: Until::$until,
            admin_only: !stringify!($($admin)?).is_empty(),
            copy: |_to: &mut JobSpec, _from: &JobSpec| { $(_to.$($part).+.clone_from(&_from.$($part).+);)* },
        }),*]
    };
}

const RULES: &[FieldRule] = rules! {
    Name until Finished: name;
    Comment until Purged: comment;
    AdminComment by admin until Purged: admin_comment;
    Extra until Purged: extra;
    Account until Started: policy.account;
    Qos until Started: policy.qos;
    Partitions until Started: policy.partitions;
    Reservation until Started: policy.reservation;
    Wckey until Finished: policy.wckey;
    Nice until Finished: policy.nice;
    SiteFactor by admin until Finished: policy.site_factor;
    ResetAccrueTime until Started: ;
    Priority until Finished: ;
    Hold until Finished: ;
    UserHold until Finished: ;
    TimeLimit until Finished: timing.time_limit_s;
    TimeMin until Finished: timing.time_min_s;
    Begin until Started: timing.begin_ms;
    Deadline until Finished: timing.deadline_ms;
    Dependency until Started: dependency, dependency_text;
    ArrayThrottle until Finished: ;
    Requeue until Finished: requeue;
    MinNodes until Started: request.min_nodes;
    MaxNodes until Started: request.max_nodes;
    RequiredNodes until Started: request.required_nodes;
    ExcludedNodes until Started: request.excluded_nodes;
    Tasks until Started: request.ntasks;
    CpusPerTask until Started: request.cpus_per_task;
    MinCpusPerNode until Started: request.min_cpus_per_node;
    Memory until Started: request.mem_per_node_mib, request.mem_per_cpu_mib;
    Features until Started: request.features;
    Licenses until Started: request.licenses;
    Sharing until Started: request.sharing;
    WorkDir until Started: exec.work_dir;
    StdIn until Started: exec.std_in;
    StdOut until Started: exec.std_out;
    StdErr until Started: exec.std_err;
    MailUser until Finished: notify.mail_user;
    MailTypes until Finished: notify.mail_types;
};

/// The changes of one command.
pub(super) struct Changes<'a> {
    rules: Vec<&'static FieldRule>,
    /// Has the new values.
    pub(super) spec: &'a JobSpec,
}

impl<'a> Changes<'a> {
    /// Refuses fields that this version does not have.
    pub(super) fn of(command: &'a UpdateJob) -> Result<Self, Refusal> {
        let spec = command.spec.as_ref().ok_or(errno::ESLURM_NOT_SUPPORTED)?;
        if command.fields.len() > RULES.len() {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        let is_named = |rule: &&FieldRule| command.fields.contains(&rule.field.into());
        let rules: Vec<_> = RULES.iter().filter(is_named).collect();
        if rules.len() != command.fields.len() {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        Ok(Self { rules, spec })
    }

    pub(super) fn has(&self, field: JobField) -> bool {
        self.rules.iter().any(|rule| rule.field == field)
    }

    /// Until when all of them may be made.
    pub(super) fn until(&self) -> Until {
        self.rules.iter().map(|rule| rule.until).max().unwrap_or(Until::Purged)
    }

    pub(super) fn are_for_admins(&self) -> bool {
        self.rules.iter().any(|rule| rule.admin_only)
    }

    /// Whether the job is to be held (`true`) or released.
    pub(super) fn hold(&self) -> Option<bool> {
        (self.has(JobField::Hold) || self.has(JobField::UserHold)).then_some(self.spec.policy.hold)
    }

    /// `Priority=`; 0 holds the job.
    pub(super) fn priority(&self) -> Option<u32> {
        self.has(JobField::Priority).then(|| self.spec.policy.priority.unwrap_or(0))
    }

    /// `ArrayTaskThrottle=`
    pub(super) fn array_throttle(&self) -> Option<u32> {
        self.has(JobField::ArrayThrottle).then(|| self.spec.array.as_ref().map_or(0, |array| array.max_running))
    }

    pub(super) fn apply(&self, spec: &mut JobSpec) {
        self.rules.iter().for_each(|rule| (rule.copy)(spec, self.spec));
        if let (Some(limit), Some(array)) = (self.array_throttle(), &mut spec.array) {
            array.max_running = limit;
        }
        let request = &mut spec.request;
        request.min_nodes = request.min_nodes.max(1);
        request.cpus_per_task = request.cpus_per_task.max(1);
        request.ntasks = request.ntasks.max(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_field_has_one_rule_and_an_unknown_one_is_refused() {
        let fields: Vec<i32> = RULES.iter().map(|rule| rule.field.into()).collect();
        let known: Vec<i32> = (1..).take_while(|number| JobField::try_from(*number).is_ok()).collect();
        assert_eq!(fields.len(), known.len());
        let mut command = UpdateJob { fields, spec: Some(JobSpec::default()), target: None };
        assert!(
            Changes::of(&command)
                .is_ok_and(|changes| known.iter().all(|field| changes.has((*field).try_into().unwrap())))
        );
        command.fields.push(known.len() as i32 + 1);
        assert!(Changes::of(&command).is_err());
    }
}
