//! Numbers and lists in the query of a request.

use std::str::FromStr;

use muster_dialect::errno;
use muster_fields::Problem;

use super::call::RestCall;

/// The last value of a parameter.
pub(super) fn number<T: FromStr>(call: &RestCall, key: &str) -> Result<Option<T>, Problem> {
    call.whole_parameters(key).last().map(|text| parse(text, key)).transpose()
}

pub(super) fn parse<T: FromStr>(text: &str, key: &str) -> Result<T, Problem> {
    text.parse().map_err(|_| wrong(key, "Expected a whole number in the range of this parameter"))
}

pub(super) fn wrong(key: &str, description: impl Into<String>) -> Problem {
    Problem::new(errno::ESLURM_DATA_CONV_FAILED, description, format!("#/{key}/"))
}

/// The items of a list as a user types it: with commas, and perhaps with blanks around them.
pub(super) fn names(call: &RestCall, key: &str) -> Vec<String> {
    call.parameters(key).map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// The same for accounts, whose names are in small letters.
pub(super) fn account_names(call: &RestCall) -> Vec<String> {
    names(call, "accounts").iter().map(|name| name.to_lowercase()).collect()
}
