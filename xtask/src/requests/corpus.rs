//! Reads `requests.tsv.xz`.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::{Context, Result, ensure};

/// The fields of `scontrol show job`, by name.
pub(super) type Fields = BTreeMap<String, String>;

/// The job, or the exit code and the last line of the error.
pub(super) type Answer = Result<Fields, (i32, String)>;

/// One set of options.
pub(super) struct Row {
    /// In how many repositories it was found.
    pub(super) repositories: u32,
    pub(super) options: String,
    pub(super) slurm: Answer,
}

impl Row {
    /// A batch script with one option on each line.
    pub(super) fn script(&self) -> String {
        format!("#!/bin/sh\n#SBATCH {}\nhostname\n", self.options.replace(" -", "\n#SBATCH -"))
    }
}

pub(super) fn read() -> Result<Vec<Row>> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/requests/requests.tsv.xz");
    let output = Command::new("xz").args(["-dc", path]).output().context("xz")?;
    ensure!(output.status.success(), "xz cannot read {path}");
    String::from_utf8(output.stdout)?.lines().skip(1).map(|line| row(line).with_context(|| line.to_owned())).collect()
}

fn row(line: &str) -> Option<Row> {
    let [repositories, code, options, answer] = line.split('\t').collect::<Vec<_>>()[..] else { return None };
    let slurm = match code.parse().ok()? {
        0 => Ok(fields(answer.split("; "))),
        code => Err((code, answer.to_owned())),
    };
    Some(Row { repositories: repositories.parse().ok()?, options: options.to_owned(), slurm })
}

/// From words like `NumCPUs=4`.
pub(super) fn fields<'a>(words: impl Iterator<Item = &'a str>) -> Fields {
    words.filter_map(|word| word.split_once('=')).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}
