//! The parameters of a request. As in slurmrestd, they come from its query or from its body.

use muster_fields::request::Warnings;
use serde_json::Value as Json;

use super::operation::Operation;

/// Values of parameters in a body. A query has no more, because the headers of a request have 64 KiB.
const VALUES_MAX: usize = 32_768;

/// Each value with its name. A body that has no effect gets a warning. The error is for the user.
pub(super) fn read(
    operation: &Operation,
    query: &str,
    body: &Json,
    warnings: &mut Warnings,
) -> Result<Vec<(String, String)>, String> {
    let in_query: Vec<_> = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
    // The operations of accounting check their queries by themselves.
    if operation.changes() && operation.family() != "slurmdb" {
        for (name, _) in in_query.iter().filter(|(name, _)| !operation.has_parameter(name)) {
            pass_over(operation, &format!("the parameter \"{name:.80}\" in its query"), warnings)?;
        }
    }
    // A deletion of accounting refuses any body by itself.
    let reads_body = operation.body.is_some() || (operation.method == "DELETE" && operation.family() == "slurmdb");
    if reads_body || body.is_null() {
        return Ok(in_query);
    }
    let in_body = of_body(operation, body, warnings)?;
    if in_body.is_empty() {
        return Ok(in_query);
    }
    if !in_query.is_empty() {
        return Err(
            "The request has parameters in its query and in its body. Send all of them in one place.".to_owned()
        );
    }
    Ok(in_body)
}

fn of_body(operation: &Operation, body: &Json, warnings: &mut Warnings) -> Result<Vec<(String, String)>, String> {
    let mut parameters = Vec::new();
    let Json::Object(members) = body else {
        pass_over(operation, "a body that is no object", warnings)?;
        return Ok(parameters);
    };
    for (name, value) in members {
        if operation.selects_records()
            && name != "flags"
            && (value.is_null() || value.as_array().is_some_and(Vec::is_empty))
        {
            return Err(format!("\"{name:.80}\" in the body is empty. Give it a value, or leave it out."));
        }
        if value.is_null() {
            continue;
        }
        if !operation.has_parameter(name) {
            pass_over(operation, &format!("the member \"{name:.80}\" of the body"), warnings)?;
            continue;
        }
        for value in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
            let text = match value {
                Json::String(text) => text.clone(),
                Json::Number(_) | Json::Bool(_) => value.to_string(),
                _ => {
                    return Err(format!(
                        "\"{name}\" in the body must be a text, a number, a boolean, or a list of them."
                    ));
                }
            };
            parameters.push((name.clone(), text));
        }
    }
    if parameters.len() > VALUES_MAX {
        return Err(format!("The body has more than {VALUES_MAX} values of parameters. Send several requests."));
    }
    Ok(parameters)
}

/// An unused parameter of a change is an error: without its signal or its condition, a job would be cancelled.
fn pass_over(operation: &Operation, what: &str, warnings: &mut Warnings) -> Result<(), String> {
    if operation.selects_records() {
        return Err(format!("This operation does not take {what}. /openapi lists its parameters."));
    }
    warnings.add(format!("This operation ignores {what}"), "#/");
    Ok(())
}

#[cfg(test)]
mod tests {
    use axum::http::Method;
    use serde_json::json;

    use super::super::operations::find;
    use super::*;

    /// The parameters as a query, and the number of warnings.
    fn parameters(method: &Method, path: &str, query: &str, body: &Json) -> Result<(String, usize), String> {
        let mut warnings = Warnings::default();
        let pairs = read(find(method, path).unwrap().operation, query, body, &mut warnings)?;
        let pairs: Vec<_> = pairs.iter().map(|(name, value)| format!("{name}={value}")).collect();
        Ok((pairs.join("&"), warnings.0.len()))
    }

    #[test]
    fn a_body_acts_or_is_named_in_the_answer() {
        let list = |query, body| parameters(&Method::GET, "/slurmdb/v0.0.45/jobs", query, &body);
        assert_eq!(list("", json!({ "users": ["bob", 7] })), Ok(("users=bob&users=7".to_owned(), 0)));
        assert_eq!(list("users=bob", json!({})), Ok(("users=bob".to_owned(), 0)));
        assert_eq!(list("", json!({ "usres": "bob" })), Ok((String::new(), 1)));
        assert_eq!(list("", json!(["bob"])), Ok((String::new(), 1)));
        assert!(list("qos=1", json!({ "users": "bob" })).is_err());
        assert!(list("", json!({ "users": [{ "name": "bob" }] })).is_err());
        let cancel = |body| parameters(&Method::DELETE, "/slurm/v0.0.45/job/7", "", &body);
        assert_eq!(cancel(json!({ "signal": "USR1" })), Ok(("signal=USR1".to_owned(), 0)));
        assert!(cancel(json!({ "singal": "USR1" })).is_err());
    }
}
