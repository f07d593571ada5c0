//! Which option counts if the lines of a script and the fields of the form disagree.

use std::collections::BTreeMap;

use muster_dialect::options::{Found, parse};
use muster_dialect::{pbs, script};
use schemars::JsonSchema;
use serde::Serialize;

use super::job::Draft;
use crate::request::{SBATCH, directory, gpu_count, script_options};

/// Options of sbatch by their long names. One without a value has an empty text.
pub(super) type Options = BTreeMap<String, String>;

/// The `#PBS` lines of a script from the web page, together. Their translation is recursive, so this bounds the stack.
const PBS_BYTES_MAX: usize = 4_096;

/// An option replaces the others of its group.
const RIVALS: [&[&str]; 4] = [
    &["mem", "mem-per-cpu", "mem-per-gpu"],
    &["cpus-per-task", "cpus-per-gpu"],
    &["exclusive", "oversubscribe"],
    &["requeue", "no-requeue"],
];

/// The lines and the options of a draft together.
#[derive(Serialize, JsonSchema)]
pub struct Merged {
    /// The options in the lines of the script.
    lines: Options,
    /// A sentence for each line or option that does not count.
    pub(super) remarks: Vec<String>,
    /// The weakest comes first.
    #[serde(skip)]
    pub(super) in_force: Vec<Setting>,
}

pub(super) struct Setting {
    pub(super) name: String,
    pub(super) value: String,
    pub(super) is_line: bool,
    is_changed: bool,
}

impl Merged {
    /// What the user has changed since `before` wins. Otherwise an option wins over a line, as with sbatch.
    pub fn of(draft: &Draft, before: &Draft) -> Result<Self, String> {
        if let Some(name) = draft.options.keys().find(|name| SBATCH.find(name).is_none_or(|it| it.means != *name)) {
            return Err(format!("--{name} is not the full name of an option of sbatch"));
        }
        Ok(Self::with_lines(lines(draft)?, draft, before))
    }

    pub(super) fn with_lines(own_lines: Options, draft: &Draft, before: &Draft) -> Self {
        let mut all = settings(&own_lines, &lines(before).unwrap_or_default(), true);
        all.extend(settings(&draft.options, &before.options, false));
        all.sort_by_key(|setting| setting.is_changed);
        let mut merged = Self { lines: own_lines, remarks: Vec::new(), in_force: Vec::new() };
        for setting in all.into_iter().rev() {
            merged.add_weaker(setting);
        }
        if let Some(chdir) = merged.value("chdir") {
            let path = directory(Some(chdir), &draft.directory);
            merged.remarks.push(format!("Because of --chdir, the job works in {path}."));
        }
        if merged.value("propagate").is_some() {
            merged.remarks.push("--propagate has no effect, because no shell submits this job.".to_owned());
        }
        merged
    }

    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.in_force.iter().find(|setting| setting.name == name).map(|setting| setting.value.as_str())
    }

    fn add_weaker(&mut self, weaker: Setting) {
        match self.in_force.iter().find(|it| are_rivals((&it.name, &it.value), (&weaker.name, &weaker.value))) {
            None => self.in_force.insert(0, weaker),
            Some(same) if same.word() == weaker.word() => {}
            Some(other) => self.remarks.push(format!("{} counts, and not {}.", other.phrase(), weaker.phrase())),
        }
    }
}

impl Setting {
    /// As on a command line.
    pub(super) fn word(&self) -> String {
        if self.value.is_empty() { format!("--{}", self.name) } else { format!("--{}={}", self.name, self.value) }
    }

    fn phrase(&self) -> String {
        format!("{} in the {}", self.word(), if self.is_line { "script" } else { "options" })
    }
}

/// The options of the `#SBATCH` lines, and then of the `#PBS` lines.
pub(super) fn lines(draft: &Draft) -> Result<Options, String> {
    let mut parsed = script_options(&draft.script)?;
    if !parsed.has("ignore-pbs") && !draft.options.contains_key("ignore-pbs") {
        let lines = script::directives(&draft.script, "#PBS").map_err(|why| why.to_string())?;
        let words: Vec<String> = lines.into_iter().flat_map(|(_, words)| words).collect();
        if words.iter().map(String::len).sum::<usize>() > PBS_BYTES_MAX {
            return Err(format!("The #PBS lines have more than {PBS_BYTES_MAX} bytes. Submit this script with sbatch"));
        }
        let translated = parse(&SBATCH, &pbs::translate(&words).options).map_err(|why| why.to_string())?;
        parsed.options.extend(translated.options);
    }
    Ok(last_of_each(parsed.options))
}

pub(super) fn last_of_each(all: Vec<Found>) -> Options {
    let mut options = Options::new();
    for found in all {
        replace(&mut options, found.means(), found.value.unwrap_or_default());
    }
    options
}

pub(super) fn replace(options: &mut Options, name: &str, value: String) {
    options.retain(|other, its_value| !are_rivals((other, its_value), (name, &value)));
    options.insert(name.to_owned(), value);
}

/// Whether only one of two options can count. Each is a name with its value.
pub(super) fn are_rivals(one: (&str, &str), other: (&str, &str)) -> bool {
    match (one, other) {
        (("gres", list), ("gpus-per-node", _)) | (("gpus-per-node", _), ("gres", list)) => gpu_count(list) != 0,
        ((one, _), (other, _)) => one == other || RIVALS.iter().any(|it| it.contains(&one) && it.contains(&other)),
    }
}

fn settings(now: &Options, before: &Options, is_line: bool) -> Vec<Setting> {
    let setting = |(name, value): (&String, &String)| Setting {
        name: name.clone(),
        value: value.clone(),
        is_line,
        is_changed: before.get(name) != Some(value),
    };
    now.iter().map(setting).collect()
}
