//! `job_desc`: a new job or a change of one, before any default. Submit filters read and write it.

use muster_dialect::errno;
use muster_proto::durable::{JobField, JobKind, JobSpec, UpdateJob};

use super::description_fields::{DescriptionField, FIELDS, Setter, set_options};
use super::value::ScriptValue::{self, Integer};
use super::value::{INFINITE, NO_VAL, NO_VAL64};
use crate::request::{OptionError, complete, count_required_nodes, cpus_of_tasks};

#[derive(Clone, Debug)]
pub struct JobDescription {
    pub spec: JobSpec,
    /// The rest of a change. `None`: it is a new job.
    update: Option<UpdateJob>,
    /// The time limit that a change by `+=` or `-=` leads to.
    changed_limit_s: Option<u32>,
    /// Input, output and error of srun. They belong to its step, so filters neither see nor change them.
    step_files: Option<[String; 3]>,
    /// `max_cpus`, which is checked after the last filter and is not stored.
    max_cpus: Option<u64>,
    pub changes: Vec<FieldChange>,
}

/// A field that a filter has given another value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldChange {
    pub name: &'static str,
    /// This and the next are empty for "not set".
    pub old: String,
    pub new: String,
}

#[derive(Debug, PartialEq, Eq)]
pub enum WriteError {
    /// There is no such field, or it cannot be written here. As in Slurm, the script goes on.
    Ignored,
    Invalid,
}

impl JobDescription {
    pub fn of_job(mut spec: JobSpec) -> Self {
        let (is_srun, exec) = (spec.kind() == JobKind::Run, &mut spec.exec);
        let step_files = is_srun.then(|| [&mut exec.std_in, &mut exec.std_out, &mut exec.std_err].map(std::mem::take));
        Self { spec, update: None, changed_limit_s: None, step_files, max_cpus: None, changes: Vec::new() }
    }

    /// `limit_s`: the present time limit of the job.
    pub fn of_update(mut update: UpdateJob, limit_s: u32) -> Self {
        let mut spec = JobSpec { kind: 0, ..update.spec.take().unwrap_or_default() };
        spec.policy.hold &= update.fields().any(|it| matches!(it, JobField::Hold | JobField::UserHold));
        let by_s = spec.timing.time_limit_s.unwrap_or(0);
        let changed_limit_s = update.fields().find_map(|field| match field {
            JobField::TimeLimitMore => Some(limit_s.saturating_add(by_s)),
            JobField::TimeLimitLess => Some(limit_s.saturating_sub(by_s)),
            _ => None,
        });
        Self { update: Some(update), changed_limit_s, ..Self::of_job(spec) }
    }

    pub fn is_new(&self) -> bool {
        self.update.is_none()
    }

    /// A filter adds no count of GPUs to an update, because an owner may only lower it.
    fn ignores(&self, field: JobField) -> bool {
        self.update.as_ref().is_some_and(|update| {
            let is_of_gpus = matches!(field, JobField::TresPerJob | JobField::TresPerTask);
            field == JobField::Unspecified || (is_of_gpus && update.fields().all(|named| named != field))
        })
    }

    /// Whether it asks for a time without limit.
    pub fn is_unlimited(&self) -> bool {
        self.fields().any(|field| field == ("time_limit", Integer(INFINITE)))
    }

    /// All fields, always in the same order.
    pub fn fields(&self) -> impl Iterator<Item = (&'static str, ScriptValue)> {
        FIELDS.iter().map(|row| (row.name, self.value(row)))
    }

    /// As in Slurm, a number field takes digits and cuts a fraction, and a text field takes a number.
    pub fn write(&mut self, name: &str, value: &ScriptValue) -> Result<(), WriteError> {
        if name == "muster_options" && self.is_new() {
            return self.write_options(value).ok_or(WriteError::Invalid);
        }
        let row = FIELDS.iter().find(|row| row.name == name).ok_or(WriteError::Ignored)?;
        let (old, mut spec) = (self.value(row), self.spec.clone());
        let number = value.number().filter(|it| it.is_finite());
        let is_unset = [row.unset.number(), Some(NO_VAL as f64), Some(NO_VAL64)].contains(&number);
        // A negative number wraps, so only a signed field takes it.
        let whole =
            number.map(|it| if it < 0.0 { (it as i64).cast_unsigned() } else { it as u64 }).filter(|_| !is_unset);
        let is_set = match row.set {
            _ if old == *value && old != ScriptValue::Nil => return Ok(()),
            _ if self.ignores(row.field) => return Err(WriteError::Ignored),
            Setter::ReadOnly if name == "max_cpus" && number.is_some() => {
                self.max_cpus = whole;
                Some(!is_unset)
            }
            Setter::ReadOnly => return Err(WriteError::Ignored),
            Setter::Text(set) => {
                value.as_text().filter(|it| !it.contains('\0')).and_then(|it| set(&mut spec, &it)).map(|()| true)
            }
            Setter::Number(_) if !self.is_new() && row.field == JobField::Cpus => number.map(|_| !is_unset),
            Setter::Number(set) => number.and_then(|_| set(&mut spec, whole)).map(|()| !is_unset),
        };
        self.mark(row.field, is_set.ok_or(WriteError::Invalid)?, whole);
        self.spec = spec;
        self.note_change(row, &old);
        Ok(())
    }

    /// The new job, with the numbers that follow from what the filters have written.
    pub fn into_job(mut self, gres_types: &[String]) -> Result<JobSpec, OptionError> {
        let has_changed =
            |parts: &[&str]| self.changes.iter().any(|it| parts.iter().any(|part| it.name.contains(part)));
        let request = &mut self.spec.request;
        if has_changed(&["min_nodes", "max_nodes"]) {
            request.placement_options.iter_mut().for_each(|options| options.node_counts.clear());
        }
        if has_changed(&["gres", "tres", "gpu", "num_tasks"]) {
            complete(request, gres_types)?;
        }
        if has_changed(&["req_nodes"]) {
            count_required_nodes(request)?;
        }
        if let Some(most @ 1..) = self.max_cpus
            && !request.overcommit
            && u64::from(cpus_of_tasks(request)) > most
        {
            return Err(OptionError::Submission(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE));
        }
        if let Some(files) = self.step_files {
            [self.spec.exec.std_in, self.spec.exec.std_out, self.spec.exec.std_err] = files;
        }
        Ok(self.spec)
    }

    pub fn into_update(self) -> UpdateJob {
        UpdateJob { spec: Some(self.spec), ..self.update.unwrap_or_default() }
    }

    /// Through this field a filter sets the options of sbatch that have no field of their own.
    fn write_options(&mut self, line: &ScriptValue) -> Option<()> {
        let (before, mut spec) = (Vec::from_iter(self.fields()), self.spec.clone());
        set_options(&mut spec, &line.as_text().filter(|it| !it.contains('\0'))?)?;
        self.spec = spec;
        FIELDS.iter().zip(before).for_each(|(row, (_, old))| self.note_change(row, &old));
        Some(())
    }

    fn value(&self, row: &DescriptionField) -> ScriptValue {
        if let ("max_cpus", Some(most)) = (row.name, self.max_cpus) {
            return most.into();
        }
        let Some(update) = &self.update else { return row.read(&self.spec).or(&row.unset) };
        let has = |field: JobField| update.fields.contains(&field.into());
        match (row.field, self.changed_limit_s) {
            (JobField::Priority, _) if has(JobField::Hold) || has(JobField::UserHold) => {
                Integer(if self.spec.policy.hold { 0 } else { INFINITE })
            }
            (JobField::TimeLimit, Some(limit_s)) if !has(JobField::TimeLimit) => ScriptValue::minutes(limit_s),
            (field, _) if !has(field) => row.unset.clone(),
            (JobField::Cpus, _) => update.cpus.into(),
            // A change that clears a field must not look as if it left the field alone.
            _ if matches!(row.set, Setter::Text(_)) => row.read(&self.spec).or(&"".into()),
            (JobField::Memory | JobField::Sharing, _) => row.read(&self.spec).or(&row.unset),
            _ => row.read(&self.spec).or(&Integer(0)),
        }
    }

    /// Adds a field to a change, or takes it out.
    fn mark(&mut self, field: JobField, is_set: bool, number: Option<u64>) {
        let Some(update) = &mut self.update else { return };
        let replaced = match field {
            JobField::Priority => [field, JobField::Hold, JobField::UserHold],
            JobField::TimeLimit => [field, JobField::TimeLimitMore, JobField::TimeLimitLess],
            _ => [field; 3],
        };
        update.fields.retain(|known| !replaced.map(i32::from).contains(known));
        let releases = field == JobField::Priority && number == Some(INFINITE as u64);
        update.fields.extend(is_set.then_some(i32::from(if releases { JobField::Hold } else { field })));
        self.changed_limit_s.take_if(|_| field == JobField::TimeLimit);
        if field == JobField::Cpus {
            update.cpus = number.unwrap_or(0).try_into().unwrap_or(u32::MAX);
        }
    }

    fn note_change(&mut self, row: &DescriptionField, old: &ScriptValue) {
        let shown = |value: &ScriptValue| value.as_text().filter(|_| *value != row.unset).unwrap_or_default();
        let earlier = self.changes.extract_if(.., |it| it.name == row.name).next();
        let (old, new) = (earlier.map_or_else(|| shown(old), |it| it.old), shown(&self.value(row)));
        self.changes.extend((old != new).then_some(FieldChange { name: row.name, old, new }));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{MEM_PER_CPU, NO_VAL16};
    use super::ScriptValue::Float;
    use super::*;

    fn new_job() -> JobDescription {
        JobDescription::of_job(JobSpec { kind: JobKind::Run.into(), ..JobSpec::default() })
    }

    fn read(job: &JobDescription, name: &str) -> ScriptValue {
        job.fields().find(|(known, _)| *known == name).unwrap().1
    }

    #[test]
    fn each_option_of_the_job_can_be_written_through_one_field() {
        let mut job = new_job();
        assert_eq!(job.write("muster_options", &"--auto-resume --distribution=cyclic --qos=long".into()), Ok(()));
        assert_eq!((job.spec.auto_resume, &job.spec.request.distribution[..]), (true, "cyclic"));
        assert_eq!(read(&job, "qos"), "long".into());
        assert!(job.changes.iter().any(|change| change.name == "qos"));
        // The command carries these out, before a filter sees the job.
        assert_eq!(job.write("muster_options", &"--wait".into()), Err(WriteError::Invalid));
    }

    #[test]
    fn each_field_reads_as_it_was_written() {
        for row in FIELDS.iter() {
            let value = match (&row.set, row.name) {
                (Setter::ReadOnly, _) => continue,
                (_, "hang_timeout") => Integer(60),
                (_, "cpu_freq_gov") => Integer(0x8400_0000),
                (Setter::Number(_), _) => Integer(1),
                (_, "tres_bind") => "gres/gpu:closest".into(),
                (_, "tres_freq") => "gpu:high".into(),
                (_, "dependency") => "afterok:3".into(),
                (_, "array_inx") => "1-9:2%3".into(),
                (_, "acctg_freq") => "task=5".into(),
                (_, "tres_per_task") => "cpu=2,gres/gpu=1".into(),
                _ => "gres/gpu:2".into(),
            };
            let mut job = new_job();
            assert_eq!((job.write(row.name, &value), read(&job, row.name)), (Ok(()), value), "{}", row.name);
        }
    }

    #[test]
    fn memory_that_is_not_set_does_not_become_all_of_a_node() {
        let mut job = new_job();
        job.write("pn_min_memory", &Integer(300)).unwrap();
        job.write("pn_min_memory", &Float(NO_VAL64)).unwrap();
        assert_eq!(job.spec, new_job().spec);
    }

    #[test]
    fn memory_for_each_cpu_is_rounded_as_in_slurm() {
        for (mib, expected) in [(300.0, (Some(0), None)), (4_000.0, (None, Some(4_096)))] {
            let mut job = new_job();
            job.write("pn_min_memory", &Float(MEM_PER_CPU + mib)).unwrap();
            assert_eq!((job.spec.request.mem_per_node_mib, job.spec.request.mem_per_cpu_mib), expected);
        }
    }

    #[test]
    fn the_numbers_of_a_frequency_can_be_written_in_any_order() {
        let mut writes = [("cpu_freq_min", 1_000), ("cpu_freq_max", 2_000), ("cpu_freq_gov", 0x8400_0000)];
        for turn in 0..6 {
            let mut job = new_job();
            for (name, code) in writes {
                job.write(name, &Integer(code)).unwrap();
            }
            assert_eq!(job.spec.exec.task_options.unwrap().cpu_frequency, "1000-2000:OnDemand", "{writes:?}");
            writes.swap(turn % 2, turn % 2 + 1);
        }
    }

    #[test]
    fn a_job_of_srun_has_its_spank_options_and_no_files() {
        let mut spec = new_job().spec;
        spec.exec.std_out = "out".to_owned();
        spec.exec.task_options.get_or_insert_default().spank_variables.push("A=b".to_owned());
        let job = JobDescription::of_job(spec.clone());
        let seen = ["std_out", "spank_job_env", "spank_job_env_size"].map(|name| read(&job, name));
        assert_eq!(seen, [ScriptValue::Nil, ScriptValue::list(0, ["A=b".into()]), Integer(1)]);
        assert_eq!(job.into_job(&[]).unwrap(), spec);
    }

    #[test]
    fn max_cpus_refuses_only_a_job_whose_tasks_need_more() {
        for (most, is_accepted) in [(3, false), (4, true), (0, true), (NO_VAL, true)] {
            let mut job = new_job();
            job.write("max_cpus", &Integer(most)).unwrap();
            job.write("num_tasks", &Integer(4)).unwrap();
            assert_eq!(read(&job, "max_cpus"), Integer(most));
            assert_eq!(job.into_job(&[]).is_ok(), is_accepted, "{most}");
        }
    }

    #[test]
    fn bit_flags_keep_a_job_with_an_invalid_dependency_and_expedite_it() {
        let mut job = new_job();
        let bits = Integer((1 << 1) + (1 << 45));
        job.write("bitflags", &bits).unwrap();
        assert!(job.spec.outlasts_invalid_dependency && job.spec.expedite && !job.spec.kill_on_invalid_dependency);
        assert_eq!(read(&job, "bitflags"), bits);
    }

    #[test]
    fn a_bad_value_changes_nothing() {
        let mut job = new_job();
        for (name, value) in [
            ("qos", ScriptValue::Nil),
            ("work_dir", "".into()),
            ("num_tasks", Integer(-1)),
            ("time_limit", "soon".into()),
            ("min_nodes", Float(f64::NAN)),
            ("cpu_freq_gov", Integer(7)),
            ("tres_bind", "closest".into()),
        ] {
            assert_eq!(job.write(name, &value), Err(WriteError::Invalid), "{name}");
        }
        assert_eq!(job.write("partiton", &"x".into()), Err(WriteError::Ignored));
        assert_eq!((job.spec, job.changes), (new_job().spec, Vec::new()));
    }

    #[test]
    fn a_change_has_only_its_own_fields_and_a_filter_can_take_one_out() {
        let update = UpdateJob::default()
            .with(JobField::TimeLimitLess, |spec| spec.timing.time_limit_s = Some(60))
            .with(JobField::Hold, |_| ())
            .with(JobField::Features, |_| ());
        let mut change = JobDescription::of_update(update, 600);
        let seen = ["time_limit", "priority", "features", "qos", "min_cpus"].map(|name| read(&change, name));
        assert_eq!(seen, [Integer(9), Integer(INFINITE), "".into(), ScriptValue::Nil, Integer(NO_VAL)]);
        assert_eq!(read(&change, "mail_type"), Integer(NO_VAL16));
        change.write("priority", &Integer(NO_VAL)).unwrap();
        change.write("time_limit", &Float(5.9)).unwrap();
        assert_eq!(change.spec.timing.time_limit_s, Some(300));
        assert_eq!(Vec::from_iter(change.into_update().fields()), [JobField::Features, JobField::TimeLimit]);
    }
}
