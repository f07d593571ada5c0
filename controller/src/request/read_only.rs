//! Whether an encoded request only reads. Known before the sender is authenticated, so it decides only in which queue the request
//! waits.

use prost::encoding::{DecodeContext, decode_key, skip_field};

/// Fields of `Request.body` that only read, by their numbers in `client.proto`: listings and the like, but not fences.
const READS: [std::ops::RangeInclusive<u32>; 5] = [40..=48, 92..=93, 101..=109, 290..=291, 441..=441];
/// All fields of the body. If there are several, the last one counts.
const BODY: std::ops::RangeInclusive<u32> = 10..=999;

/// Whether the encoded request only reads. Bytes that are no request count as a change; they are refused soon.
pub(crate) fn only_reads(mut request: &[u8]) -> bool {
    let mut body = 0;
    while !request.is_empty() {
        let Ok((tag, wire)) = decode_key(&mut request) else { return false };
        if BODY.contains(&tag) {
            body = tag;
        }
        if skip_field(wire, tag, &mut request, DecodeContext::default()).is_err() {
            return false;
        }
    }
    READS.iter().any(|reads| reads.contains(&body))
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::ChangeAccounting;
    use muster_proto::wire::{ListJobs, Ping, Request, Stats, Submit, WhyJob, request::Body};
    use prost::Message;

    use super::*;

    #[test]
    fn reads_are_told_from_changes() {
        let reads = |body| {
            let request =
                Request { request_id: vec![7; 16].into(), host: "h".into(), body: Some(body), ..Request::default() };
            only_reads(&request.encode_to_vec())
        };
        assert!(reads(Body::ListJobs(ListJobs::default())) && reads(Body::Stats(Stats::default())));
        assert!(reads(Body::WhyJob(WhyJob::default())));
        assert!(!reads(Body::ChangeAccounting(ChangeAccounting::default())));
        assert!(!reads(Body::Submit(Submit::default())) && !reads(Body::Ping(Ping {})));
        assert!(!only_reads(b"") && !only_reads(b"\xff\xff\xff") && !only_reads(&[0xc2, 0x02, 0x7f]));
    }
}
