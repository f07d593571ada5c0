//! Lets a release apply a log, through its build of `apply-log`.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use muster_model::cluster::{Row, Table};
use muster_proto::durable::Batch;
use prost::Message;

use crate::replica::{Effect, Store};

#[derive(Message)]
struct Output {
    #[prost(message, repeated, tag = "1")]
    entries: Vec<Writes>,
}

#[derive(Message)]
struct Writes {
    #[prost(bytes, tag = "1")]
    digest: Vec<u8>,
    #[prost(message, repeated, tag = "2")]
    rows: Vec<WrittenRow>,
}

#[derive(Message)]
struct WrittenRow {
    #[prost(uint32, tag = "1")]
    table: u32,
    #[prost(bytes, tag = "2")]
    key: Vec<u8>,
    #[prost(bytes, optional, tag = "3")]
    value: Option<Vec<u8>>,
}

/// Returns the effect of each entry. The list is shorter than the log if the release has panicked.
pub(crate) fn apply(program: &Path, log: &[Batch]) -> Result<Vec<Effect>> {
    let started = Command::new(program).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = started.with_context(|| format!("cannot start {}", program.display()))?;
    let input: Vec<u8> = log.iter().flat_map(Message::encode_length_delimited_to_vec).collect();
    // The program reads all its input before it writes, so neither pipe can stay full.
    child.stdin.take().expect("it is a pipe").write_all(&input)?;
    let output = Output::decode(child.wait_with_output()?.stdout.as_slice())?;

    let mut store = Store::default();
    let mut effects = Vec::new();
    for writes in output.entries {
        let digest = u128::from_be_bytes(writes.digest.as_slice().try_into()?);
        let rows = writes.rows.into_iter().map(row_of).collect::<Result<_>>()?;
        effects.push(Effect { digest, rows: store.write(rows) });
    }
    Ok(effects)
}

fn row_of(row: WrittenRow) -> Result<Row> {
    let table = Table::of_number(row.table).context("the release has a table that this checkout lacks")?;
    Ok(Row { table, key: row.key, value: row.value })
}
