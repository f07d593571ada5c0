//! How much: tasks, processors, memory, generic resources.

use muster_dialect::memory::parse_mib;

use super::draft::{Draft, GivenOption, Source};
use super::gres;
use super::option_error::{OptionError, count, number};

/// As in Slurm, `--hint` has no effect beside these, unless it comes from a stronger source.
const BEFORE_HINT: [&str; 3] = ["threads-per-core", "extra-node-info", "ntasks-per-core"];
const HINT_HELP: &str = "\
Application hint options:
    --hint=TYPE
        compute_bound, memory_bound  one thread of each core, and tasks are bound to cores
        nomultithread                one thread of each core
        multithread                  all threads
";

/// Takes the option if it is one of these.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let name = given.name;
    if BEFORE_HINT.contains(&name)
        && draft.client.hint.take().is_some()
        && !draft.is_given("threads-per-core", Source::Script)
    {
        draft.request.threads_per_core = 0;
    }
    let request = &mut draft.request;
    match name {
        "ntasks" => {
            request.ntasks = count(name, given.text())?;
            request.ntasks_set = true;
        }
        "cpus-per-task" => {
            request.cpus_per_task = count(name, given.text())?;
            request.cpus_per_task_set = true;
        }
        "ntasks-per-node" => request.ntasks_per_node = count(name, given.text())?,
        "ntasks-per-socket" => request.ntasks_per_socket = count(name, given.text())?,
        "ntasks-per-core" => request.ntasks_per_core = count(name, given.text())?,
        "mincpus" => request.min_cpus_per_node = count(name, given.text())?,
        "sockets-per-node" => request.sockets_per_node = count(name, given.text())?,
        "cores-per-socket" => request.cores_per_socket = count(name, given.text())?,
        "threads-per-core" => request.threads_per_core = count(name, given.text())?,
        "core-spec" => request.core_spec = number(name, given.text())?,
        "extra-node-info" => extra_node_info(draft, given.text())?,
        "hint" => hint(draft, given)?,
        "overcommit" => request.overcommit = true,
        "tmp" => request.tmp_disk_mib = memory("tmp", given.text())?,
        "mem" => {
            let mib = memory("mem", given.text())?;
            draft.choose_memory(&given)?;
            draft.request.mem_per_node_mib = Some(mib);
        }
        "mem-per-cpu" => {
            let mib = memory("mem-per-cpu", given.text())?;
            draft.choose_memory(&given)?;
            draft.request.mem_per_cpu_mib = Some(mib);
        }
        "mem-per-gpu" => {
            let mib = memory("mem-per-gpu", given.text())?;
            draft.choose_memory(&given)?;
            draft.request.mem_per_gres_mib = mib;
        }
        _ => return gres::apply(draft, given),
    }
    Ok(true)
}

fn memory(option: &'static str, text: &str) -> Result<u64, OptionError> {
    parse_mib(text).map_err(|_| OptionError::Specification(option))
}

/// `-B sockets[:cores[:threads]]`; `*` is any number.
fn extra_node_info(draft: &mut Draft, text: &str) -> Result<(), OptionError> {
    let part = |at: usize, which: &str| match text.split(':').nth(at) {
        None | Some("*" | "") => Ok(0),
        Some(value) => {
            let bad = || OptionError::Number { option: format!("{which} arg of -B"), value: value.to_owned() };
            value.split('-').next().and_then(|least| least.parse::<u32>().ok()).filter(|n| *n > 0).ok_or_else(bad)
        }
    };
    draft.request.sockets_per_node = part(0, "first")?;
    draft.request.cores_per_socket = part(1, "second")?;
    draft.request.threads_per_core = part(2, "third")?;
    Ok(())
}

/// All hints but `multithread` mean one thread for each core.
fn hint(draft: &mut Draft, given: GivenOption<'_>) -> Result<(), OptionError> {
    let threads = match given.text() {
        "nomultithread" | "compute_bound" | "memory_bound" => 1,
        "multithread" => 0,
        "help" => return Err(OptionError::Help(HINT_HELP.into())),
        text => return Err(OptionError::Refused(format!("unrecognized --hint argument \"{text}\", see --hint=help"))),
    };
    if !BEFORE_HINT.iter().any(|name| draft.is_given(name, given.source)) {
        (draft.request.threads_per_core, draft.client.hint) = (threads, Some(given.text().to_owned()));
    }
    Ok(())
}
