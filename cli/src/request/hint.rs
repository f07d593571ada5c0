//! `--hint`.

use muster_fields::request::{BEFORE_HINT, OptionError, threads_of_hint};

use super::draft::{Draft, GivenOption, Source};

pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    if given.name != "hint" {
        return Ok(false);
    }
    let threads = threads_of_hint(given.text())?;
    if !BEFORE_HINT.iter().any(|name| draft.is_given(name, given.source)) {
        (draft.job.request.threads_per_core, draft.client.hint) = (threads, Some(given.text().to_owned()));
    }
    Ok(true)
}

/// Takes an earlier hint back if `option` replaces it.
pub(super) fn forget_beside(draft: &mut Draft, option: &str) {
    if BEFORE_HINT.contains(&option)
        && draft.client.hint.take().is_some()
        && !draft.is_given("threads-per-core", Source::Default)
    {
        draft.job.request.threads_per_core = 0;
    }
}
