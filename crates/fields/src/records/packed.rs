//! The jobs of an answer, still encoded. Decoded, a job takes thirty times the memory, so long listings read one at a time.

use std::sync::Arc;

use bytes::Bytes;
use muster_proto::wire::{HistoryPageEnd, JobInfo, JobList, SimilarJob};
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost::{DecodeError, Message};

use super::job::Job;
use super::similar::OwnNumbers;

/// The numbers of `JobList.jobs`, `JobInfo.row` and `JobRow.spec`.
const JOBS_FIELD: u32 = 1;
const ROW_FIELD: u32 = 1;
const SPEC_FIELD: u32 = 3;

/// An encoded `JobList`, and where its jobs begin.
pub struct PackedJobs {
    list: Bytes,
    /// Where the length of each job begins.
    starts: Vec<u32>,
    /// The cluster's clock.
    pub now_ms: u64,
    /// `None`: it is no page of the history.
    pub(super) page_end: Option<HistoryPageEnd>,
    cluster: Arc<str>,
}

/// Decodes jobs into the same memory. A part that a job shares with the one before it is not decoded again.
pub struct JobReader<'a> {
    packed: &'a PackedJobs,
    job: Job,
    /// The rows from which `job` has its info and its spec.
    info_of: Option<usize>,
    spec_of: Option<usize>,
    /// The name in the spec is that of another row.
    is_renamed: bool,
    /// The row from which `job` has all but its own numbers, and the numbers of that row.
    record_of: Option<(usize, OwnNumbers)>,
    /// The name is that of a similar job, not that of `record_of`.
    has_similar_name: bool,
}

/// The fields of `JobInfo` and `SimilarRow` that refer to earlier rows.
#[derive(Clone, PartialEq, Message)]
struct References {
    #[prost(uint32, optional, tag = "700")]
    spec_of: Option<u32>,
    #[prost(uint32, optional, tag = "701")]
    info_of: Option<u32>,
    #[prost(string, optional, tag = "702")]
    name: Option<String>,
    #[prost(message, optional, tag = "703")]
    similar: Option<SimilarJob>,
}

impl PackedJobs {
    /// `list`: an encoded `JobList` of less than 4 GiB.
    pub fn read(list: Bytes, cluster: &str) -> Result<Self, DecodeError> {
        let (mut starts, mut others, mut rest) = (Vec::new(), JobList::default(), &list[..]);
        while !rest.is_empty() {
            let (number, wire_type) = decode_key(&mut rest)?;
            if number == JOBS_FIELD {
                starts.extend(u32::try_from(list.len() - rest.len()));
                skip_field(wire_type, number, &mut rest, DecodeContext::default())?;
            } else {
                others.merge_field(number, wire_type, &mut rest, DecodeContext::default())?;
            }
        }
        Ok(Self { starts, now_ms: others.now_ms, page_end: others.page_end, cluster: cluster.into(), list })
    }

    pub fn len(&self) -> usize {
        self.starts.len()
    }

    pub fn is_empty(&self) -> bool {
        self.starts.is_empty()
    }

    pub fn reader(&self, expands_patterns: bool) -> JobReader<'_> {
        let job = Job { now_ms: self.now_ms, cluster: self.cluster.clone(), expands_patterns, ..Job::default() };
        JobReader {
            packed: self,
            job,
            info_of: None,
            spec_of: None,
            is_renamed: false,
            record_of: None,
            has_similar_name: false,
        }
    }

    /// All jobs. One that cannot be decoded ends the list, and is put into `failure`.
    pub fn jobs<'a>(&'a self, failure: &'a mut Option<DecodeError>) -> impl Iterator<Item = Job> + 'a {
        let mut reader = self.reader(false);
        (0..self.len()).map_while(move |at| reader.get(at).cloned().map_err(|why| *failure = Some(why)).ok())
    }

    /// The job at this position and its encoded `JobInfo`, in a list whose jobs do not refer to each other.
    pub(super) fn whole_job(&self, at: usize) -> Result<(Job, Bytes), DecodeError> {
        let row = self.row(at)?;
        Ok((Job::new(JobInfo::decode(row)?, self.now_ms, &self.cluster), self.list.slice_ref(row)))
    }

    /// The encoded `JobInfo` at this position.
    fn row(&self, at: usize) -> Result<&[u8], DecodeError> {
        // A position that the list does not have reads as a message that is cut off.
        delimited(&mut self.starts.get(at).map_or(&[][..], |start| &self.list[*start as usize..]))
    }
}

impl JobReader<'_> {
    /// The job at this position of the answer.
    pub fn get(&mut self, at: usize) -> Result<&Job, DecodeError> {
        let mut references = References::default();
        let row = merge_beside(&mut references, self.packed.row(at)?, ROW_FIELD)?;
        match references.similar.take() {
            Some(similar) => self.read_similar(similar)?,
            None => _ = self.read_info(at, row, references)?,
        }
        Ok(&self.job)
    }

    fn read_similar(&mut self, similar: SimilarJob) -> Result<(), DecodeError> {
        let (at, needs_name) = (similar.row as usize, self.has_similar_name && similar.name.is_none());
        let numbers = match self.record_of {
            Some((known, numbers)) if known == at && !needs_name => numbers,
            _ => {
                let mut references = References::default();
                let row = merge_beside(&mut references, self.packed.row(at)?, ROW_FIELD)?;
                self.read_info(at, row, references)?
            }
        };
        numbers.plus(&similar).store(&mut self.job.row);
        if let Some(name) = similar.name {
            (self.job.spec.name, self.is_renamed, self.has_similar_name) = (name, true, true);
        }
        Ok(())
    }

    /// `row`: the encoded `JobRow` of the `JobInfo` at this position.
    fn read_info(&mut self, at: usize, row: &[u8], references: References) -> Result<OwnNumbers, DecodeError> {
        let packed = self.packed;
        (self.record_of, self.has_similar_name) = (None, false);
        self.job.row.clear();
        let own_spec = merge_beside(&mut self.job.row, row, SPEC_FIELD)?;
        let info_of = references.info_of.map_or(at, |earlier| earlier as usize);
        if self.info_of.take() != Some(info_of) {
            self.job.info.clear();
            merge_beside(&mut self.job.info, packed.row(info_of)?, ROW_FIELD)?;
        }
        self.info_of = Some(info_of);
        let spec_of = references.spec_of.map_or(at, |earlier| earlier as usize);
        if self.spec_of.take() != Some(spec_of) || (self.is_renamed && references.name.is_none()) {
            let spec = if spec_of == at { own_spec } else { spec_in(packed.row(spec_of)?)? };
            self.job.spec.clear();
            self.job.spec.merge(spec)?;
        }
        (self.spec_of, self.is_renamed) = (Some(spec_of), references.name.is_some());
        if let Some(name) = references.name {
            self.job.spec.name = name;
        }
        Ok(self.record_of.insert((at, OwnNumbers::of(&self.job.row))).1)
    }
}

/// The encoded spec in an encoded `JobInfo`.
fn spec_in(info: &[u8]) -> Result<&[u8], DecodeError> {
    merge_beside(&mut (), merge_beside(&mut (), info, ROW_FIELD)?, SPEC_FIELD)
}

/// Merges all fields of `bytes` into `message`, except the message in the field `kept`, which is returned encoded.
fn merge_beside<'a>(message: &mut impl Message, mut bytes: &'a [u8], kept: u32) -> Result<&'a [u8], DecodeError> {
    let mut found = &[][..];
    while !bytes.is_empty() {
        match decode_key(&mut bytes)? {
            (number, WireType::LengthDelimited) if number == kept => found = delimited(&mut bytes)?,
            (number, wire_type) => message.merge_field(number, wire_type, &mut bytes, DecodeContext::default())?,
        }
    }
    Ok(found)
}

/// Takes a length, and so many bytes.
fn delimited<'a>(bytes: &mut &'a [u8]) -> Result<&'a [u8], DecodeError> {
    let mut rest = *bytes;
    skip_field(WireType::LengthDelimited, JOBS_FIELD, bytes, DecodeContext::default())?;
    let length = decode_varint(&mut rest)?;
    Ok(&rest[..length as usize])
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{JobRow, JobSpec};

    use super::*;

    fn job(job_id: u32, name: Option<&str>, nodes: &str) -> JobInfo {
        let spec = name.map(|name| Box::new(JobSpec { name: name.to_owned(), ..JobSpec::default() }));
        JobInfo {
            row: Some(JobRow { job_id, spec, ..JobRow::default() }),
            nodes: nodes.to_owned(),
            ..JobInfo::default()
        }
    }

    fn packed(jobs: Vec<JobInfo>) -> Bytes {
        JobList { jobs, index: 7, now_ms: 9, page_end: None }.encode_to_vec().into()
    }

    #[test]
    fn a_job_has_its_own_parts_or_those_it_refers_to_in_any_order_of_reading() {
        let long = "n".repeat(300);
        let list = packed(vec![
            job(1, Some("a"), &long),
            JobInfo { spec_of: Some(0), info_of: Some(0), name: Some("b".into()), ..job(2, None, "") },
            JobInfo { spec_of: Some(0), info_of: Some(0), ..job(3, None, "") },
            JobInfo { info_of: Some(0), ..job(4, Some("c"), "") },
            job(5, Some(""), ""),
        ]);
        let expected = [(1, "a", &*long), (2, "b", &long), (3, "a", &long), (4, "c", &long), (5, "", "")];
        let packed = PackedJobs::read(list, "c").unwrap();
        let mut reader = packed.reader(false);
        for at in (0..5).flat_map(|first| (0..5).flat_map(move |second| [first, second])) {
            let job = reader.get(at).unwrap();
            assert_eq!((job.row.job_id, &*job.spec.name, &*job.info.nodes), expected[at]);
            assert_eq!((job.now_ms, &*job.cluster), (9, "c"));
        }
    }

    #[test]
    fn a_similar_job_has_the_name_of_its_earlier_row_or_its_own_in_any_order_of_reading() {
        let renamed = JobInfo { spec_of: Some(0), info_of: Some(0), name: Some("b".into()), ..job(20, None, "") };
        let mut list = packed(vec![job(10, Some("a"), "n1"), renamed]).to_vec();
        for (row, job_id, name) in [(0, 1, None), (0, -2, Some("c")), (1, 3, None), (1, 4, Some("d"))] {
            let job = Some(SimilarJob { row, job_id, name: name.map(str::to_owned), ..SimilarJob::default() });
            prost::encoding::message::encode(JOBS_FIELD, &muster_proto::wire::SimilarRow { job }, &mut list);
        }
        let expected = [(10, "a"), (20, "b"), (11, "a"), (8, "c"), (23, "b"), (24, "d")];
        let packed = PackedJobs::read(list.into(), "c").unwrap();
        let mut reader = packed.reader(false);
        for at in (0..6).flat_map(|first| (0..6).flat_map(move |second| [first, second])) {
            let job = reader.get(at).unwrap();
            assert_eq!(((job.row.job_id, &*job.spec.name), &*job.info.nodes), (expected[at], "n1"));
        }
    }

    #[test]
    fn a_list_that_is_cut_or_refers_to_no_row_is_an_error() {
        let list = packed(vec![JobInfo { spec_of: Some(1), ..job(1, None, &"n".repeat(30)) }]);
        assert!(PackedJobs::read(list.slice(..20), "c").is_err());
        assert!(PackedJobs::read(list, "c").unwrap().reader(false).get(0).is_err());
    }
}
