//! `--batch-script` and `--env-vars`: what `AccountingStoreFlags` keeps of a job.

use muster_dialect::errno;
use muster_dialect::options::Parsed;
use muster_fields::records::Job;
use muster_proto::durable::JobTarget;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{ReadScript, reply, request};

use crate::connect::{Reach, Refusal, Reporter, file_to_stdout, unexpected};
use crate::listing::{Options, QueryError};

pub(super) fn wanted(parsed: &Parsed, names_jobs: bool) -> Result<Stored, QueryError> {
    let fatal = |text: String| Err(QueryError::Fatal(text));
    let (stored, what) = match (parsed.has("batch-script"), parsed.has("env-vars")) {
        (false, false) => return Ok(Stored::None),
        (true, true) => return fatal("Options --batch-script and --env-vars are mutually exclusive".to_owned()),
        (true, false) => (Stored::Script, "job scripts"),
        (false, true) => (Stored::Environment, "the job env"),
    };
    match names_jobs {
        true => Ok(stored),
        false => fatal(format!("When requesting {what} you must also request specific jobs with the '-j' option.")),
    }
}

/// As in Slurm, jobs of others are left out without a word, and the tasks of an array count as one.
pub(super) async fn print(reach: &Reach, jobs: &[Job], stored: Stored, options: Options<'_>, reporter: Reporter) -> u8 {
    let is_same = |a: &Job, b: &Job| a.row.array_job_id != 0 && a.row.array_job_id == b.row.array_job_id;
    for job in jobs.chunk_by(is_same).map(|tasks| &tasks[0]) {
        let text = match read(reach, job, stored).await {
            Ok(Some(text)) => text,
            Ok(None) => continue,
            Err(refusal) => return refusal.report(reporter, &refusal.text),
        };
        let title = if options.parsed.has("noheader") { String::new() } else { title(job, stored) };
        let line_ends = |byte: &u8| if *byte == 0 && stored == Stored::Environment { b'\n' } else { *byte };
        let text = if text.is_empty() { b"NONE\n".to_vec() } else { text.iter().map(line_ends).collect() };
        if !file_to_stdout(&[title.as_bytes(), &text].concat()) {
            return 1;
        }
    }
    0
}

/// For JSON and YAML: the jobs whose text the caller may read. Their records have a key for the script only.
pub(super) async fn readable(reach: &Reach, jobs: Vec<Job>, stored: Stored) -> Result<Vec<Job>, Refusal> {
    let mut readable = Vec::new();
    for mut job in jobs {
        let Some(text) = read(reach, &job, stored).await? else { continue };
        if stored == Stored::Script {
            job.stored_script = String::from_utf8_lossy(&text).into_owned();
        }
        readable.push(job);
    }
    Ok(readable)
}

/// `None`: the job belongs to another user.
async fn read(reach: &Reach, job: &Job, stored: Stored) -> Result<Option<Vec<u8>>, Refusal> {
    let target = Some(JobTarget { sluid: job.row.sluid, job_id: job.row.job_id, ..JobTarget::default() });
    match reach.client.call(request::Body::ReadScript(ReadScript { target, stored: stored.into() })).await {
        Ok(reply::Body::Script(script)) if script.is_stored => Ok(Some(script.text.to_vec())),
        Err(muster_channel::CallError::Refused(why)) if why.error == errno::ESLURM_USER_ID_MISSING.code => Ok(None),
        other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "the script")),
    }
}

fn title(job: &Job, stored: Stored) -> String {
    let (id, rule) = (job.id(), "-".repeat(80));
    match stored {
        Stored::Environment => format!("Environment used for {id} (must be batch to display)\n{rule}\n"),
        Stored::Script | Stored::None => format!("Batch Script for {id}\n{rule}\n"),
    }
}
