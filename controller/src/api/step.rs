//! A new step of a job.

use bytes::Bytes;
use muster_dialect::errno;
use muster_dialect::het::COMPONENTS_MAX;
use muster_proto::durable::{CreateStep, Exec, StepSpec, command};
use muster_proto::wire::{MakeStep, StepMade, reply};
use prost::Message;

use super::call::{ApiResult, Call};
use super::disk_space::Purpose;
use crate::request::{ENVIRONMENT_BYTES_MAX, MULTI_PROG_BYTES_MAX, PROGRAM_BYTES_MAX, Refusal};
use crate::views;

/// Arguments and `--multi-prog` text up to this size stay in the step's row, bytes. Longer ones become a blob.
const SHORT_PROGRAM_BYTES_MAX: usize = 4 * 1024;

/// Of the command line of srun, so much is kept for listings, bytes.
const SUBMIT_LINE_BYTES_MAX: usize = 512;

/// The process that asks for a step.
#[derive(PartialEq)]
struct Srun {
    host: String,
    pid: u32,
}

impl Srun {
    fn of(spec: &StepSpec) -> Self {
        Self { host: spec.srun_host.clone(), pid: spec.srun_pid }
    }
}

/// Takes arguments and `--multi-prog` text out of `spec` if they are long.
fn take_program(spec: &mut StepSpec) -> Result<Bytes, Refusal> {
    if spec.multi_prog_text.len() > MULTI_PROG_BYTES_MAX {
        let why = format!("the multi_prog file is larger than {MULTI_PROG_BYTES_MAX} bytes");
        return Err(Refusal::with(errno::ESLURM_PATHNAME_TOO_LONG, why));
    }
    let (args, multi_prog_text) = (std::mem::take(&mut spec.exec.args), std::mem::take(&mut spec.multi_prog_text));
    let program = StepSpec { multi_prog_text, exec: Exec { args, ..Exec::default() }, ..StepSpec::default() };
    let bytes = program.encoded_len();
    if bytes > PROGRAM_BYTES_MAX {
        let why = format!("the arguments have {bytes} bytes, and {PROGRAM_BYTES_MAX} are allowed");
        return Err(Refusal::with(errno::ESLURM_PATHNAME_TOO_LONG, why));
    }
    if bytes > SHORT_PROGRAM_BYTES_MAX {
        return Ok(program.encode_to_vec().into());
    }
    (spec.exec.args, spec.multi_prog_text) = (program.exec.args, program.multi_prog_text);
    Ok(Bytes::new())
}

impl Call<'_> {
    pub(super) async fn make_step(&self, mut request: MakeStep) -> ApiResult {
        self.require_current_leader().await?;
        let further = std::mem::take(&mut request.components);
        if further.len() >= COMPONENTS_MAX as usize {
            return Err(Refusal::slurm(errno::ESLURM_INVALID_HET_JOB_COMP_TOO_LARGE));
        }
        let mut step = self.step_command(request).await?;
        for request in further {
            step.components.push(self.step_command(request).await?);
        }
        let sluids: Vec<u64> = step.components.iter().map(|part| part.sluid).collect();
        let srun = step.spec.as_ref().map(Srun::of);
        let answer = self.propose(command::Body::CreateStep(step)).await?;
        let mut made = self.step_made(answer.sluid, answer.step_id, srun.as_ref())?;
        for (at, sluid) in (1..).zip(sluids) {
            // Steps of the same job have consecutive numbers.
            let step_id = answer.step_id + if sluid == answer.sluid { at } else { 0 };
            made.components.push(self.step_made(sluid, step_id, srun.as_ref())?);
        }
        Ok(reply::Body::StepMade(made))
    }

    async fn step_command(&self, request: MakeStep) -> Result<CreateStep, Refusal> {
        let find = || self.job_sluid(request.sluid, request.job_id, request.array_task);
        if find().is_err() {
            // A leader that is deposed and does not know it yet has not seen the newest submits.
            self.read_index().await?;
        }
        let sluid = find()?;
        let owner = self.owner_of(sluid)?;
        let mut spec = request.spec.ok_or_else(|| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))?;
        if request.environment.len() > ENVIRONMENT_BYTES_MAX {
            return Err(Refusal::with(errno::ESLURM_WRITING_TO_FILE, "the environment is larger than 2 MiB"));
        }
        spec.submit_line.truncate(spec.submit_line.floor_char_boundary(SUBMIT_LINE_BYTES_MAX));
        self.create_excluded_nodes(&spec.excluded_nodes).await;
        let long = take_program(&mut spec)?;
        let (environment, reference) = self.store_blob(owner, request.environment, Purpose::Step).await?;
        spec.exec.environment = reference.or(spec.exec.environment);
        let (program, reference) = self.store_blob(owner, long, Purpose::Step).await?;
        spec.program = reference;
        let step = CreateStep {
            sluid,
            spec: Some(spec),
            environment,
            program,
            knows_first_task: request.knows_first_task,
            takes_any_nodes: request.takes_any_nodes,
            caller_sluid: request.caller_sluid,
            caller_attempt: request.caller_attempt,
            ..CreateStep::default()
        };
        // Apply would answer a repeated request from its memory, without this check.
        if self.member.local.read(|cluster| cluster.is_from_earlier_run(&step)) {
            return Err(Refusal::slurm(errno::ESLURM_ALREADY_DONE));
        }
        Ok(step)
    }

    fn step_made(&self, sluid: u64, step_id: u32, srun: Option<&Srun>) -> Result<StepMade, Refusal> {
        let made = self.member.local.read(|cluster| {
            let job = cluster.jobs.get(sluid)?;
            let step = job.step(step_id)?;
            // Apply answers a repeated request from its memory, with a step number that the next run may have too.
            if step.spec().map(Srun::of).as_ref() != srun {
                return None;
            }
            Some(StepMade {
                step_id,
                components: Vec::new(),
                sluid,
                attempt: job.newest_attempt().map_or(0, |attempt| attempt.number),
                places: views::step_places(cluster, step),
                job_id: job.row.job_id,
            })
        });
        // If the step is already gone, its job has ended since.
        made.ok_or_else(|| Refusal::slurm(errno::ESLURM_ALREADY_DONE))
    }

    /// The job's user, if the caller may create steps in it.
    fn owner_of(&self, sluid: u64) -> Result<u32, Refusal> {
        let owner = self.member.local.read(|cluster| cluster.jobs.get(sluid).map(|job| job.spec().identity.uid));
        let owner = owner.ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_JOB_ID))?;
        if self.caller.may_act_for(owner) { Ok(owner) } else { Err(Refusal::slurm(errno::ESLURM_ACCESS_DENIED)) }
    }

    /// The record with this sluid, or with Slurm's id if the sluid is 0.
    pub(super) fn job_sluid(&self, sluid: u64, job_id: u32, array_task: Option<u32>) -> Result<u64, Refusal> {
        let found =
            self.member.local.read(|cluster| cluster.jobs.find(sluid, job_id, array_task).map(|job| job.sluid()));
        found.ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_JOB_ID))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(args: Vec<String>) -> (usize, Option<Vec<String>>) {
        let mut spec = StepSpec { name: "n".into(), exec: Exec { args, ..Exec::default() }, ..StepSpec::default() };
        let long = take_program(&mut spec).ok();
        let kept = spec.exec.args.len();
        let merged = long.map(|bytes| {
            spec.merge(bytes).expect("it is a part of the message");
            spec.exec.args
        });
        (kept, merged)
    }

    #[test]
    fn long_arguments_are_stored_separately_and_merge_back_unchanged() {
        let short = vec!["prog".to_owned(), "a b".to_owned(), String::new()];
        assert_eq!(taken(short.clone()), (3, Some(short)));
        let files: Vec<String> = (0..20_000).map(|number| format!("/data/run/file{number}.dat")).collect();
        assert_eq!(taken(files.clone()), (0, Some(files)));
        assert_eq!(taken(vec!["x".repeat(100_000); 30]).1, None, "no program of Linux takes 3 MB");
    }
}
