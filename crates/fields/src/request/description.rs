//! A job as the REST API describes it. Most members are rows of the table; those here stand for several options, or for none.

use jiff::tz::TimeZone;
use muster_dialect::conf::Config;
use muster_dialect::errno;
use muster_proto::durable::{JobField, JobSpec, Sharing, UpdateJob};

use super::array::array_spec;
use super::counts::{complete, count_required_nodes};
use super::field::{Input, RequestField};
use super::further_members::{self, require_cpus};
use super::json_form::{JsonForm, OptionValue};
use super::member::{Member, Warnings};
use super::option_error::OptionError;
use super::script_lines::directory;
use super::table::{by_json_key, by_option};
use crate::note::Problem;

/// Members that Slurm has and Muster does not. A job that needs one is refused.
const UNSUPPORTED: &str = "cluster_constraint container_id container_type crontab hetjob_group job_id step_id \
    x11 x11_magic_cookie x11_target_host x11_target_port";
/// Members that give a warning. Slurm ignores most of them in a new job too.
const WITHOUT_EFFECT: &str = "allocation_node_list allocation_node_port cpu_binding cpu_binding_flags end_time \
    memory_binding memory_binding_type memory_update_delay memory_update_margin reserve_ports site_factor \
    tasks_per_board";
/// Muster takes each node for one board, and every board has a socket. So these members ask for nothing if they are 1.
const MET_BY_ONE: [&str; 2] = ["minimum_boards_per_node", "minimum_sockets_per_board"];
/// Words of `flags` that describe a job and ask for nothing. Clients copy them from a job that they have read.
const DESCRIPTIVE_FLAGS: &str = "ACCRUE_COUNT_CLEARED BACKFILL_ATTEMPTED DEPENDENT EXACT_CPU_COUNT_REQUESTED \
    EXACT_MEMORY_REQUESTED EXACT_TASK_COUNT_REQUESTED HAS_STATE_DIRECTORY HETEROGENEOUS_JOB JOB_IMPLICIT_MAX_NODES \
    JOB_WAS_RUNNING PARTITION_ASSIGNED SCHEDULING_ATTEMPTED SEND_JOB_ENVIRONMENT STEPMGR_ENABLED USING_DEFAULT_ACCOUNT \
    USING_DEFAULT_PARTITION USING_DEFAULT_QOS USING_DEFAULT_WCKEY";
/// The words of `flags` and `shared`, each with its option and the value of that.
const FLAGS: &[(&str, &str, Option<&str>)] = &[
    ("CONSOLIDATE_SEGMENTS", "consolidate-segments", None),
    ("GRES_BINDING_DISABLED", "gres-flags", Some("disable-binding")),
    ("GRES_BINDING_ENFORCED", "gres-flags", Some("enforce-binding")),
    ("PREFER_MINIMUM_NODE_COUNT", "use-min-nodes", None),
    ("SPREAD_JOB", "spread-job", None),
    ("SPREAD_SEGMENTS", "spread-segments", None),
    ("EXTERNAL_JOB", "external", None),
    ("EXPEDITED_REQUEUE", "requeue", Some("expedite")),
    ("mcs", "exclusive", Some("mcs")),
    ("none", "exclusive", None),
    ("oversubscribe", "oversubscribe", None),
    ("topo", "exclusive", Some("topo")),
    ("user", "exclusive", Some("user")),
];
const UMASK: u32 = 0o022;

/// A new job.
#[derive(Debug, Default)]
pub struct DescribedJob {
    pub spec: JobSpec,
    pub script: String,
    /// Each as `NAME=VALUE`.
    pub environment: Vec<String>,
    /// This and the next: a name or a number; empty: that of the caller.
    pub user: String,
    pub group: String,
}

/// Reads one description.
struct Reader<'a> {
    job: DescribedJob,
    config: &'a Config,
    now_ms: u64,
    warnings: &'a mut Warnings,
    /// `minimum_nodes`, `maximum_nodes`
    nodes: [Option<u32>; 2],
    /// `minimum_cpus`
    cpus: Option<u32>,
    /// `kill_warning_flags`, `kill_warning_signal`, `kill_warning_delay`
    signal: (bool, String, Option<u32>),
}

impl DescribedJob {
    /// `base`: what the script asks for. A member wins over it, but its directory is found from the described one.
    pub fn read(
        mut base: JobSpec,
        description: &Member<'_>,
        config: &Config,
        now_ms: u64,
        warnings: &mut Warnings,
    ) -> Result<Self, Problem> {
        let mut reader = Reader {
            job: Self::default(),
            config,
            now_ms,
            warnings,
            nodes: [None; 2],
            cpus: None,
            signal: Default::default(),
        };
        let chdir = std::mem::take(&mut base.exec.work_dir);
        reader.job.spec = base;
        reader.job.spec.exec.umask = UMASK;
        description
            .members()?
            .iter()
            .filter(|member| !member.is_empty() || member.value == false)
            .try_for_each(|it| reader.read(it))?;
        let work_dir = &mut reader.job.spec.exec.work_dir;
        if !work_dir.is_empty() {
            *work_dir = directory(Some(&chdir), work_dir);
        }
        reader.finish(description)
    }
}

/// A change of a job, with the members that `scontrol update` has too.
pub fn described_change(description: &Member<'_>, now_ms: u64, warnings: &mut Warnings) -> Result<UpdateJob, Problem> {
    let mut update = UpdateJob::default();
    // slurm-bridge changes a job by sending its whole description again.
    let is_whole = description.value["flags"].as_array().is_some_and(|flags| flags == &["EXTERNAL_JOB"]);
    for member in description.members()? {
        let (row, form) = match (member.key, by_json_key(member.key)) {
            ("hold", _) => {
                let holds = member.flag(warnings)?;
                update.set(JobField::Hold, |spec| spec.policy.hold = holds);
                continue;
            }
            ("minimum_nodes" | "maximum_nodes" | "shared", _) if !member.is_empty() => {
                change_placement(&mut update, &member, warnings)?;
                continue;
            }
            // The time limit that it stands for depends on the job, which only the caller can look up.
            ("end_time", _) => continue,
            ("site_factor", _) if !member.is_empty() => {
                if let Some(number @ 1..) = member.count(warnings)? {
                    // slurmrestd takes the factor plus 2^31.
                    let factor = i32::MIN.wrapping_add_unsigned(number);
                    update.set(JobField::SiteFactor, |job| job.policy.site_factor = factor);
                }
                continue;
            }
            ("flags", _) if is_whole => continue,
            ("group_id" | "mcs_label" | "user_id", _) if is_whole => {
                warnings.add("This field of a job stays as it is".to_owned(), &member.path);
                continue;
            }
            ("current_working_directory", _) => (option("chdir"), JsonForm::Text),
            ("mail_type", _) => (option("mail-type"), JsonForm::Words),
            ("requeue", _) => (option("requeue"), JsonForm::Flag),
            (_, Some(row)) if !row.keys.is_empty() => (row, form_of(row)),
            _ if member.is_empty() => continue,
            _ => return Err(member.problem(errno::ESLURM_NOT_SUPPORTED, "This field of a job cannot be changed")),
        };
        let text = match form.read(&member, warnings)? {
            OptionValue::Unset => continue,
            OptionValue::Text(text) if member.key == "mail_type" => mail_words(&text),
            OptionValue::Text(text) => text,
            OptionValue::Flag(flag) => u8::from(flag).to_string(),
        };
        let input =
            Input { name: "update", value: Some(&*text).filter(|it| !it.is_empty()), now_ms, zone: || TimeZone::UTC };
        row.change(&mut update, &input).ok_or_else(|| member.unconvertible("a valid value"))?;
    }
    Ok(update)
}

fn change_placement(update: &mut UpdateJob, member: &Member<'_>, warnings: &mut Warnings) -> Result<(), Problem> {
    if member.key == "shared" {
        let sharing = match member.texts(warnings)?.join(",").as_str() {
            "none" => Sharing::Exclusive,
            "oversubscribe" => Sharing::Shared,
            other => return Err(member.unknown_flag(other)),
        };
        update.set(JobField::Sharing, |job| job.request.set_sharing(sharing));
        return Ok(());
    }
    match (member.key, member.count(warnings)?) {
        (_, None | Some(0)) => {}
        ("minimum_nodes", Some(count)) => update.set(JobField::MinNodes, |job| job.request.min_nodes = count),
        (_, Some(count)) => update.set(JobField::MaxNodes, |job| job.request.max_nodes = count),
    }
    Ok(())
}

impl Reader<'_> {
    fn read(&mut self, member: &Member<'_>) -> Result<(), Problem> {
        let (job, warnings) = (&mut self.job, &mut *self.warnings);
        further_members::warn_of_missing_effect(member, self.config, warnings);
        match member.key {
            "script" => job.script = member.text(warnings)?,
            "environment" => job.environment = variables(member, warnings)?,
            "user_id" => job.user = member.text(warnings)?,
            "group_id" => job.group = member.text(warnings)?,
            "current_working_directory" => job.spec.exec.work_dir = member.text(warnings)?,
            "argv" => {
                let mut words = member.texts(warnings)?.into_iter();
                (job.spec.command, job.spec.exec.args) = (words.next().unwrap_or_default(), words.collect());
            }
            "array" => {
                let array = array_spec(&member.text(warnings)?, self.config.max_array_size);
                job.spec.array = Some(array.map_err(|why| refused(member, why))?);
            }
            "requeue" => job.spec.requeue = Some(member.flag(warnings)?),
            "kill_on_node_fail" => job.spec.no_kill = !member.flag(warnings)?,
            "minimum_nodes" => self.nodes[0] = member.count(warnings)?.filter(|count| *count != 0),
            "maximum_nodes" => self.nodes[1] = member.count(warnings)?.filter(|count| *count != 0),
            "minimum_cpus" => self.cpus = member.count(warnings)?,
            "maximum_cpus" => {
                member.count(warnings)?;
                warnings.add("This field has no effect: the tasks decide the number of CPUs".to_owned(), &member.path);
            }
            "clusters" => {
                let own = &self.config.cluster_name;
                if !member.text(warnings)?.split(',').any(|name| name.eq_ignore_ascii_case(own)) {
                    return Err(
                        member.problem(errno::ESLURM_NOT_SUPPORTED, format!("This is the API of cluster {own}"))
                    );
                }
            }
            key if MET_BY_ONE.contains(&key) => {
                if member.count(warnings)? > Some(1) {
                    return Err(member.unsupported());
                }
            }
            "kill_warning_flags" => self.signal.0 = member.texts(warnings)?.iter().any(|word| word == "BATCH_JOB"),
            "kill_warning_signal" => self.signal.1 = member.text(warnings)?,
            "kill_warning_delay" => self.signal.2 = member.count(warnings)?,
            "mail_type" => {
                let words = mail_words(&member.texts(warnings)?.join(","));
                self.set(member, option("mail-type"), Some(&words))?;
            }
            "flags" | "shared" => member.texts(warnings)?.iter().try_for_each(|word| self.set_flag(member, word))?,
            "immediate" => job.spec.timing.immediate = member.flag(warnings)?,
            "profile" | "wait_all_nodes" => {}
            key if WITHOUT_EFFECT.split_whitespace().any(|known| known == key) => {
                if member.value != 0 {
                    warnings.add("This field has no effect on a new job".to_owned(), &member.path);
                }
            }
            // `distribution_plane_size` says it all.
            "distribution" if member.value.as_str().is_some_and(|it| it.eq_ignore_ascii_case("plane")) => {}
            _ if !member.is_empty() && further_members::read(&mut job.spec, member, warnings)? => {}
            key => match by_json_key(key) {
                Some(row) => self.read_row(member, row)?,
                None if UNSUPPORTED.split_whitespace().any(|known| known == key) => {
                    // Generated clients send 0 for a number that is not set.
                    return if member.is_empty() || member.value == 0 { Ok(()) } else { Err(member.unsupported()) };
                }
                None => member.ignore(warnings),
            },
        }
        Ok(())
    }

    fn read_row(&mut self, member: &Member<'_>, row: &RequestField) -> Result<(), Problem> {
        match form_of(row).read(member, self.warnings)? {
            OptionValue::Unset | OptionValue::Flag(false) => Ok(()),
            OptionValue::Flag(true) => self.set(member, row, None),
            OptionValue::Text(text) => self.set(member, row, Some(&text)),
        }
    }

    fn set_flag(&mut self, member: &Member<'_>, word: &str) -> Result<(), Problem> {
        if word.eq_ignore_ascii_case("KILL_INVALID_DEPENDENCY") {
            self.job.spec.kill_on_invalid_dependency = true;
            return Ok(());
        }
        if word.eq_ignore_ascii_case("NO_KILL_INVALID_DEPENDENCY") {
            self.job.spec.outlasts_invalid_dependency = true;
            return Ok(());
        }
        if DESCRIPTIVE_FLAGS.split_whitespace().any(|known| known.eq_ignore_ascii_case(word)) {
            return Ok(());
        }
        let found = FLAGS.iter().find(|(known, ..)| known.eq_ignore_ascii_case(word));
        let (_, name, value) = found.ok_or_else(|| member.unknown_flag(word))?;
        self.set(member, option(name), *value)
    }

    fn set(&mut self, member: &Member<'_>, row: &RequestField, value: Option<&str>) -> Result<(), Problem> {
        let name = row.option.map_or("", |option| option.long);
        let input = Input { name, value, now_ms: self.now_ms, zone: || TimeZone::UTC };
        row.set(&mut self.job.spec, &input).map_err(|why| refused(member, why))
    }

    fn finish(mut self, description: &Member<'_>) -> Result<DescribedJob, Problem> {
        if let [least, most] = self.nodes
            && let Some(any) = most.or(least)
        {
            self.set(description, option("nodes"), Some(&format!("{}-{any}", least.unwrap_or(1))))?;
        }
        let (is_for_script, signal, delay_s) = std::mem::take(&mut self.signal);
        if !signal.is_empty() {
            let (start, end) = (if is_for_script { "B:" } else { "" }, delay_s.map(|seconds| format!("@{seconds}")));
            self.set(description, option("signal"), Some(&format!("{start}{signal}{}", end.unwrap_or_default())))?;
        }
        let JobSpec { timing, policy, .. } = &self.job.spec;
        if timing.immediate && (policy.hold || timing.begin_ms != 0) {
            return Err(refused(description, OptionError::Submission(errno::ESLURM_CAN_NOT_START_IMMEDIATELY)));
        }
        let request = &mut self.job.spec.request;
        further_members::assume_one_gpu(request);
        let notes =
            complete(request, &self.config.gres_types).and_then(|first| Ok([first, count_required_nodes(request)?]));
        for note in notes.map_err(|why| refused(description, why))?.into_iter().flatten() {
            self.warnings.add(note, &description.path);
        }
        if let Some(cpus) = self.cpus {
            require_cpus(&mut self.job.spec.request, cpus);
        }
        Ok(self.job)
    }
}

/// A list of `NAME=VALUE`, or an object.
fn variables(member: &Member<'_>, warnings: &mut Warnings) -> Result<Vec<String>, Problem> {
    if !member.value.is_object() {
        return member.texts(warnings);
    }
    warnings.add("Expected a list but got an object".to_owned(), &member.path);
    let variable = |it: &Member<'_>| match it.key.contains(['=', '\0']) {
        true => Err(it.problem(errno::ESLURM_DATA_CONV_FAILED, "The name of a variable has neither = nor NUL")),
        false => Ok(format!("{}={}", it.key, it.text(&mut Warnings::default())?)),
    };
    member.members()?.iter().map(variable).collect()
}

/// The words of `--mail-type` for those of JSON.
fn mail_words(list: &str) -> String {
    let list = list.to_ascii_uppercase().replace("TIME=100%", "TIME_LIMIT").replace("TIME=", "TIME_LIMIT_");
    list.replace('%', "").replace("INVALID_DEPENDENCY", "INVALID_DEPEND")
}

fn option(name: &str) -> &'static RequestField {
    by_option(name).expect("a test uses each option that this file names")
}

fn form_of(row: &RequestField) -> JsonForm {
    row.json.map_or(JsonForm::Text, |(_, form)| form)
}

fn refused(member: &Member<'_>, why: OptionError) -> Problem {
    match why {
        OptionError::Submission(error) => member.problem(error, "Batch job submission failed"),
        OptionError::NotBuilt(_) => member.problem(errno::ESLURM_NOT_SUPPORTED, why.to_string()),
        _ => member.problem(errno::ESLURM_DATA_CONV_FAILED, why.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};
    use serde_json::{Value as Json, json};

    use super::super::tests::{NOW_MS, job};
    use super::*;

    fn read(description: &Json) -> Result<(DescribedJob, Vec<String>), (u32, String)> {
        let files = [("c".to_owned(), "ClusterName=c\nSlurmctldHost=a\nGresTypes=gpu\nNodeName=n1\n".to_owned())];
        let (config, mut warnings) = (parse(&Stored(&files), "c").config.unwrap(), Warnings::default());
        let job = DescribedJob::read(JobSpec::default(), &Member::root(description), &config, NOW_MS, &mut warnings);
        let job = job.map_err(|problem| (problem.error.code, problem.note.source))?;
        Ok((job, warnings.0.into_iter().map(|note| note.source).collect()))
    }

    #[test]
    fn a_description_gives_the_job_of_the_same_options() {
        let description = json!({
            "name": "a", "tasks": 4, "minimum_nodes": 1, "maximum_nodes": 2, "time_limit": { "set": true, "number": 7 },
            "memory_per_node": "1G", "tres_per_node": "gres/gpu=2", "excluded_nodes": ["n1", "n2"], "hold": true,
            "shared": ["user"], "mail_type": ["END", "TIME=80%"], "requeue": false, "contiguous": false, "x11": [],
            "flags": ["GRES_BINDING_ENFORCED", "PREFER_MINIMUM_NODE_COUNT", "SPREAD_JOB", "SPREAD_SEGMENTS"],
            "segment_size": 2, "comment": null, "cpus_per_task": 0,
            "kill_warning_signal": "USR1", "kill_warning_delay": 30, "kill_warning_flags": ["BATCH_JOB"],
        });
        let line = "-Ja -n4 -N1-2 -t7 --mem=1G --gres=gpu:2 -xn1,n2 -H --exclusive=user --mail-type=END,TIME_LIMIT_80 \
            --no-requeue --gres-flags=enforce-binding --use-min-nodes --spread-job --signal=B:USR1@30 \
            --segment=2 --spread-segments";
        let mut expected = job(line).unwrap();
        expected.exec.umask = UMASK;
        complete(&mut expected.request, &["gpu".to_owned()]).unwrap();
        count_required_nodes(&mut expected.request).unwrap();
        let (described, warnings) = read(&description).unwrap();
        assert_eq!((described.spec, warnings), (expected, Vec::new()));
    }

    #[test]
    fn what_can_be_converted_gives_a_warning_and_the_rest_no_job() {
        let (job, warnings) = read(&json!({ "environment": { "A": 1 }, "nosuch": 1, "tasks": "3" })).unwrap();
        assert_eq!((job.spec.request.ntasks, job.environment), (3, vec!["A=1".to_owned()]));
        assert_eq!(warnings, ["#/environment/", "#/nosuch/", "#/tasks/"]);
        let cases = [
            ("tasks", json!("two"), 9202),
            ("name", json!(["a"]), 9202),
            ("script", json!("a\0"), 9202),
            ("flags", json!(["BOGUS"]), 9207),
            ("tres_per_node", json!("gpu:1"), 2115),
            ("array", json!("a"), 2081),
            ("x11", json!(["BATCH_NODE"]), 2036),
        ];
        for (key, value, code) in cases {
            assert_eq!(read(&json!({ key: value })).err(), Some((code, format!("#/{key}/"))));
        }
    }

    #[test]
    fn members_that_ask_for_nothing_leave_the_job_as_it_is() {
        let description = json!({
            "clusters": "other,c", "flags": ["EXACT_TASK_COUNT_REQUESTED", "USING_DEFAULT_QOS"], "minimum_cpus": 1,
            "minimum_boards_per_node": 1, "x11_target_port": 0,
        });
        let (described, warnings) = read(&description).unwrap();
        assert_eq!((described.spec, warnings), (read(&json!({})).unwrap().0.spec, Vec::new()));
        for (key, value) in [("clusters", json!("other")), ("minimum_boards_per_node", json!(2))] {
            assert_eq!(read(&json!({ key: value })).err(), Some((2036, format!("#/{key}/"))));
        }
    }

    #[test]
    fn a_member_acts_or_gives_a_warning() {
        let description = json!({
            "flags": ["NO_KILL_INVALID_DEPENDENCY"], "immediate": true, "ntasks_per_tres": 2,
            "cpu_binding": "0", "end_time": 0, "profile": ["TASK"], "site_factor": 5, "tres_freq": "gpu:high",
        });
        let (DescribedJob { spec, .. }, warnings) = read(&description).unwrap();
        assert!(spec.outlasts_invalid_dependency && spec.timing.immediate);
        assert_eq!(
            (spec.request.ntasks, &spec.request.tres_per_job[..], spec.policy.site_factor),
            (2, "gres:gpu:1", 0)
        );
        assert_eq!(warnings, ["#/cpu_binding/", "#/site_factor/", "#/tres_freq/"]);
    }

    #[test]
    fn a_change_has_only_the_given_fields() {
        let fields = |description: Json| {
            let update = described_change(&Member::root(&description), NOW_MS, &mut Warnings::default());
            update.map(|update| update.fields().collect::<Vec<_>>()).map_err(|problem| problem.error.code)
        };
        let all = json!({ "comment": "", "current_working_directory": "/", "hold": false, "mail_type": ["END"], "requeue": true });
        let expected = [JobField::Comment, JobField::WorkDir, JobField::Hold, JobField::MailTypes, JobField::Requeue];
        assert_eq!(fields(all), Ok(expected.to_vec()));
        assert_eq!(fields(json!({ "time_limit": { "set": false }, "argv": [] })), Ok(Vec::new()));
        assert_eq!(fields(json!({ "script": "#!/bin/sh" })), Err(2036));
    }
}
