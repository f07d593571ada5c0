//! `scontrol show job [ID]`.

use std::ops::Range;

use muster_dialect::jobid::JobSpec;
use muster_fields::request::target;
use muster_fields::text::show_job;
use muster_proto::wire::ListJobs;
use prost::DecodeError;

use super::super::Control;
use crate::connect::{block_on, listing_to_stdout};
use crate::listing::in_parts;

pub(super) fn run(control: &Control, id: Option<&str>) -> u8 {
    let invalid = "slurm_load_jobs error: Invalid job id specified";
    let target = match id.map(JobSpec::parse) {
        None => None,
        Some(Ok(id)) => Some(target(&id)),
        Some(Err(_)) => return control.fail("scontrol_print_job error: Invalid job id specified"),
    };
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let without_hidden = id.is_none() && !control.shows_hidden();
    let question = ListJobs { targets: target.into_iter().collect(), without_hidden, ..ListJobs::default() };
    let printed = block_on(reach.client.packed_jobs(question, &reach.cluster)).and_then(|packed| match id {
        Some(_) if packed.is_empty() => Ok(control.fail(invalid)),
        None if packed.is_empty() => Ok(control.print("No jobs in the system\n")),
        _ => {
            let mut failure = None;
            let form = &control.form;
            let pages = |part: Range<usize>| -> Result<String, DecodeError> {
                let mut reader = packed.reader(false);
                part.map(|at| Ok(show_job(reader.get(at)?, form))).collect()
            };
            let is_printed = in_parts(packed.len(), pages, |parts| {
                listing_to_stdout(parts.map_while(|part| part.map_err(|why| failure = Some(why)).ok()))
            });
            failure.map_or(Ok(u8::from(!is_printed)), |why| Err(why.into()))
        }
    });
    printed.unwrap_or_else(|refusal| control.fail(&format!("slurm_load_jobs error: {}", refusal.text)))
}
