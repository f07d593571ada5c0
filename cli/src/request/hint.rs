//! `--hint`.

use muster_fields::request::OptionError;

use super::draft::{Draft, GivenOption, Source};

/// As in Slurm, `--hint` has no effect beside these, unless it comes from a stronger source.
const BEFORE_HINT: [&str; 3] = ["threads-per-core", "extra-node-info", "ntasks-per-core"];
const HELP: &str = "\
Application hint options:
    --hint=TYPE
        compute_bound, memory_bound  one thread of each core, and tasks are bound to cores
        nomultithread                one thread of each core
        multithread                  all threads
";

/// All hints but `multithread` mean one thread for each core.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let threads = match given.text() {
        _ if given.name != "hint" => return Ok(false),
        "nomultithread" | "compute_bound" | "memory_bound" => 1,
        "multithread" => 0,
        "help" => return Err(OptionError::Help(HELP.into())),
        text => return Err(OptionError::Refused(format!("unrecognized --hint argument \"{text}\", see --hint=help"))),
    };
    if !BEFORE_HINT.iter().any(|name| draft.is_given(name, given.source)) {
        (draft.job.request.threads_per_core, draft.client.hint) = (threads, Some(given.text().to_owned()));
    }
    Ok(true)
}

/// Takes an earlier hint back if `option` replaces it.
pub(super) fn forget_beside(draft: &mut Draft, option: &str) {
    if BEFORE_HINT.contains(&option)
        && draft.client.hint.take().is_some()
        && !draft.is_given("threads-per-core", Source::Script)
    {
        draft.job.request.threads_per_core = 0;
    }
}
