//! Asks sacct for the runs that have ended, one window of time after the other. It and slurmdbd keep a whole answer in
//! memory.
//!
//! sacct leaves out the steps that ended before a window. So the jobs that run when it begins are asked for by their ids.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use muster_dialect::date;

use super::records::{self, Field, Record, Records};
use super::source::{FIRST_S, JOBS_FILE, Source};
use super::summary::Progress;
use crate::connect::local;

/// With these states, `sacct -S -E` selects the runs that ended in that time.
const FINAL_STATES: &str = "BF,CA,CD,DL,F,NF,OOM,PR,RQ,RS,RV,TO";
/// A window is chosen so that it has about so many records.
const WINDOW_RECORDS: u64 = 50_000;
/// Shortest and longest window, seconds.
const WINDOW_S: (u64, u64) = (3_600, 64 * 86_400);
/// Job ids in one command line.
const IDS_AT_ONCE_MAX: usize = 2_000;

/// What is read next.
pub(super) enum Reading<'a> {
    /// A job, or a step of the job before it.
    Record(&'a Record),
    /// All runs that ended before this time were read.
    Complete(u64),
}

type Take<'a> = &'a mut dyn FnMut(Reading<'_>) -> Result<(), String>;

struct Reader<'a> {
    source: &'a Source,
    take: Take<'a>,
    /// Random, so that no user can put it into the name of a job.
    delimiter: String,
    progress: Progress,
    records: u64,
}

/// Reads the runs that ended since `since_s`, oldest first.
pub(super) fn read<'a>(source: &'a Source, since_s: u64, take: Take<'a>) -> Result<(), String> {
    if !source.has_database {
        return Ok(());
    }
    let delimiter = format!("@{:016x}@", rand::random::<u64>());
    let mut reader = Reader { source, take, delimiter, progress: Progress::new(), records: 0 };
    if source.is_folder() {
        reader.pass_on(&[], |_| true)?;
        return (reader.take)(Reading::Complete(source.until_s));
    }
    let (mut from_s, mut window_s) = (since_s.max(FIRST_S), 86_400);
    while from_s < source.until_s {
        let (to_s, before) = ((from_s + window_s).min(source.until_s), reader.records);
        reader.progress.show(|| format!("{before}, up to {}", local(from_s * 1_000)));
        reader.window(from_s, to_s)?;
        let count = reader.records - before;
        if count > 0 || to_s == source.until_s {
            (reader.take)(Reading::Complete(to_s))?;
        }
        window_s = (window_s * WINDOW_RECORDS / (count + 1)).min(2 * window_s).clamp(WINDOW_S.0, WINDOW_S.1);
        from_s = to_s;
    }
    Ok(())
}

impl Reader<'_> {
    fn window(&mut self, from_s: u64, to_s: u64) -> Result<(), String> {
        // For sacct, a job no longer runs in the second in which it ends.
        let running = format!("sacct -aDnPX {} -s R -o JobIDRaw", period(from_s - 1, from_s + 1));
        let running = self.source.read_text(JOBS_FILE, &words(&running))?;
        let ids: BTreeSet<u32> = running.lines().filter_map(|id| id.parse().ok()).collect();
        let run = |job: &Record| (job.number::<u32>(Field::JobIDRaw), job.number::<u64>(Field::Submit));
        // The id of an array also selects its other tasks, and that of a requeued job its earlier runs.
        let is_inside = |job: &Record| (from_s..to_s).contains(&job.number::<u64>(Field::End));
        let mut seen = BTreeSet::new();
        for ids in ids.iter().map(u32::to_string).collect::<Vec<_>>().chunks(IDS_AT_ONCE_MAX) {
            let selection = format!("{} -j {}", period(FIRST_S, to_s), ids.join(","));
            let is_early = |job: &Record| job.number::<u64>(Field::Start) <= from_s;
            self.pass_on(&self.sacct(&selection), |job| is_inside(job) && is_early(job) && seen.insert(run(job)))?;
        }
        self.pass_on(&self.sacct(&period(from_s, to_s)), |job| is_inside(job) && !seen.contains(&run(job)))
    }

    fn sacct(&self, selection: &str) -> Vec<String> {
        let (delimiter, format) = (&self.delimiter, records::format());
        words(&format!("sacct -aDP --noconvert --delimiter={delimiter} {selection} -s {FINAL_STATES} -o {format}"))
    }

    /// Passes on the jobs that are wanted, with their steps.
    fn pass_on(&mut self, words: &[String], mut is_wanted: impl FnMut(&Record) -> bool) -> Result<(), String> {
        self.source.read(JOBS_FILE, words, |output| {
            let (mut records, mut is_taken) = (Records::new(output), false);
            while let Some(record) = records.next()? {
                is_taken = if record.is_step() { is_taken } else { is_wanted(&record) };
                if is_taken {
                    self.records += 1;
                    self.progress.show(|| {
                        format!("{}, up to {}", self.records, local(record.number::<u32>(Field::End) as u64 * 1_000))
                    });
                    (self.take)(Reading::Record(&record))?;
                }
            }
            Ok(())
        })
    }
}

fn period(from_s: u64, to_s: u64) -> String {
    let [from, to] = [from_s, to_s].map(|at_s| date::iso(at_s.cast_signed(), &TimeZone::UTC));
    format!("-S {from} -E {to}")
}

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(str::to_owned).collect()
}
