//! `srun --async`: the step runs without this command, and its nodes write the output.

use std::path::Path;

use muster_dialect::pattern::{Files, Stdio, files};
use muster_fields::request::OptionError;
use muster_proto::durable::StepSpec;
use muster_proto::wire::StepMade;

use super::streams::create;
use crate::connect::{os_error, to_stdout};
use crate::request::{ClientSide, Draft};

/// Refuses what needs an srun that stays.
pub(super) fn check(draft: &Draft, spec: &StepSpec, is_inside: bool) -> Result<(), OptionError> {
    let reads_srun = matches!(Stdio::parse(&draft.job.exec.std_in), Stdio::All | Stdio::Task(_));
    let text = match () {
        () if !draft.client.is_async && draft.client.parsable => "--parsable requires --async.".to_owned(),
        () if !draft.client.is_async => return Ok(()),
        () if !is_inside => "--async is only valid for steps submitted within an existing job allocation.".to_owned(),
        () if spec.pty => "--async and --pty are mutually exclusive.".to_owned(),
        () if spec.immediate => "--immediate and --async are mutually exclusive.".to_owned(),
        () if !spec.mpi.is_empty() => format!(
            "--async does not support MPI type '{}' (set by --mpi, SLURM_MPI_TYPE or MpiDefault). Use --mpi=none to run \
             a non-MPI program.",
            spec.mpi
        ),
        () if spec.attaches_late => "--async does not wait for --bcast or a prolog of srun.".to_owned(),
        () if reads_srun && !draft.job.exec.std_in.is_empty() => "--async reads --input only from a file.".to_owned(),
        () => return Ok(()),
    };
    Err(OptionError::Refused(text))
}

/// Tasks that share a file must all append to it. So one with a fixed name is emptied here, unless the user appends.
pub(super) fn share_files(spec: &mut StepSpec) -> Result<(), OptionError> {
    let exec = &mut spec.exec;
    let is_shared = |name: &&String| matches!(Stdio::parse(name), Stdio::File(it) if files(&it) == Files::One);
    let shared: Vec<&String> =
        [&exec.std_out, &exec.std_err].into_iter().filter(|it| !it.is_empty()).filter(is_shared).collect();
    for name in shared.iter().filter(|name| !name.contains('%')) {
        let made = create(&Path::new(&exec.work_dir).join(name).to_string_lossy(), exec.append);
        made.map_err(|error| OptionError::Refused(format!("Could not open {name}: {}", os_error(&error))))?;
    }
    exec.append |= !shared.is_empty();
    Ok(())
}

/// Prints the id of the step. The exit code.
pub(super) fn announce(made: &StepMade, client: &ClientSide) -> u8 {
    let words = if client.parsable { "" } else { "Submitted step " };
    u8::from(!client.quiet && !to_stdout(&format!("{words}{}.{}\n", made.job_id, made.step_id)))
}
