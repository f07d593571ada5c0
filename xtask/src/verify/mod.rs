//! Rules for the source tree that the compiler does not check. Each is a function that returns the violations.

mod advice;
mod arrows;
mod bounds;
mod documents;
mod golden;
mod layers;
mod methods;
mod modules;
mod purity;
mod stored_texts;
mod tokens;
mod unread;
mod waiting;

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};

/// Runs every rule, and reports all violations at once.
pub(crate) fn run() -> Result<()> {
    let root = root();
    let mut breaches = arrows::breaches(&root)?;
    breaches.extend(layers::breaches(&root)?);
    breaches.extend(purity::breaches(&root)?);
    breaches.extend(waiting::breaches(&root)?);
    breaches.extend(documents::breaches(&root)?);
    breaches.extend(golden::breaches(&root)?);
    breaches.extend(stored_texts::breaches(&root)?);
    breaches.extend(unread::breaches(&root)?);
    breaches.extend(bounds::breaches(&root)?);
    breaches.extend(advice::breaches(&root)?);
    if breaches.is_empty() {
        return Ok(());
    }
    bail!("{} breaches:\n{}", breaches.len(), breaches.join("\n"))
}

/// Writes the files that are derived from the code.
pub(crate) fn fix() -> Result<()> {
    layers::write(&root())
}

/// Prints every limit of the code with its reason.
pub(crate) fn print_bounds() -> Result<()> {
    Ok(std::io::stdout().write_all(bounds::text(&root())?.as_bytes())?)
}

/// The workspace's folder.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask stands in the workspace").to_owned()
}

/// Files below `folder` with this extension, in order.
pub(crate) fn files(folder: &Path, extension: &str) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder)? {
            let path = entry?.path();
            if path.is_dir() && !["target", ".git", "node_modules"].iter().any(|name| path.ends_with(name)) {
                folders.push(path);
            } else if path.extension().is_some_and(|e| e == extension) {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}
