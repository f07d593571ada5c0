//! `sacct -c`: lists the file of `jobcomp/filetxt`. As in Slurm, only `--jobs` and `--partition` choose among its lines.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};

use muster_dialect::conf::Feed;
use muster_dialect::options::Parsed;
use muster_dialect::raw;
use muster_fields::completion::CompletionLine;
use muster_fields::text::{Durations, FieldPrinter};

use super::query::HistoryQuery;
use crate::connect::{Site, listing_to_stdout, now_ms};
use crate::listing::Options;

/// Without options, with `-b`, and with `-l`.
pub(super) const FORMATS: [&str; 3] = [
    "jobid,uid,jobname,partition,nnodes,nodelist,state,end",
    "jobid,uid,state",
    "jobid,uid,jobname,partition,nnodes,nodelist,state,start,end,timelimit",
];
/// A line in the file of `sacct -c`.
const LINE_BYTES_MAX: u64 = 1 << 20;

pub(super) fn is_wanted(parsed: &Parsed) -> bool {
    parsed.has("completion") || parsed.has("file")
}

/// Returns the exit code.
pub(super) fn run(site: &Site, query: &HistoryQuery, options: Options<'_>) -> Result<u8, String> {
    if let Some(option) = ["json", "yaml", "batch-script", "env-vars"].into_iter().find(|it| options.parsed.has(it)) {
        return Err(format!("--completion excludes --{option}"));
    }
    let path = match (options.parsed.last("file").flatten(), site.config.feed()) {
        (Some(path), _) => path.to_owned(),
        (None, Some(Feed::File(path))) => path,
        (None, Some(_)) => return Err("--completion needs JobCompType=jobcomp/filetxt".to_owned()),
        (None, None) => return Err("Slurm job completion is disabled".to_owned()),
    };
    if !std::fs::metadata(raw::name(&path)).is_ok_and(|it| it.is_file()) {
        return Err(format!("{path} is not a valid file"));
    }
    list(&path, query, &options.printer(now_ms(), Durations::Long)).map_err(|why| format!("{path}: {why}"))
}

fn list(path: &str, query: &HistoryQuery, printer: &FieldPrinter) -> io::Result<u8> {
    let (mut file, mut text) = (BufReader::new(File::open(raw::name(path))?), query.listing.top(printer));
    while listing_to_stdout([&text]) {
        let mut line = Vec::new();
        match file.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line)? as u64 {
            0 => return Ok(0),
            LINE_BYTES_MAX => return Err(io::Error::other("a line is longer than 1 MiB")),
            _ => text = row(&raw::text(&line), query, printer).unwrap_or_default(),
        }
    }
    Ok(1)
}

fn row(line: &str, query: &HistoryQuery, printer: &FieldPrinter) -> Option<String> {
    // The file keeps the bytes of names, so it is not decoded as a text.
    let line = CompletionLine::parse(line.trim_prefix('\u{feff}'))?;
    let (runs, column) = (&query.runs, |name: &str| line.column(name, &printer.zone));
    let is_listed = (runs.jobs.is_empty() || runs.jobs.iter().any(|id| column("JobID").parse() == Ok(id.job)))
        && (runs.partitions.is_empty() || runs.partitions.iter().any(|name| *name == column("Partition")));
    is_listed.then(|| {
        let mut text = String::new();
        query.listing.format.add_row(&mut text, |field| column(field.name));
        text + "\n"
    })
}
