//! `--report`: one text file that a site can send in. Nothing here sends it.
//!
//! A secret can stand in any text that a site writes or that its programs print. So each part has a rule for what may be
//! shown, and hides everything else.

mod host;
mod own_words;
mod sections;
mod settings;

pub(super) use host::describe_host;
pub(super) use sections::{Facts, text};

/// Stands in place of what is not shown.
const HIDDEN: &str = "***";
