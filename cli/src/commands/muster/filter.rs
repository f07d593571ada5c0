//! `--job` and `--user` of `muster audit` and `muster watch`. Each takes a list with commas, and may be repeated.

use muster_dialect::jobid::JobSpec;

use super::command_line::Arguments;
use crate::connect::user_id;

pub(super) fn jobs(arguments: &Arguments<'_>) -> Result<Vec<JobSpec>, String> {
    let list = |text| JobSpec::parse_list(text).map_err(|_| "--job: not a job id".to_owned());
    Ok(arguments.values("job").map(list).collect::<Result<Vec<_>, _>>()?.concat())
}

pub(super) fn users(arguments: &Arguments<'_>) -> Result<Vec<u32>, String> {
    let names = arguments.values("user").flat_map(|list| list.split(','));
    names.map(|name| user_id(name).map_err(|_| format!("--user: no such user: {name}"))).collect()
}
