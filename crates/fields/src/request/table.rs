//! The rows of all subjects as one table, and the options of sbatch, salloc and srun that follow from it.

use std::sync::LazyLock;

use muster_dialect::abbreviation;
use muster_dialect::options::{Opt, Table};

use super::field::{ALLOC, BATCH, RUN, RequestField};
use super::json_form::JsonForm;
use super::lua_member::LuaMember;
use super::{gres, labels, of_command, placement, refused, resources, running, timing, tuning, update_keys};

const SUBJECTS: [&[RequestField]; 10] = [
    labels::FIELDS,
    timing::FIELDS,
    placement::FIELDS,
    resources::FIELDS,
    gres::FIELDS,
    running::FIELDS,
    tuning::FIELDS,
    update_keys::FIELDS,
    of_command::FIELDS,
    refused::FIELDS,
];

pub static SBATCH: LazyLock<Table> = LazyLock::new(|| table("sbatch"));
pub static SALLOC: LazyLock<Table> = LazyLock::new(|| table("salloc"));
pub static SRUN: LazyLock<Table> = LazyLock::new(|| table("srun"));

/// The row of an option, by its full name.
pub fn by_option(name: &str) -> Option<&'static RequestField> {
    rows().find(|row| row.option.is_some_and(|option| option.long == name))
}

/// The row of a key of `scontrol update`, which may be shortened.
pub fn by_key(key: &str) -> Option<&'static RequestField> {
    let keys: Vec<&str> = rows().flat_map(|row| row.keys).copied().collect();
    let whole = abbreviation::complete(keys, key)?;
    rows().find(|row| row.keys.iter().any(|known| abbreviation::whole(known) == whole))
}

/// The row of a member of a job's description.
pub(super) fn by_json_key(key: &str) -> Option<&'static RequestField> {
    rows().find(|row| row.json.is_some_and(|(known, _)| known == key))
}

/// The members of a job's description that are rows, each with its type and its meaning.
pub(crate) fn json_members() -> impl Iterator<Item = (&'static str, JsonForm, String)> {
    let about = |row: &RequestField| match row.option {
        // After a colon, the help lists the forms of a text.
        Some(option) => {
            format!("As `sbatch --{}`: {}.", option.long, option.about.split(':').next().unwrap_or_default())
        }
        None => "As the member of a job's record.".to_owned(),
    };
    rows().filter_map(move |row| row.json.map(|(key, form)| (key, form, about(row))))
}

/// The members of `job_desc` that are rows.
pub(crate) fn lua_members() -> impl Iterator<Item = LuaMember> {
    rows().filter_map(|row| row.lua)
}

/// The options that the environment gives a command, with their values. A later one wins.
pub fn options_in<'a>(
    command: &str,
    variable: impl Fn(&str) -> Option<&'a str>,
) -> Vec<(&'static str, Option<&'a str>)> {
    let of_row = |row: &RequestField| {
        let name = row.option.map_or("", |option| option.means);
        row.values_in(bit(command), &variable).into_iter().map(move |value| (name, value))
    };
    rows().flat_map(of_row).collect()
}

fn rows() -> impl Iterator<Item = &'static RequestField> {
    SUBJECTS.into_iter().flatten()
}

fn bit(command: &str) -> u8 {
    match command {
        "sbatch" => BATCH,
        "salloc" => ALLOC,
        "srun" => RUN,
        _ => 0,
    }
}

fn table(command: &'static str) -> Table {
    let mut options: Vec<Opt> =
        rows().filter(|row| row.commands & bit(command) != 0).filter_map(|row| row.option).collect();
    options.sort_unstable_by_key(|option| option.long);
    Table { command, options: options.leak() }
}
