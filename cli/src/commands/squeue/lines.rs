//! Filters, sorts and prints the jobs of an answer. Each thread decodes one of them at a time.

use std::ops::Range;

use muster_fields::json;
use muster_fields::records::{Job, PackedJobs};
use muster_fields::text::{FieldPrinter, Listing, Sorted};

use super::query::ListQuery;
use crate::connect::{Reach, Refusal, pieces_to_stdout};
use crate::listing::{Notation, in_parts};

pub(super) struct Lines<'a> {
    pub(super) packed: PackedJobs,
    pub(super) query: &'a ListQuery,
    pub(super) listing: &'a Listing<Job>,
    pub(super) expands_patterns: bool,
}

/// The place of a job in the answer, and of one of its partitions.
type Place = [u32; 2];

impl Lines<'_> {
    pub(super) fn print(&self, printer: &FieldPrinter) -> Result<u8, Refusal> {
        let mut sorted = self.sorted(|job, _, kept| {
            let mut line = String::from_utf8(std::mem::take(kept)).unwrap_or_default();
            self.listing.add_line(&mut line, job, printer);
            *kept = line.into_bytes();
        })?;
        let top = self.listing.top(printer);
        Ok(u8::from(!pieces_to_stdout([top.as_bytes()].into_iter().chain(sorted.in_order()))))
    }

    /// The JSON of a job is long, so the job is decoded again when it is its turn.
    pub(super) fn print_data(&self, reach: &Reach, notation: Notation) -> Result<u8, Refusal> {
        let mut sorted = self.sorted(|_, place, kept| kept.extend(place.map(u32::to_ne_bytes).as_flattened()))?;
        let jobs = sorted.in_order().filter_map(|kept| {
            let [at, part] = [kept.first_chunk()?, kept.last_chunk()?].map(|it| u32::from_ne_bytes(*it) as usize);
            let job = self.job(at).ok()?;
            if self.query.by_partition { job.by_partition().into_iter().nth(part) } else { Some(job) }
        });
        Ok(match self.query.is_only_state {
            true => notation.print(reach, |out| json::job_states(out, jobs)),
            false => notation.print(reach, |out| json::jobs(out, jobs, self.packed.now_ms)),
        })
    }

    /// `keep` writes what is needed of a job to print it into an empty buffer.
    fn sorted(&self, keep: impl Fn(&Job, Place, &mut Vec<u8>) + Sync) -> Result<Sorted, Refusal> {
        let mut all = Sorted::default();
        let work = |part| self.part(part, &keep);
        in_parts(self.packed.len(), work, |mut parts| (&mut parts).try_for_each(|part| part.map(|it| all.append(it))))?;
        Ok(all)
    }

    fn part(&self, places: Range<usize>, keep: impl Fn(&Job, Place, &mut Vec<u8>)) -> Result<Sorted, Refusal> {
        let (mut sorted, mut kept) = (Sorted::default(), Vec::new());
        let mut add = |job: &Job, place: Place| {
            if self.query.filter.takes(job) {
                kept.clear();
                keep(job, place, &mut kept);
                sorted.push(|key| self.add_key(key, job), &kept);
            }
        };
        for at in places {
            let job = self.job(at)?;
            match self.query.by_partition {
                true => job.by_partition().iter().zip(0..).for_each(|(job, part)| add(job, [at as u32, part])),
                false => add(&job, [at as u32, 0]),
            }
        }
        Ok(sorted)
    }

    fn add_key(&self, key: &mut Vec<u8>, job: &Job) {
        self.listing.add_sort_key(key, job);
        key.extend_from_slice(&job.order().to_be_bytes());
    }

    fn job(&self, at: usize) -> Result<Job, Refusal> {
        let mut job = self.packed.get(at)?;
        job.expands_patterns = self.expands_patterns;
        Ok(job)
    }
}
