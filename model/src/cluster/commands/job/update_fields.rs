//! What `scontrol update job` may change: for each field who may change it, when, and where it stands in the specification.

use muster_dialect::errno;
use muster_proto::durable::{JobField, JobSpec, Request, UpdateJob};

use crate::cluster::command_result::Refusal;
use crate::resources::UNLIMITED;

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
    TimeLimit until Finished: timing.time_limit_s, timing.limit_is_default;
    TimeLimitMore until Finished: ;
    TimeLimitLess until Finished: ;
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
    TasksPerNode until Started: request.ntasks_per_node;
    Cpus until Started: ;
    Sockets until Started: request.sockets_per_node;
    Cores until Started: request.cores_per_socket;
    Threads until Started: request.threads_per_core;
    Gres until Started: request.tres_per_node;
    TresPerJob until Started: request.tres_per_job;
    TresPerTask until Started: request.tres_per_task;
    TmpDisk until Started: request.tmp_disk_mib;
    Contiguous until Started: request.contiguous;
    CpusPerTask until Started: request.cpus_per_task;
    MinCpusPerNode until Started: request.min_cpus_per_node;
    Memory until Started: request.mem_per_node_mib, request.mem_per_cpu_mib;
    Features until Started: request.features;
    Prefer until Started: ;
    SegmentSize until Started: ;
    CoreSpec by admin until Started: ;
    DelayBoot until Finished: timing.delay_boot_s;
    Switches until Finished: ;
    SwitchWait until Finished: ;
    McsLabel until Started: mcs_label;
    Licenses until Started: request.licenses;
    Reboot by admin until Started: reboot;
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
    /// `NumCPUs=`
    pub(super) cpus: u32,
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
        Ok(Self { rules, spec, cpus: command.cpus.max(1) })
    }

    /// Whether the job gets a time limit of its own.
    pub(super) fn has_time_limit(&self) -> bool {
        [JobField::TimeLimit, JobField::TimeLimitMore, JobField::TimeLimitLess].into_iter().any(|field| self.has(field))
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

    /// Whether they name licenses or memory, and nothing else that is fixed at the start.
    pub(super) fn are_of_running_resources(&self) -> bool {
        let mut fixed = self.rules.iter().filter(|rule| rule.until == Until::Started);
        self.until() == Until::Started && fixed.all(|rule| [JobField::Licenses, JobField::Memory].contains(&rule.field))
    }

    /// Whether they only say which nodes the job has, or how many.
    pub(super) fn are_a_resize(&self) -> bool {
        let fields = [JobField::MinNodes, JobField::MaxNodes, JobField::RequiredNodes];
        !self.rules.is_empty() && self.rules.iter().all(|rule| fields.contains(&rule.field))
    }

    pub(super) fn apply(&self, spec: &mut JobSpec) {
        let tasks_follow = !spec.request.ntasks_set && spec.request.ntasks == usual_tasks(&spec.request);
        self.rules.iter().for_each(|rule| (rule.copy)(spec, self.spec));
        if let (Some(limit), Some(array)) = (self.array_throttle(), &mut spec.array) {
            array.max_running = limit;
        }
        let request = &mut spec.request;
        request.min_nodes = request.min_nodes.max(1);
        request.cpus_per_task = request.cpus_per_task.max(1);
        request.ntasks_set |= self.has(JobField::Tasks);
        request.ntasks = if tasks_follow && !request.ntasks_set { usual_tasks(request) } else { request.ntasks.max(1) };
        if self.has(JobField::Prefer) {
            request.options_mut().prefer.clone_from(&self.spec.request.options().prefer);
        }
        if self.has(JobField::CoreSpec) {
            request.set_spec_cores(self.spec.request.spec_cores());
            request.options_mut().thread_spec = self.spec.request.options().thread_spec;
        }
        if self.has(JobField::Switches) {
            request.options_mut().switches = self.spec.request.options().switches;
        }
        if self.has(JobField::SwitchWait) {
            request.options_mut().switch_wait_s = self.spec.request.options().switch_wait_s;
        }
        if self.has(JobField::SegmentSize) {
            request.options_mut().segment_size = self.spec.segment_size();
            spec.tuning.get_or_insert_default().segment_size = self.spec.segment_size();
        }
        spec.timing.time_limit_s = spec.timing.time_limit_s.map(|limit_s| self.moved_limit_s(limit_s));
    }

    /// `TimeLimit=+N` and `-N`.
    fn moved_limit_s(&self, limit_s: u32) -> u32 {
        let by = |field| self.spec.timing.time_limit_s.filter(|_| self.has(field) && limit_s != UNLIMITED).unwrap_or(0);
        limit_s.saturating_add(by(JobField::TimeLimitMore)).saturating_sub(by(JobField::TimeLimitLess))
    }
}

/// The tasks of a job without `--ntasks`.
fn usual_tasks(request: &Request) -> u32 {
    request.min_nodes.saturating_mul(request.ntasks_per_node.max(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_field_has_one_rule_and_an_unknown_one_is_refused() {
        let fields: Vec<i32> = RULES.iter().map(|rule| rule.field.into()).collect();
        let known: Vec<i32> = (1..20_000).filter(|number| JobField::try_from(*number).is_ok()).collect();
        assert_eq!(fields.len(), known.len());
        let mut command = UpdateJob { cpus: 0, fields, spec: Some(JobSpec::default()), target: None, filtered: None };
        assert!(
            Changes::of(&command)
                .is_ok_and(|changes| known.iter().all(|field| changes.has((*field).try_into().unwrap())))
        );
        command.fields.push(known.len() as i32 + 1);
        assert!(Changes::of(&command).is_err());
    }
}
