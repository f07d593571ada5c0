//! Logs with the checksums that a release has given. The merge check replays them, and needs no build of the release.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use flate2::Compression;
use flate2::write::GzEncoder;
use muster_proto::durable::Batch;
use prost::Message;

#[derive(Message)]
pub(crate) struct Sample {
    #[prost(message, repeated, tag = "1")]
    pub(crate) logs: Vec<RecordedLog>,
}

#[derive(Message)]
pub(crate) struct RecordedLog {
    #[prost(uint64, tag = "1")]
    pub(crate) seed: u64,
    #[prost(message, repeated, tag = "2")]
    pub(crate) entries: Vec<Batch>,
    /// `Effect::checksum` of each entry, in the release.
    #[prost(fixed32, repeated, tag = "3")]
    pub(crate) checksums: Vec<u32>,
}

impl Sample {
    pub(crate) fn write(&self, path: &Path) -> Result<()> {
        let mut file = GzEncoder::new(std::fs::File::create(path)?, Compression::best());
        file.write_all(&self.encode_to_vec())?;
        file.finish()?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use flate2::read::GzDecoder;

    use super::*;
    use crate::replica::Replica;
    use crate::schema;
    use crate::tally::Tally;

    #[test]
    fn random_logs_give_the_rows_of_release_0_6_0() {
        replay(14);
    }

    fn replay(level: u32) {
        let file = std::fs::File::open(format!("{}/samples/level-{level}.gz", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let mut bytes = Vec::new();
        GzDecoder::new(file).read_to_end(&mut bytes).unwrap();
        let mut tally = Tally::default();
        for log in Sample::decode(bytes.as_slice()).unwrap().logs {
            let mut replica = Replica::default();
            assert_eq!(log.entries.len(), log.checksums.len());
            for (entry, checksum) in log.entries.iter().zip(log.checksums) {
                let (outcome, effect) = replica.apply(entry);
                assert!(
                    effect.checksum() == checksum,
                    "entry {} of seed {} gives other rows than in the release, so a change lacks its row of Feature. \
                     chaos-tests/fuzz/logs/run shows the rows.\n{}\n{outcome:?}",
                    replica.applied_index,
                    log.seed,
                    schema::text("Batch", entry),
                );
                tally.add(entry, &outcome);
            }
        }
        assert_eq!(tally.never_accepted(level), [""; 0]);
    }
}
