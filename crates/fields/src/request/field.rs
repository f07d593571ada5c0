//! One row of the table: a field of a job with each way to set it.

use jiff::tz::TimeZone;
use muster_dialect::options::{Opt, Takes};
use muster_proto::durable::{JobField, JobSpec, UpdateJob};

use super::json_form::JsonForm;
use super::lua_member::LuaMember;
use super::option_error::{OptionError, count};

/// The commands that have an option are a set of these bits.
pub(super) const BATCH: u8 = 1;
pub(super) const ALLOC: u8 = 2;
pub(super) const RUN: u8 = 4;
pub(super) const ALL: u8 = BATCH | ALLOC | RUN;

/// Why an option has no effect, although its value goes into the job's record.
pub(super) const ONLY_SHOWN: &str = "the value is only stored and shown";

/// Variables of srun that sbatch and salloc read too.
const SHARED_VARIABLES: [&str; 2] = ["SLURM_CLUSTERS", "SLURM_HINT"];

/// A value as a user gave it.
#[derive(Clone, Copy, Debug)]
pub struct Input<'a> {
    /// The name of the option, for errors.
    pub name: &'static str,
    /// `None`: the option came without one.
    pub value: Option<&'a str>,
    /// What dates such as `now+1hour` count from.
    pub now_ms: u64,
    /// Called only for a date.
    pub zone: fn() -> TimeZone,
}

/// Something that a job can request.
#[derive(Clone, Copy)]
pub struct RequestField {
    pub(super) option: Option<Opt>,
    pub(super) commands: u8,
    variables: &'static [&'static str],
    switches: &'static [&'static str],
    /// `None`: the command carries it out.
    setter: Option<Setter>,
    /// Keys of `scontrol update`, with the letters that may be left out in brackets.
    pub(super) keys: &'static [&'static str],
    update: Option<Update>,
    /// Its member in a job's description of the REST API.
    pub(super) json: Option<(&'static str, JsonForm)>,
    /// Its member of `job_desc`, if that is a plain text or count.
    pub(super) lua: Option<LuaMember>,
    /// In a heterogeneous job, it also holds for the later components.
    pub is_inherited: bool,
    pub spelling: Spelling,
}

/// What `cli_filter.lua` reads for an option. Scripts compare with the texts of Slurm 26.05, however odd.
#[derive(Clone, Copy)]
pub struct Spelling {
    /// If the option was not given. `None`: nil.
    pub absent: Option<&'static str>,
    /// If it was given without a value.
    pub bare: &'static str,
    /// The value is printed as a time limit.
    pub is_limit: bool,
    /// It is not `invalid-context` in a command that lacks the option.
    pub is_in_any_context: bool,
}

/// The type of a value, with its place in the job.
#[derive(Clone, Copy)]
enum Setter {
    Text(fn(&mut JobSpec) -> &mut String),
    /// A positive number.
    Count(fn(&mut JobSpec) -> &mut u32),
    Flag(fn(&mut JobSpec) -> &mut bool),
    Parsed(SetFunction),
}

type SetFunction = fn(&mut JobSpec, &Input<'_>) -> Result<(), OptionError>;
type UpdateFunction = fn(&mut UpdateJob, &Input<'_>) -> Option<()>;

#[derive(Clone, Copy)]
enum Update {
    /// The value has the form of the option.
    AsOption(JobField),
    Parsed(UpdateFunction),
}

/// A row with an option of these commands.
pub(super) const fn option(commands: u8, option: Opt) -> RequestField {
    RequestField { option: Some(option), commands, ..RequestField::without_option() }
}

impl RequestField {
    /// Whether the value goes into the job. Otherwise the command carries the option out.
    pub fn is_of_job(&self) -> bool {
        self.setter.is_some()
    }

    /// Puts the value into a job that is not submitted yet.
    pub fn set(&self, job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
        match self.setter.ok_or_else(|| OptionError::NotBuilt(input.name.to_owned()))? {
            Setter::Text(place) => input.text().clone_into(place(job)),
            Setter::Count(place) => *place(job) = count(input.name, input.text())?,
            Setter::Flag(place) => *place(job) = true,
            Setter::Parsed(set) => set(job, input)?,
        }
        Ok(())
    }

    /// Adds the value to a change of a job. `None`: it is not valid.
    pub fn change(&self, update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
        let field = match self.update? {
            Update::AsOption(field) => field,
            Update::Parsed(change) => return change(update, input),
        };
        let mut is_valid = true;
        update.set(field, |job| match self.setter {
            // 0 takes a request back.
            Some(Setter::Count(place)) if input.text() == "0" => *place(job) = 0,
            _ => is_valid = self.set(job, input).is_ok(),
        });
        is_valid.then_some(())
    }

    /// The values that the environment gives this option in a command. A later one wins.
    pub(super) fn values_in<'a>(
        &self,
        command: u8,
        variable: impl Fn(&str) -> Option<&'a str>,
    ) -> Vec<Option<&'a str>> {
        let read = |name: &&str| (commands_of(name) & command != 0).then(|| variable(name)).flatten();
        let needs_value = self.option.is_some_and(|option| option.takes == Takes::Required);
        let values = self.variables.iter().filter_map(read).map(|value| Some(value).filter(|value| !value.is_empty()));
        let switches = self.switches.iter().filter_map(read).filter(|value| is_switched_on(value)).map(|_| None);
        values.filter(|value| value.is_some() || !needs_value).chain(switches).collect()
    }

    /// A row for what only `scontrol update` or the REST API sets.
    pub(super) const fn without_option() -> Self {
        Self {
            option: None,
            commands: 0,
            variables: &[],
            switches: &[],
            setter: None,
            keys: &[],
            update: None,
            json: None,
            lua: None,
            is_inherited: false,
            spelling: Spelling { absent: None, bare: "set", is_limit: false, is_in_any_context: false },
        }
    }

    /// Variables with a value of the option. The beginning of a name says which command reads it.
    pub(super) const fn variables(self, variables: &'static [&'static str]) -> Self {
        Self { variables, ..self }
    }

    /// Variables that turn the option on.
    pub(super) const fn switches(self, switches: &'static [&'static str]) -> Self {
        Self { switches, ..self }
    }

    pub(super) const fn text(self, place: fn(&mut JobSpec) -> &mut String) -> Self {
        Self { setter: Some(Setter::Text(place)), ..self }
    }

    pub(super) const fn count(self, place: fn(&mut JobSpec) -> &mut u32) -> Self {
        Self { setter: Some(Setter::Count(place)), ..self }
    }

    pub(super) const fn flag(self, place: fn(&mut JobSpec) -> &mut bool) -> Self {
        Self { setter: Some(Setter::Flag(place)), ..self }
    }

    pub(super) const fn parsed(self, set: SetFunction) -> Self {
        Self { setter: Some(Setter::Parsed(set)), ..self }
    }

    pub(super) const fn json(self, key: &'static str, form: JsonForm) -> Self {
        Self { json: Some((key, form)), ..self }
    }

    pub(super) const fn lua(self, member: LuaMember) -> Self {
        Self { lua: Some(member), ..self }
    }

    pub(super) const fn inherited(self) -> Self {
        Self { is_inherited: true, ..self }
    }

    pub(super) const fn spelt_if_absent(mut self, text: &'static str) -> Self {
        self.spelling.absent = Some(text);
        self
    }

    pub(super) const fn spelt_if_bare(mut self, text: &'static str) -> Self {
        self.spelling.bare = text;
        self
    }

    pub(super) const fn spelt_as_limit(mut self) -> Self {
        self.spelling.is_limit = true;
        self
    }

    pub(super) const fn in_any_context(mut self) -> Self {
        self.spelling.is_in_any_context = true;
        self
    }

    /// `scontrol update` takes the value as the option does.
    pub(super) const fn update(self, keys: &'static [&'static str], field: JobField) -> Self {
        Self { keys, update: Some(Update::AsOption(field)), ..self }
    }

    /// `scontrol update` takes the value in a form of its own.
    pub(super) const fn update_with(self, keys: &'static [&'static str], change: UpdateFunction) -> Self {
        Self { keys, update: Some(Update::Parsed(change)), ..self }
    }
}

/// The value of a variable that stands for an option without a value: empty, `yes`, or a number other than 0.
pub fn is_switched_on(value: &str) -> bool {
    value.is_empty() || value.eq_ignore_ascii_case("yes") || value.parse::<i64>().is_ok_and(|number| number != 0)
}

fn commands_of(variable: &str) -> u8 {
    match variable.split_once('_') {
        _ if SHARED_VARIABLES.contains(&variable) => ALL,
        Some(("SBATCH", _)) => BATCH,
        Some(("SALLOC", _)) => ALLOC,
        _ => RUN,
    }
}

impl<'a> Input<'a> {
    /// The value; empty for an option that came without one.
    pub fn text(&self) -> &'a str {
        self.value.unwrap_or_default()
    }

    pub(super) fn yes_or_no(&self) -> Option<bool> {
        match self.text().to_ascii_lowercase().as_str() {
            "yes" | "1" => Some(true),
            "no" | "0" => Some(false),
            _ => None,
        }
    }

    /// `2` or `2-4`.
    pub(super) fn range(&self) -> Option<(u32, u32)> {
        let (least, most) = self.text().split_once('-').unwrap_or((self.text(), self.text()));
        least.parse().ok().zip(most.parse().ok())
    }
}

/// Adds a field with its value, unless that is invalid.
pub(super) fn put<T>(
    update: &mut UpdateJob,
    field: JobField,
    value: Option<T>,
    place: impl FnOnce(&mut JobSpec, T),
) -> Option<()> {
    value.map(|value| update.set(field, |job| place(job, value)))
}
