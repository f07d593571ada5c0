//! One listing of the jobs of several clusters, mixed by the time of their submission.
//!
//! The answer of each cluster goes into a temporary file before the next one is asked. So the memory holds one encoded answer,
//! and later one job of each cluster.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write};

use muster_fields::json;
use muster_fields::records::{Job, PackedJobs, RunQuery};
use muster_fields::text::Durations;
use muster_proto::wire::JobInfo;
use prost::Message;

use super::ask::as_listed;
use super::query::HistoryQuery;
use crate::connect::{Clusters, Reach, Refusal, Reporter, listing_to_stdout, now_ms, os_error};
use crate::listing::Options;

/// The jobs of one cluster that were not printed yet.
struct ClusterJobs {
    cluster: String,
    now_ms: u64,
    /// For each job, its length in four bytes and its `JobInfo`.
    file: BufReader<File>,
    next: Option<Job>,
}

/// `own` is the cluster of this host, which a document in JSON names. Returns the exit code.
pub(super) async fn run(
    clusters: &Clusters,
    own: &Reach,
    query: &HistoryQuery,
    options: Options<'_>,
    reporter: Reporter,
) -> u8 {
    let mut all = Vec::new();
    let mut code = 0;
    for (_, reach) in &clusters.answering {
        match fetch(reach, &query.runs).await {
            Ok(jobs) => all.push(jobs),
            Err(refusal) => code = refusal.report(reporter, &format!("cluster {}: {}", reach.cluster, refusal.text)),
        }
    }
    let mut failure = None;
    let jobs = std::iter::from_fn(|| {
        earliest(&mut all).unwrap_or_else(|why| {
            failure = Some(why);
            None
        })
    });
    let lines = jobs.flat_map(|job| as_listed(vec![job], query, options)).map(|job| query.runs.lines(vec![job]));
    let printed = match query.notation {
        Some(notation) => notation.print(own, |out| json::streamed_runs(out, lines)),
        None => {
            let printer = options.printer(now_ms(), Durations::Long);
            let texts = lines.flatten().map(|line| {
                let mut text = String::new();
                query.listing.add_line(&mut text, &line, &printer);
                text
            });
            u8::from(!listing_to_stdout([query.listing.top(&printer)].into_iter().chain(texts)))
        }
    };
    match failure {
        Some(why) => of_file(&why).report(reporter, &of_file(&why).text),
        None => code.max(printed),
    }
}

async fn fetch(reach: &Reach, query: &RunQuery) -> Result<ClusterJobs, Refusal> {
    let mut packed = reach.client.packed_history(query.question(), &reach.cluster).await?;
    if let Some(question) = query.wider_question(packed.jobs(&mut None).map(|job| job.row.het_job_id)) {
        packed = reach.client.packed_history(question, &reach.cluster).await?;
    }
    ClusterJobs::store(&reach.cluster, &packed, &query.encoded_in_order(&packed)?).map_err(|why| of_file(&why))
}

/// Takes the job that was submitted first. In a tie, the first cluster has it.
fn earliest(all: &mut [ClusterJobs]) -> io::Result<Option<Job>> {
    let first = all.iter_mut().min_by_key(|jobs| jobs.next.as_ref().map_or(u64::MAX, |job| job.row.submit_ms));
    first.map_or(Ok(None), ClusterJobs::advance)
}

impl ClusterJobs {
    fn store(cluster: &str, packed: &PackedJobs, jobs: &[&[u8]]) -> io::Result<Self> {
        let mut file = BufWriter::new(tempfile::tempfile()?);
        for job in jobs {
            file.write_all(&u32::try_from(job.len()).map_err(io::Error::other)?.to_le_bytes())?;
            file.write_all(job)?;
        }
        let mut file = file.into_inner()?;
        file.rewind()?;
        let mut stored =
            Self { cluster: cluster.to_owned(), now_ms: packed.now_ms, file: BufReader::new(file), next: None };
        stored.advance()?;
        Ok(stored)
    }

    /// Returns the job that was next, and reads the one after it.
    fn advance(&mut self) -> io::Result<Option<Job>> {
        let taken = self.next.take();
        if !self.file.fill_buf()?.is_empty() {
            let mut length = [0; 4];
            self.file.read_exact(&mut length)?;
            let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
            self.file.read_exact(&mut bytes)?;
            self.next = Job::all(vec![JobInfo::decode(&bytes[..])?], self.now_ms, &self.cluster).pop();
        }
        Ok(taken)
    }
}

fn of_file(why: &io::Error) -> Refusal {
    let text = format!(
        "a temporary file in {}: {}. TMPDIR can name another folder",
        std::env::temp_dir().display(),
        os_error(why)
    );
    Refusal::of_failure(u32::MAX, &text)
}
