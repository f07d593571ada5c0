//! Encodes a row of a page. prost measures a nested message again for each message around it, which took a fifth of a listing's
//! time. So the outer messages are written here, and get their lengths afterwards.

use muster_proto::wire::JobInfo;
use prost::Message;
use prost::encoding::{WireType, encode_key};

/// The numbers of `JobList.jobs`, `JobInfo.row`, `JobInfo.steps`, `JobRow.spec` and `StepInfo.step`.
const JOBS: u32 = 1;
const ROW: u32 = 1;
const STEPS: u32 = 18;
const SPEC: u32 = 3;
const STEP: u32 = 1;
/// A varint may have more bytes than it needs. These hold any length of an answer.
const LENGTH_BYTES: usize = 5;

/// Appends it as a row of a `JobList`.
pub(super) fn add_job(mut info: JobInfo, out: &mut Vec<u8>) {
    nested(JOBS, out, |out| {
        if let Some(row) = &mut info.row {
            nested(ROW, out, |out| {
                if let Some(spec) = row.spec.take() {
                    nested(SPEC, out, |out| spec.encode_raw(out));
                }
                row.encode_raw(out);
            });
        }
        for step in &mut info.steps {
            nested(STEPS, out, |out| {
                if let Some(record) = &step.step {
                    nested(STEP, out, |out| record.encode_raw(out));
                }
                step.step = None;
                step.encode_raw(out);
            });
        }
        info.row = None;
        info.steps.clear();
        info.encode_raw(out);
    });
}

fn nested(field: u32, out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    encode_key(field, WireType::LengthDelimited, out);
    let length_at = out.len();
    out.extend([0; LENGTH_BYTES]);
    write(out);
    let length = out.len() - length_at - LENGTH_BYTES;
    for (at, byte) in out[length_at..][..LENGTH_BYTES].iter_mut().enumerate() {
        let continues = if at + 1 < LENGTH_BYTES { 0x80 } else { 0 };
        *byte = (length >> (7 * at)) as u8 & 0x7f | continues;
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{JobRow, JobSpec, StepRecord};
    use muster_proto::wire::{JobList, StepInfo};

    use super::*;

    #[test]
    fn rows_decode_as_if_prost_had_encoded_them() {
        let job = |length: usize| {
            let spec = Some(Box::new(JobSpec { name: "n".repeat(length), ..JobSpec::default() }));
            let step = StepInfo {
                step: Some(StepRecord { user: 7, ..StepRecord::default() }),
                cpus: 2,
                ..StepInfo::default()
            };
            let row = Some(JobRow { job_id: 1, spec, ..JobRow::default() });
            JobInfo { row, steps: vec![step, StepInfo::default()], nodes: "n1".into(), ..JobInfo::default() }
        };
        let jobs = vec![job(0), job(200), job(3_000_000), JobInfo::default()];
        let mut encoded = Vec::new();
        jobs.iter().for_each(|job| add_job(job.clone(), &mut encoded));
        assert_eq!(JobList::decode(&encoded[..]).unwrap().jobs, jobs);
    }
}
