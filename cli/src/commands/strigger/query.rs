//! The options of strigger, with Slurm's messages for those that do not go together.

use std::fmt;
use std::path::Path;
use std::str::FromStr;

use muster_dialect::options::Parsed;
use muster_proto::durable::{Trigger, TriggerEvent};

use crate::connect::user_id;
use crate::request::command_line::{check_condition, values_of};

/// Largest `--offset`, seconds, as in Slurm.
const OFFSET_S_MAX: u32 = 32_000;
const CLEAR_OPTIONS: [&str; 8] = ["clear", "clusters", "id", "jobid", "noheader", "quiet", "user", "verbose"];
const DATABASE_EVENTS: [&str; 5] = [
    "primary_database_failure",
    "primary_database_resumed_operation",
    "primary_slurmctld_acct_buffer_full",
    "primary_slurmdbd_failure",
    "primary_slurmdbd_resumed_operation",
];
const EVENT_PREFIX: &str = "TRIGGER_EVENT_";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    Set,
    Get,
    Clear,
}

/// A command line.
pub(super) struct Query {
    pub(super) mode: Mode,
    /// The new trigger, or what listed ones must have.
    pub(super) trigger: Trigger,
    pub(super) id: Option<u64>,
    pub(super) user: Option<u32>,
    /// `--node`, with or without names.
    pub(super) of_nodes: bool,
    /// It names only events of slurmdbd and its database. They never happen, so such a trigger is not stored.
    pub(super) is_of_database: bool,
}

impl Query {
    /// The error is for the user.
    pub(super) fn read(parsed: &Parsed) -> Result<Self, String> {
        let mode = match ["set", "get", "clear"].map(|option| parsed.has(option)) {
            [true, false, false] => Mode::Set,
            [false, true, false] => Mode::Get,
            [false, false, true] => Mode::Clear,
            _ => return Err("You must use exactly one of the following options: --set, --get or --clear".to_owned()),
        };
        if let Some(word) = parsed.operands.first() {
            return Err(format!("Unrecognized option: {word}"));
        }
        let user = parsed.last("user").flatten().map(|name| user_id(name).map_err(|_| format!("Invalid user {name}")));
        let (trigger, id) = (trigger(parsed)?, number(parsed, "id")?);
        let is_of_database = trigger.events.is_empty() && DATABASE_EVENTS.iter().any(|event| parsed.has(event));
        let query = Self { mode, trigger, id, user: user.transpose()?, of_nodes: parsed.has("node"), is_of_database };
        if let Some(why) = query.mistake() {
            return Err(why.to_owned());
        }
        if mode != Mode::Get {
            query.check_conditions(parsed)?;
        }
        Ok(query)
    }

    pub(super) fn job_id(&self) -> Option<u32> {
        Some(self.trigger.job_id).filter(|id| *id != 0)
    }

    /// Refuses a condition that is empty, or that this change would not look at.
    fn check_conditions(&self, parsed: &Parsed) -> Result<(), String> {
        for option in ["id", "jobid", "node", "user"] {
            check_condition(&format!("--{option}"), values_of(parsed, option))?;
        }
        if parsed.has("jobid") && self.job_id().is_none() {
            return Err("Invalid jobid 0".to_owned());
        }
        for option in parsed.options.iter().map(|found| found.means()) {
            if self.mode == Mode::Clear && !CLEAR_OPTIONS.contains(&option) {
                return Err(format!(
                    "--clear does not select by --{option}. Find the triggers with --get, and clear each by its --id"
                ));
            }
            if self.mode == Mode::Set && matches!(option, "id" | "user") {
                return Err(format!("--{option} is only for --get and --clear"));
            }
        }
        Ok(())
    }

    fn mistake(&self) -> Option<&'static str> {
        let (trigger, has_job) = (&self.trigger, self.job_id().is_some());
        let path = Path::new(trigger.program.split(' ').next().unwrap_or_default());
        let needs_job = trigger.events().any(|event| matches!(event, TriggerEvent::Time | TriggerEvent::Fini));
        Some(match self.mode {
            _ if has_job && self.of_nodes => "The --jobid and --node options are mutually exclusive",
            Mode::Clear if !has_job && self.id.is_none() && self.user.is_none() => {
                "You must specify a --id, --jobid, or --user to clear"
            }
            Mode::Clear | Mode::Get => return None,
            Mode::Set if trigger.events.is_empty() && !self.is_of_database => {
                "You must specify a trigger (--down, --up, --reconfig, --time, --fini, ...)"
            }
            Mode::Set if trigger.program.is_empty() => "You must specify a --program value",
            Mode::Set if needs_job && !has_job => "You must specify a --jobid value",
            Mode::Set if !path.is_absolute() => "The --program value must start with \"/\"",
            Mode::Set if !path.is_file() => "Invalid --program value, file not found",
            Mode::Set if trigger.offset_s.unsigned_abs() > OFFSET_S_MAX => {
                "The --offset parameter must be between +/-32000"
            }
            Mode::Set => return None,
        })
    }
}

/// For `--verbose`.
impl fmt::Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Trigger { job_id, nodes, offset_s, program, .. } = &self.trigger;
        writeln!(f, "mode    = {:?}\nevents  = {}", self.mode, event_names(&self.trigger))?;
        write!(f, "job_id  = {job_id}\nnode    = {nodes}\noffset  = {offset_s} secs\nprogram = {program}")
    }
}

/// `down,up`
pub(super) fn event_names(trigger: &Trigger) -> String {
    let names: Vec<&str> = trigger.events().map(|event| event.as_str_name().trim_start_matches(EVENT_PREFIX)).collect();
    names.join(",").to_ascii_lowercase()
}

fn trigger(parsed: &Parsed) -> Result<Trigger, String> {
    let text = |option| parsed.last(option).flatten().unwrap_or_default().to_owned();
    let flags = text("flags");
    if parsed.has("flags") && !flags.eq_ignore_ascii_case("PERM") {
        return Err(format!("Invalid flags {flags}"));
    }
    let names = parsed.options.iter().map(|found| format!("{EVENT_PREFIX}{}", found.means().to_ascii_uppercase()));
    let mut events: Vec<i32> = names.filter_map(|name| TriggerEvent::from_str_name(&name)).map(i32::from).collect();
    events.sort_unstable();
    events.dedup();
    Ok(Trigger {
        events,
        job_id: number(parsed, "jobid")?.unwrap_or(0),
        nodes: text("node"),
        offset_s: number(parsed, "offset")?.unwrap_or(0),
        program: text("program"),
        permanent: parsed.has("flags"),
    })
}

fn number<N: FromStr>(parsed: &Parsed, option: &str) -> Result<Option<N>, String> {
    parsed.last(option).flatten().map(|text| text.parse().map_err(|_| format!("Invalid {option} {text}"))).transpose()
}
