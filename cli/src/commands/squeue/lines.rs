//! Filters, sorts and prints the jobs of an answer. A job is decoded once for its sort key and again for its line, so that
//! neither jobs nor lines are kept.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use muster_fields::json;
use muster_fields::records::{Job, JobReader, PackedJobs};
use muster_fields::text::{FieldPrinter, Listing, RecordPlace, Sorted};
use prost::DecodeError;

use super::query::ListQuery;
use crate::connect::{Reach, Refusal, listing_to_stdout};
use crate::listing::{Notation, in_parts};

pub(super) struct Lines<'a> {
    pub(super) packed: PackedJobs,
    pub(super) query: &'a ListQuery,
    pub(super) listing: &'a Listing<Job>,
    pub(super) expands_patterns: bool,
    /// For `--priority`: by job id and partition.
    pub(super) priorities: BTreeMap<(u32, String), u32>,
}

impl Lines<'_> {
    pub(super) fn print(&self, printer: &FieldPrinter) -> Result<u8, Refusal> {
        let places = self.sorted()?;
        let lines = |part: Range<usize>| {
            let (mut reader, mut text) = (self.reader(), String::new());
            for place in &places[part] {
                self.job(&mut reader, *place).inspect(|job| self.listing.add_line(&mut text, job, printer));
            }
            text
        };
        let top = self.listing.top(printer);
        Ok(u8::from(!in_parts(places.len(), lines, |parts| listing_to_stdout([top].into_iter().chain(parts)))))
    }

    pub(super) fn print_data(&self, reach: &Reach, notation: Notation) -> Result<u8, Refusal> {
        let mut reader = self.reader();
        let jobs = self.sorted()?.into_iter().filter_map(|place| self.job(&mut reader, place).map(Cow::into_owned));
        Ok(match self.query.is_only_state {
            true => notation.print(reach, |out| json::job_states(out, jobs)),
            false => notation.print(reach, |out| json::jobs(out, jobs, self.packed.now_ms)),
        })
    }

    /// The jobs that are listed, in their order.
    fn sorted(&self) -> Result<Vec<RecordPlace>, DecodeError> {
        let mut all = Sorted::default();
        let work = |part| self.keys(part);
        in_parts(self.packed.len(), work, |mut parts| (&mut parts).try_for_each(|part| part.map(|it| all.append(it))))?;
        Ok(all.into_places())
    }

    fn keys(&self, positions: Range<usize>) -> Result<Sorted, DecodeError> {
        let (mut sorted, mut reader) = (Sorted::default(), self.reader());
        let mut add = |job: &Job, place: RecordPlace| {
            if self.query.filter.takes(job) {
                sorted.push(place, |key| self.add_key(key, job));
            }
        };
        for at in positions {
            let job = reader.get(at)?;
            match self.query.by_partition {
                true => self.by_partition(job).zip(0..).for_each(|(job, part)| add(&job, (at as u32, part))),
                false => add(job, (at as u32, 0)),
            }
        }
        Ok(sorted)
    }

    /// A waiting job once for each of its partitions, with the priority that it has there.
    fn by_partition(&self, job: &Job) -> impl Iterator<Item = Job> {
        job.by_partition().map(|mut job| {
            let there = self.priorities.get(&(job.row.job_id, job.info.effective_partition.clone()));
            job.row.priority = there.copied().unwrap_or(job.row.priority);
            job
        })
    }

    fn add_key(&self, key: &mut Vec<u8>, job: &Job) {
        self.listing.add_sort_key(key, job);
        key.extend_from_slice(&job.order().to_be_bytes());
    }

    fn reader(&self) -> JobReader<'_> {
        self.packed.reader(self.expands_patterns)
    }

    /// It was decoded before, for its key.
    fn job<'r>(&self, reader: &'r mut JobReader<'_>, (at, part): RecordPlace) -> Option<Cow<'r, Job>> {
        let job = reader.get(at as usize).ok()?;
        if self.query.by_partition {
            self.by_partition(job).nth(part.into()).map(Cow::Owned)
        } else {
            Some(Cow::Borrowed(job))
        }
    }
}
