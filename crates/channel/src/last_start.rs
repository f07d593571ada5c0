//! What a daemon has used at its last start. It falls back on that if it cannot use what a newer version says.
//!
//! May wait: it runs before the daemon serves.

use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::replace::replace_file;

/// Records a setting with which the daemon has started.
pub fn record(file: &Path, setting: &impl Serialize) {
    let text = serde_json::to_string(setting).expect("all keys are texts");
    if let Err(why) = replace_file(file, &text, 0o600, None) {
        tracing::warn!("cannot write {}: {why}", file.display());
    }
}

/// The setting of the last start. `None` if there is no record, or it cannot be read.
pub fn read<T: DeserializeOwned>(file: &Path) -> Option<T> {
    serde_json::from_slice(&std::fs::read(file).ok()?).ok()
}
