//! Applies options, one at a time. The table of `muster_fields` has those that go into the job.

use muster_dialect::hostlist;
use muster_dialect::options::Found;
use muster_fields::request::{Input, OptionError, by_option};

use super::draft::{Draft, GivenOption, Source};
use super::{client, hint, step_options, task_hosts, task_options};
use crate::connect::{Site, zone};

/// Applies an option if it belongs to this group. Returns whether it did.
type Group = fn(&mut Draft, GivenOption<'_>) -> Result<bool, OptionError>;

const GROUPS: [Group; 4] = [hint::apply, step_options::apply, task_options::apply, client::apply];

/// As in Slurm, an empty value of these options asks for nothing. Scripts write them with a variable that may be unset.
const MAY_BE_EMPTY: [&str; 8] =
    ["acctg-freq", "core-spec", "gres-flags", "nice", "priority", "segment", "tres-bind", "wait-all-nodes"];

impl Draft {
    /// Takes the options of one source, in their order.
    ///
    /// # Errors
    /// The first that cannot be taken.
    pub(crate) fn apply_all(&mut self, found: &[Found], source: Source) -> Result<(), OptionError> {
        found.iter().try_for_each(|one| self.apply(one.means(), one.value.as_deref(), source))
    }

    /// Takes one option by the name of what it means.
    ///
    /// # Errors
    /// Its value is wrong, or it is not built.
    pub(crate) fn apply(&mut self, name: &'static str, value: Option<&str>, source: Source) -> Result<(), OptionError> {
        if self.apply_plugin_option(name, value) {
            return Ok(());
        }
        if value == Some("") && MAY_BE_EMPTY.contains(&name) {
            return Ok(());
        }
        let given = GivenOption { name, value, source };
        self.note(&given);
        if let Some(field) = by_option(name).filter(|field| field.is_of_job()) {
            hint::forget_beside(self, name);
            let from_file = self.before_setting(given)?;
            let value = from_file.as_deref().or(value);
            field.set(&mut self.job, &Input { name, value, now_ms: self.now_ms, zone })?;
            return self.after_setting(given);
        }
        for group in GROUPS {
            if group(self, given)? {
                return Ok(());
            }
        }
        Err(OptionError::NotBuilt(name.to_owned()))
    }

    /// Returns the value to use in place of the given one, such as the content of a file.
    fn before_setting(&self, given: GivenOption<'_>) -> Result<Option<String>, OptionError> {
        match (given.name, given.text()) {
            ("dependency", "0") => Ok(Some(String::new())),
            ("gres", "help") => Err(gres_help()),
            ("gres-flags", flags) if !self.client.is_srun && flags.split(',').any(|it| it == "allow-task-sharing") => {
                Err(OptionError::Usage("--gres-flags=allow-task-sharing is only used with srun.".into()))
            }
            ("bbf", path) => buffer_file(path).map(Some),
            ("nodefile", path) => hosts_of(path).map(Some),
            ("nodelist" | "exclude", path) if path.contains('/') => hosts_of(path).map(Some),
            _ => Ok(None),
        }
    }

    /// What an option of the job also means for the step or for the command.
    fn after_setting(&mut self, given: GivenOption<'_>) -> Result<(), OptionError> {
        match given.name {
            "mem" | "mem-per-cpu" | "mem-per-gpu" => self.choose_memory(&given)?,
            "tres-per-task" if given.text().split(',').any(|item| item.starts_with("cpu")) => {
                self.note_cpus_of_tres(given)?
            }
            "cpus-per-task" if given.source == Source::CommandLine && self.client.has_cpus_of_tres => {
                return Err(two_cpu_counts());
            }
            "job-name" => self.step.name.clone_from(&self.job.name),
            // The forms with a word only say with whom the job shares nodes.
            "exclusive" => self.step.exclusive = matches!(given.text(), "" | "1"),
            "open-mode" => self.client.open_mode_given = true,
            "gres" | "gpus-per-node" => {
                let (client, list) = (&mut self.client, &mut self.job.request.tres_per_node);
                list.clone_into(if given.name == "gres" { &mut client.gres } else { &mut client.gpus_per_node });
                *list = format!("{},{}", client.gpus_per_node, client.gres).trim_matches(',').to_owned();
            }
            _ => {}
        }
        Ok(())
    }

    /// `--tres-per-task=cpu=2` counts as `--cpus-per-task=2`.
    fn note_cpus_of_tres(&mut self, given: GivenOption<'_>) -> Result<(), OptionError> {
        let is_on_line = given.source == Source::CommandLine;
        if is_on_line && !self.client.has_cpus_of_tres && self.is_given("cpus-per-task", Source::CommandLine) {
            return Err(two_cpu_counts());
        }
        self.client.has_cpus_of_tres |= is_on_line;
        let cpus = self.job.request.cpus_per_task.to_string();
        self.note(&GivenOption { name: "cpus-per-task", value: Some(&cpus), ..given });
        Ok(())
    }
}

fn two_cpu_counts() -> OptionError {
    OptionError::Fatal("You can not have --tres-per-task=cpu= and --cpus-per-task please use one or the other".into())
}

fn hosts_of(path: &str) -> Result<String, OptionError> {
    let invalid = |why| OptionError::Usage(format!("{why}\nInvalid --nodefile node file"));
    task_hosts::read_file(path).map(|hosts| hostlist::fold(&hosts)).map_err(invalid)
}

fn buffer_file(path: &str) -> Result<String, OptionError> {
    const INVALID: &str = "Invalid --bbf specification";
    // A directive has its name directly behind the `#`.
    let is_in_comment = |before: &str| before.trim_start().starts_with("# ");
    match muster_channel::read_text_file(path, is_in_comment) {
        Ok(text) => Ok(text),
        Err(why) if why.kind() == std::io::ErrorKind::InvalidData => {
            Err(OptionError::Refused(format!("{path}: {why}\n{INVALID}")))
        }
        Err(_) => Err(OptionError::Refused(INVALID.into())),
    }
}

fn gres_help() -> OptionError {
    let types = Site::read().map(|site| site.config.gres_types.clone()).unwrap_or_default();
    let lines: String = types.iter().map(|name| format!("{name}[[:type]:count]\n")).collect();
    OptionError::Help(format!("Valid gres options are:\n{lines}"))
}
