//! `scontrol show job [ID]`.

use muster_dialect::jobid::JobSpec;
use muster_fields::records::Job;
use muster_fields::request::target;
use muster_fields::text::show_job;
use muster_proto::wire::ListJobs;

use super::super::Control;
use crate::connect::block_on;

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
    let question = ListJobs { targets: target.into_iter().collect(), ..ListJobs::default() };
    match block_on(reach.client.jobs(question)) {
        Ok(list) if list.jobs.is_empty() && id.is_some() => control.fail(invalid),
        Ok(list) if list.jobs.is_empty() => control.print("No jobs in the system\n"),
        Ok(list) => {
            let jobs = Job::all(list.jobs, list.now_ms, &reach.cluster);
            control.print(&jobs.iter().map(|job| show_job(job, &control.form)).collect::<String>())
        }
        Err(refusal) => control.fail(&format!("slurm_load_jobs error: {}", refusal.text)),
    }
}
