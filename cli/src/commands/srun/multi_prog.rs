//! Reads and checks the file of `--multi-prog`.

use std::io::Read;

use muster_dialect::multi_prog::{self, MultiProgError};
use muster_dialect::raw;
use muster_fields::request::OptionError;
use muster_proto::durable::StepSpec;

use crate::request::{Draft, Source};

/// Largest `--multi-prog` file, bytes: what the contract carries.
const MULTI_PROG_BYTES_MAX: usize = 64 * 1024;

/// Without `--ntasks`, the step has at least the tasks that the file names.
pub(super) fn read(draft: &mut Draft, path: &str) -> Result<(), OptionError> {
    let mut text = Vec::new();
    let read = std::fs::File::open(raw::name(path))
        .and_then(|file| file.take(MULTI_PROG_BYTES_MAX as u64 + 1).read_to_end(&mut text));
    let length = read.map_err(|_| OptionError::Refused(format!("Could not open multi_prog config file {path}")))?;
    if length > MULTI_PROG_BYTES_MAX {
        let why = format!("multi_prog config file {path} is larger than {MULTI_PROG_BYTES_MAX} bytes");
        return Err(OptionError::Refused(why));
    }
    let (named, request) = (multi_prog::task_count(&String::from_utf8_lossy(&text)), &draft.job.request);
    if !request.ntasks_set && named > request.min_nodes.max(1).saturating_mul(request.ntasks_per_node.max(1)) {
        draft.apply("ntasks", Some(&named.to_string()), Source::CommandLine)?;
    }
    draft.step.multi_prog_text = text.into();
    Ok(())
}

/// Slurm's lines of errors, if not each of `ntasks` tasks has one program.
pub(super) fn fault(spec: &StepSpec, ntasks: u32) -> Option<String> {
    let path = spec.exec.args.first().filter(|_| spec.multi_prog && ntasks > 0)?;
    Some(match multi_prog::check(&String::from_utf8_lossy(&spec.multi_prog_text), ntasks).err()? {
        MultiProgError::NoRecord(task) => format!("Configuration file {path} invalid, no record for task id {task}"),
        MultiProgError::Line(number, why) => {
            let why = why.map_or_else(String::new, |why| why + "\n");
            format!("{why}Line {number} of configuration file {path} invalid")
        }
    })
}
