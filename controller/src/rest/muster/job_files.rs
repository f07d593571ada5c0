//! The output and the script of a job, as text.

use base64::prelude::{BASE64_STANDARD, Engine};
use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::OutputFile;
use muster_fields::records::Job;
use muster_proto::durable::JobTarget;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{FilePart, JobNodes, ListHistory, ReadFilePart, ReadScript};
use schemars::JsonSchema;
use serde::Serialize;

use super::jobs::{records, with_all};
use crate::api::ApiServer;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, problem_of};
use crate::rest::query::{number, wrong};

/// A part of the output without `length`.
const PART_BYTES: u32 = 64 * 1_024;
/// The text that a job's output is searched for. A node compares it at each byte.
const SEARCH_BYTES_MAX: usize = 256;

/// A part of a job's output. A node reads it with the rights of the caller.
#[derive(Serialize, JsonSchema)]
pub(super) struct Output {
    path: String,
    /// The node that was asked: the job's first one, or if that does not answer, another one of its partition.
    node: String,
    /// Why the file could not be read. Null: it was read.
    problem: Option<String>,
    /// With `remark=true`: why the text may not be that of this job.
    remark: Option<String>,
    /// Bytes that are not UTF-8 are replaced, unless `base64=true` is given.
    text: String,
    /// The first byte of `text` in the file.
    offset: u64,
    /// The byte after `text`. Give it as `start` to continue.
    end: u64,
    /// The length of the file.
    size: u64,
    /// With `search`: the lines that have the text, up to the byte `end`.
    matches: Vec<OutputLine>,
}

/// A line of a job's output, or a piece of a long one.
#[derive(Serialize, JsonSchema)]
struct OutputLine {
    /// Its first byte in the file.
    offset: u64,
    text: String,
}

/// The script of a batch job.
#[derive(Serialize, JsonSchema)]
pub(super) struct JobScript {
    /// Null: it is not kept, and its file cannot be read.
    pub(super) script: Option<String>,
    /// The file from which it was read now, because the cluster has not kept it. Null: it is the one that was submitted.
    pub(super) read_from: Option<String>,
}

pub(super) async fn output(call: &mut RestCall) -> Result<Answer, Problem> {
    let offset = number(call, "start")?;
    let length = number(call, "length")?.unwrap_or(PART_BYTES);
    let search = call.whole_parameters("search").last().unwrap_or_default().to_owned();
    if search.len() > SEARCH_BYTES_MAX {
        return Err(wrong("search", format!("Expected at most {SEARCH_BYTES_MAX} bytes")));
    }
    let file = output_file(call).await?;
    let path = file.path.clone();
    let request = ReadFilePart { path: path.clone(), offset, length, search, ..Default::default() };
    let (node, part) = read(call, &file.run, request).await?;
    let has_remark = call.flag("remark")? && part.modified_ms != 0;
    let remark = if has_remark { remark(call, file, part.modified_ms).await? } else { None };
    let (text, range) = if call.flag("base64")? {
        (BASE64_STANDARD.encode(&part.data), 0..part.data.len())
    } else {
        let whole = whole_characters(&part);
        (String::from_utf8_lossy(&part.data[whole.clone()]).into_owned(), whole)
    };
    Ok(Answer::own(&Output {
        path,
        node,
        remark,
        text,
        offset: part.offset + range.start as u64,
        end: part.searched_to.unwrap_or(part.offset + range.end as u64),
        size: part.size,
        matches: part.matches.into_iter().map(|(offset, text)| OutputLine { offset, text }).collect(),
        problem: (!part.error.is_empty()).then_some(part.error),
    }))
}

async fn output_file(call: &RestCall) -> Result<OutputFile, Problem> {
    let records = records(call).await?;
    let is_errors = match call.whole_parameters("stream").last() {
        None | Some("output") => false,
        Some("error") => true,
        Some(_) => return Err(wrong("stream", "Expected output or error")),
    };
    let no_output = |why: &str| Problem::new(errno::ESLURM_DISABLED, why, "#/job_id/");
    if records.is_group() && records.is_array() {
        return Err(no_output("Each task of an array has its own output. Name one, such as 12_3"));
    }
    OutputFile::of(&records, is_errors).ok_or_else(|| no_output("Only a batch job has an output file"))
}

async fn remark(call: &RestCall, file: OutputFile, modified_ms: u64) -> Result<Option<String>, Problem> {
    let Some(question) = file.question(modified_ms) else { return Ok(file.remark(modified_ms, std::iter::empty())) };
    let question = Body::ListHistory(ListHistory { packed: true, ..question });
    let jobs = call.ask_for_jobs(question, "Unable to query jobs").await?;
    call.in_background(move || with_all(&jobs, |jobs| file.remark(modified_ms, jobs))).await?
}

pub(super) async fn script(call: &mut RestCall) -> Result<Answer, Problem> {
    let records = records(call).await?;
    Ok(Answer::own(&script_of(call, records.first()).await?))
}

pub(super) async fn script_of(call: &RestCall, job: &Job) -> Result<JobScript, Problem> {
    let as_text = |bytes: &[u8]| Some(String::from_utf8_lossy(bytes).into_owned());
    for stored in [Stored::None, Stored::Script] {
        let target = JobTarget { sluid: job.row.sluid, job_id: job.row.job_id, ..JobTarget::default() };
        let question = ReadScript { target: Some(target), stored: stored.into() };
        match call.ask(Body::ReadScript(question), &format!("Unable to read the script of JobId={}", call.name)).await {
            Ok(Reply::Script(script)) if !script.text.is_empty() => {
                return Ok(JobScript { script: as_text(&script.text), read_from: None });
            }
            Err(problem)
                if ![errno::ESLURM_INVALID_JOB_ID, errno::ESLURM_JOB_SCRIPT_MISSING].contains(&problem.error) =>
            {
                return Err(problem);
            }
            Ok(_) | Err(_) => {}
        }
    }
    let path = job.spec.command.clone();
    let mut answer = JobScript { script: None, read_from: None };
    if path.starts_with('/') {
        let request = ReadFilePart { path: path.clone(), offset: Some(0), length: u32::MAX, ..Default::default() };
        let (_, part) = read(call, job, request).await?;
        if part.error.is_empty() && part.data.len() as u64 == part.size {
            answer = JobScript { script: as_text(&part.data), read_from: Some(path) };
        }
    }
    Ok(answer)
}

async fn read(call: &RestCall, job: &Job, part: ReadFilePart) -> Result<(String, FilePart), Problem> {
    let failed = format!("Unable to read a file of JobId={}", call.name);
    let signed = call.sign(Body::JobNodes(JobNodes { sluid: job.row.sluid, ..JobNodes::default() }), &failed).await?;
    let read = ApiServer::new(call.controller.clone()).read_file_here(&signed, &call.peer, job, part).await;
    read.map_err(|refusal| problem_of(refusal, &failed))
}

/// A part may begin or end within a character. The next part has the one that is cut at the end.
fn whole_characters(part: &FilePart) -> std::ops::Range<usize> {
    let is_inner = |byte: &&u8| **byte & 0xc0 == 0x80;
    let start = if part.offset == 0 { 0 } else { part.data.iter().take(3).take_while(is_inner).count() };
    let last = part.data[start..].utf8_chunks().last().map_or(&[][..], |chunk| chunk.invalid());
    let is_cut = str::from_utf8(last).is_err_and(|error| error.error_len().is_none());
    start..part.data.len() - if is_cut { last.len() } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_has_only_whole_characters_and_keeps_bytes_that_are_no_text() {
        let range = |offset, data: &'static [u8]| {
            whole_characters(&FilePart { offset, data: data.into(), ..Default::default() })
        };
        assert_eq!(range(7, &"€a€".as_bytes()[1..6]), 2..3);
        assert_eq!(range(0, "€a€".as_bytes()), 0..7);
        assert_eq!(range(0, b"\x80a\xff"), 0..3);
    }
}
