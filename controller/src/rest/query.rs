//! Numbers in the query of a request.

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
