//! The jobs of an answer, still encoded. Decoded, a job takes ten times the memory, so long listings take one at a time.

use std::sync::Arc;

use bytes::{Buf, Bytes};
use muster_proto::wire::{JobInfo, JobList};
use prost::encoding::{DecodeContext, decode_key, decode_varint, skip_field};
use prost::{DecodeError, Message};

use super::job::Job;

/// The number of `JobList.jobs`.
const JOBS_FIELD: u32 = 1;

/// See the module.
pub struct PackedJobs {
    list: Bytes,
    /// Where the length of each job begins.
    starts: Vec<u32>,
    /// The cluster's clock.
    pub now_ms: u64,
    cluster: Arc<str>,
}

impl PackedJobs {
    /// `list`: an encoded `JobList` of less than 4 GiB.
    pub fn read(list: Bytes, cluster: &str) -> Result<Self, DecodeError> {
        let (mut starts, mut others, mut rest) = (Vec::new(), JobList::default(), &list[..]);
        while rest.has_remaining() {
            let (number, wire_type) = decode_key(&mut rest)?;
            if number == JOBS_FIELD {
                starts.extend(u32::try_from(list.len() - rest.len()));
                skip_field(wire_type, number, &mut rest, DecodeContext::default())?;
            } else {
                others.merge_field(number, wire_type, &mut rest, DecodeContext::default())?;
            }
        }
        Ok(Self { starts, now_ms: others.now_ms, cluster: cluster.into(), list })
    }

    pub fn len(&self) -> usize {
        self.starts.len()
    }

    pub fn is_empty(&self) -> bool {
        self.starts.is_empty()
    }

    /// The job at this place of the answer.
    pub fn get(&self, at: usize) -> Result<Job, DecodeError> {
        let mut rest = &self.list[self.starts[at] as usize..];
        let length = decode_varint(&mut rest)? as usize;
        Ok(Job::new(JobInfo::decode(rest.get(..length).unwrap_or(rest))?, self.now_ms, &self.cluster))
    }

    /// The jobs at these places. One that cannot be decoded ends the list, and is put into `failure`.
    pub fn jobs<'a>(
        &'a self,
        places: impl IntoIterator<Item = usize> + 'a,
        failure: &'a mut Option<DecodeError>,
    ) -> impl Iterator<Item = Job> + 'a {
        places.into_iter().map_while(|at| self.get(at).map_err(|why| *failure = Some(why)).ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_are_those_of_the_whole_message_and_a_cut_one_is_an_error() {
        let jobs = ["n1", "", &"n".repeat(300)].map(|nodes| JobInfo { nodes: nodes.to_owned(), ..JobInfo::default() });
        let list = Bytes::from(JobList { jobs: jobs.to_vec(), index: 7, now_ms: 9 }.encode_to_vec());
        let packed = PackedJobs::read(list.clone(), "c").unwrap();
        let decoded: Vec<JobInfo> = packed.jobs(0..packed.len(), &mut None).map(|job| job.info).collect();
        assert_eq!((decoded, packed.now_ms), (jobs.to_vec(), 9));
        assert!(PackedJobs::read(list.slice(..20), "c").is_err());
    }
}
