//! `strigger`: programs that run at events of jobs, nodes and controllers.

mod list;
mod query;

use muster_dialect::options::tables::STRIGGER;
use muster_proto::durable::{ClearTriggers, SetTrigger};
use muster_proto::wire::{ListTriggers, reply, request};

use crate::connect::{Clusters, Refusal, block_on, to_stdout, unexpected};
use crate::request::command_line;
use query::{Mode, Query};

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    carry_out(words).unwrap_or_else(|code| code)
}

fn carry_out(words: &[String]) -> Result<u8, u8> {
    let (parsed, reporter) = command_line::read(&STRIGGER, words)?;
    let query = Query::read(&parsed).inspect_err(|why| reporter.error(why)).map_err(|_| 1_u8)?;
    reporter.verbose(&query.to_string());
    if query.is_of_database {
        return Ok(0);
    }
    let (_, reach) = Clusters::open_one(parsed.last("clusters").flatten(), reporter)?;
    let (function, body) = request_of(&query);
    let why = match block_on(reach.client.call(body)) {
        Ok(reply::Body::Triggers(all)) => {
            return Ok(u8::from(!to_stdout(&list::print(&all.triggers, &query, !parsed.has("noheader")))));
        }
        Ok(reply::Body::Done(done)) if query.mode == Mode::Set || done.count > 0 || parsed.has("quiet") => {
            reporter.verbose(&confirmation(&query));
            return Ok(0);
        }
        Ok(reply::Body::Done(_)) => "No such process".to_owned(),
        other => {
            let refusal = Refusal::of(&other.err().unwrap_or_else(unexpected), "whether it was done");
            refusal.before.iter().for_each(|line| reporter.error(line));
            refusal.text
        }
    };
    reporter.bare(&format!("{function}: {why}"));
    Err(1)
}

fn confirmation(query: &Query) -> String {
    match (query.mode, query.job_id(), query.user) {
        (Mode::Set, ..) => "trigger set".to_owned(),
        (_, Some(job), _) => format!("triggers for job {job} cleared"),
        (_, _, Some(user)) => format!("triggers for user {user} cleared"),
        _ => format!("trigger {} cleared", query.id.unwrap_or(0)),
    }
}

/// The request, and the name under which Slurm reports its failure.
fn request_of(query: &Query) -> (&'static str, request::Body) {
    let set = SetTrigger { trigger: Some(query.trigger.clone()), controllers: None };
    let clear = ClearTriggers { id: query.id, job_id: query.job_id(), user: query.user };
    match query.mode {
        Mode::Set => ("slurm_set_trigger", request::Body::SetTrigger(set)),
        Mode::Get => ("slurm_get_triggers", request::Body::ListTriggers(ListTriggers {})),
        Mode::Clear => ("slurm_clear_trigger", request::Body::ClearTriggers(clear)),
    }
}
