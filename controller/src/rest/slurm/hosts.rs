//! `/util`: folds and expands host lists.

use muster_dialect::hostlist;
use muster_fields::Problem;
use muster_fields::json::Writer;
use muster_fields::request::Member;

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query};

pub(super) async fn fold(call: &mut RestCall) -> Result<Answer, Problem> {
    let list = hostlist::fold(&names(call, "hostnames")?);
    Ok(Answer::new(move |out| out.key("hostlist").text(&list)))
}

pub(super) async fn expand(call: &mut RestCall) -> Result<Answer, Problem> {
    let names = names(call, "hostlist")?;
    Ok(Answer::list(names.len(), move |out| out.key("hostnames").list(names.iter().map(String::as_str), Writer::text)))
}

fn names(call: &mut RestCall, key: &str) -> Result<Vec<String>, Problem> {
    let member = Member::root(&call.body).members()?.into_iter().find(|member| member.key == key);
    let member = member.ok_or_else(|| invalid_query(format!("The field \"{key}\" is required"), "#/"))?;
    hostlist::parse(&member.texts(&mut call.warnings)?.join(",")).map_err(|_| member.unconvertible("a host list"))
}
