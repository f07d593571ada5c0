//! Changes of finished jobs, which are `sacctmgr modify job`.

use muster_dialect::errno;
use muster_dialect::exit_code::ExitCode;
use muster_proto::durable::JobAmendment;
use muster_proto::durable::job_amendment::Field;

use super::record::Record;
use crate::note::Problem;
use crate::request::{Member, Warnings};

/// The ids of `job_id_list` with commas between them, and the amendments of `job_rec`.
pub fn amended_jobs(body: &Member<'_>, warnings: &mut Warnings) -> Result<(String, Vec<JobAmendment>), Problem> {
    Record::read(body, warnings, |body| {
        let ids = body.get("job_id_list", Member::texts)?.unwrap_or_default().join(",");
        Ok((ids, body.get("job_rec", amendments)?.ok_or_else(|| body.missing("job_rec"))?))
    })
}

/// At least one.
pub fn amendments(object: &Member<'_>, warnings: &mut Warnings) -> Result<Vec<JobAmendment>, Problem> {
    let fields = Record::read(object, warnings, |record| {
        record.refuse("tres/allocated")?;
        Ok([
            record.text("comment/administrator")?.map(Field::AdminComment),
            record.text("comment/job")?.map(Field::Comment),
            record.text("comment/system")?.map(Field::SystemComment),
            record.get("derived_exit_code", wait_status)?.map(Field::DerivedExit),
            record.text("extra")?.map(Field::Extra),
            record.name("wckey")?.map(Field::Wckey),
        ])
    })?;
    let all: Vec<_> = fields.into_iter().filter(Option::is_some).map(|field| JobAmendment { field }).collect();
    if all.is_empty() { Err(object.problem(errno::ESLURM_REST_INVALID_QUERY, "No changes specified")) } else { Ok(all) }
}

/// From `signal/id`, or else from `return_code`. The words follow from these.
fn wait_status(object: &Member<'_>, warnings: &mut Warnings) -> Result<u32, Problem> {
    let exit = Record::read(object, warnings, |record| {
        let numbers = (record.number("signal/id", 0)?, record.number("return_code", 0)?);
        record.skip(&["status", "signal/name"]);
        match numbers {
            (Some(signal @ 1..=64), _) => Ok(ExitCode::signalled(signal)),
            (None | Some(0), Some(code)) => Ok(ExitCode::exited(code)),
            _ => Err(object.unconvertible("a return code, or the id of a signal")),
        }
    })?;
    Ok(exit.to_wait_status().cast_unsigned())
}
