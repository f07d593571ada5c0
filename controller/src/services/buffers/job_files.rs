//! The files that a function of `burst_buffer.lua` gets. Only SlurmUser can read them, and they are removed after the call.

use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;

use bytes::Bytes;
use muster_dialect::raw;
use muster_fields::script::ScriptValue;
use tempfile::TempDir;

use crate::services::program::Programs;
use crate::services::scratch::Scratch;

/// The variables that `slurm_bb_paths` gives a job. They are part of its record.
const VARIABLES_BYTES_MAX: u64 = 16 * 1024;
const SCRIPT: &str = "script";
const VARIABLES: &str = "path";

pub(crate) struct JobFiles(Scratch<TempDir>);

impl JobFiles {
    pub(crate) async fn write(programs: &dyn Programs, script: &str) -> Result<Self, String> {
        let script = raw::bytes(script).to_vec();
        // May wait: `Scratch` runs it in its lane.
        let made = Scratch::make(programs, move || write_folder(&script)).await;
        made.map(Self).map_err(|why| format!("the job's script cannot be copied: {why}"))
    }

    /// Of the job's script, and of the file for its variables.
    pub(crate) fn paths(&self) -> [ScriptValue; 2] {
        [SCRIPT, VARIABLES].map(|name| ScriptValue::text(&self.0.get().path().join(name).to_string_lossy()))
    }

    /// The lines `NAME=value` of that file, each ended by a zero byte.
    pub(crate) async fn variables(&self) -> Result<Bytes, String> {
        // May wait: `Scratch` runs it in its lane.
        let all = self.0.read(read_variables).await.map_err(|why| why.to_string())?;
        if all.len() as u64 > VARIABLES_BYTES_MAX || all.contains(&0) {
            return Err(format!("its variables have a zero byte, or more than {VARIABLES_BYTES_MAX} bytes"));
        }
        let text = raw::text(&all);
        let lines = text.lines().filter(|line| line.find('=').is_some_and(|at| at > 0));
        Ok(raw::bytes(&String::from_iter(lines.flat_map(|line| [line, "\0"]))).to_vec().into())
    }
}

/// Blocks: it writes the files.
fn write_folder(script: &[u8]) -> io::Result<TempDir> {
    let private = Permissions::from_mode(0o700);
    let folder = tempfile::Builder::new().prefix("muster-buffer-").permissions(private).tempdir()?;
    fs::write(folder.path().join(SCRIPT), script)?;
    File::create(folder.path().join(VARIABLES))?;
    Ok(folder)
}

/// Blocks: it reads the file.
fn read_variables(folder: &TempDir) -> io::Result<Vec<u8>> {
    let mut all = Vec::new();
    File::open(folder.path().join(VARIABLES))?.take(VARIABLES_BYTES_MAX + 1).read_to_end(&mut all)?;
    Ok(all)
}
