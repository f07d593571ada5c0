//! The query of a POST. The body names the records, so a filter in the query would be ignored.

use muster_fields::Problem;
use serde_json::Value;

use super::filters::{ACCOUNTS, ASSOCIATIONS, Effect, NO_EFFECT, QOS, USERS, WCKEYS};
use super::job_filters;
use crate::rest::call::{RestCall, invalid_query};

/// Refuses a filter, unless each record in these lists of the body has one of its values in the field of that name.
pub(super) fn check_query(call: &RestCall, lists: &[&str]) -> Result<(), Problem> {
    let records: Vec<&Value> = lists.iter().filter_map(|key| call.body[*key].as_array()).flatten().collect();
    for name in filter_names() {
        if call.whole_parameters(name).next().is_none() {
            continue;
        }
        let values: Vec<&str> = call.parameters(name).collect();
        let matches = |record: &&Value| record[name].as_str().is_some_and(|own| values.contains(&own));
        if records.is_empty() || !records.iter().all(matches) {
            let why = "The body names the records of this change. Remove the filter from the query";
            return Err(invalid_query(why, &format!("#/{name}/")));
        }
    }
    Ok(())
}

/// The parameters that select records in any list.
fn filter_names() -> impl Iterator<Item = &'static str> {
    let filters = [&ACCOUNTS[..], &ASSOCIATIONS, &QOS, &USERS, &WCKEYS].into_iter().flatten();
    let of_accounts = filters.filter(|(_, effect, _)| matches!(effect, Effect::Values(_))).map(|(name, ..)| *name);
    let of_jobs = job_filters::QUERY.iter().filter(|(_, about)| *about != NO_EFFECT).map(|(name, _)| *name);
    of_accounts.chain(of_jobs)
}
