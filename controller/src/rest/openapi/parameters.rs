//! The parameters of an operation.

use serde_json::{Value as Json, json};

use crate::rest::operation::{Operation, Parameter};

const SELECTION: [Parameter; 6] = [
    ("fields", "Only these members of each record. A dot goes into an object: `job_id,time.start`."),
    (
        "filter",
        "Conditions that must all hold, such as `job_state=PENDING|RUNNING`. Operators: `=`, `!=`, `<`, `<=`, `>`, `>=`, \
         and `~` for a part of a text.",
    ),
    ("sort", "The members to sort by. A minus reverses the order: `-priority,job_id`."),
    ("limit", "At most so many records."),
    ("offset", "Leave out so many records at the start."),
    ("count_by", "Count the records by the values of these members, in `page.counts`."),
];
const IDEMPOTENCY_KEY: Parameter =
    ("Idempotency-Key", "A repeat with the same key within 5 minutes changes nothing again, on any controller.");
const LAST_EVENT_ID: Parameter = ("Last-Event-ID", "Continue after this event, on any controller.");

pub(super) fn of(operation: &Operation, is_stream: bool) -> Json {
    let in_path = operation.path.split('/').filter_map(|word| word.strip_prefix('{')?.strip_suffix('}'));
    let in_path =
        in_path.map(|name| json!({ "in": "path", "name": name, "required": true, "schema": { "type": "string" } }));
    let of_list = operation.list.iter().flat_map(|_| &SELECTION);
    let in_query = operation.query.iter().chain(of_list).map(|parameter| optional("query", *parameter));
    let headers = [operation.changes().then_some(IDEMPOTENCY_KEY), is_stream.then_some(LAST_EVENT_ID)];
    let headers = headers.into_iter().flatten().map(|header| optional("header", header));
    in_path.chain(in_query).chain(headers).collect()
}

/// As in slurmrestd's document, the numbers and lists of an operation's own query are texts too.
fn optional(place: &str, (name, about): Parameter) -> Json {
    let schema = match name {
        "filter" => json!({ "type": "array", "items": { "type": "string" } }),
        "limit" | "offset" => json!({ "type": "integer", "format": "int64", "minimum": 0 }),
        "Idempotency-Key" => json!({ "type": "string", "minLength": 1 }),
        _ => json!({ "type": "string" }),
    };
    json!({ "in": place, "name": name, "description": about, "schema": schema })
}
