//! Reads the ends of a log that is not in use yet, and checks them against its watermark.

use std::io;

use prost::Message;

use super::convert::{decode_entry, position};
use crate::encoding::{Position, VoteRecord};
use crate::store::{Fact, LogFiles, Watermark, failure};

/// The contents of the files at the start.
pub(crate) struct StoredLog {
    last: Option<Position>,
    pub(super) purged: Option<Position>,
    pub(super) vote: Option<VoteRecord>,
    pub(super) committed: Option<Position>,
    mark: Option<Watermark>,
}

impl StoredLog {
    pub(crate) fn read(files: &dyn LogFiles) -> io::Result<StoredLog> {
        let last = files.last()?.map(decode_entry).transpose().map_err(failure)?;
        Ok(StoredLog {
            last: last.map(|entry| position(&entry.log_id)),
            purged: fact(files, Fact::Purged)?,
            vote: fact(files, Fact::Vote)?,
            committed: fact(files, Fact::Committed)?,
            mark: files.watermark()?,
        })
    }

    pub(crate) fn has_watermark(&self) -> bool {
        self.mark.is_some()
    }

    pub(crate) fn end(&self) -> Option<Position> {
        self.last.max(self.purged)
    }

    /// Fails if entries or votes are missing that the watermark includes. Entries after the watermark were never
    /// acknowledged.
    pub(crate) fn check(&self) -> Result<(), String> {
        let Some(mark) = self.mark else {
            return if self.is_empty() { Ok(()) } else { Err("the watermark is missing beside a log".into()) };
        };
        if let Some(acknowledged) = mark.last {
            let end = self.end().map_or(0, |end| end.index);
            if self.end().is_none() || end < acknowledged.index {
                return Err(format!(
                    "the log ends at entry {end}, although entry {} was acknowledged",
                    acknowledged.index
                ));
            }
        }
        match (mark.vote, self.vote) {
            (Some(given), None) => Err(format!("the vote of term {} is missing", given.term)),
            (Some(given), Some(vote)) if vote.is_behind(&given) => {
                Err(format!("the vote is of term {}, although one of term {} was given", vote.term, given.term))
            }
            _ => Ok(()),
        }
    }

    /// A log that is not mounted looks like this.
    pub(crate) fn is_empty(&self) -> bool {
        self.end().is_none() && self.vote.is_none()
    }

    pub(crate) fn new_mark(&self) -> Watermark {
        Watermark { sequence: self.mark.map_or(1, |mark| mark.sequence + 1), last: self.end(), vote: self.vote }
    }
}

fn fact<T: Message + Default>(files: &dyn LogFiles, fact: Fact) -> io::Result<Option<T>> {
    files.fact(fact)?.map(|bytes| T::decode(&bytes[..])).transpose().map_err(failure)
}
