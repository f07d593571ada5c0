//! The node's journal: records that are written before their effects.

mod file;
mod memory;

use std::io;

pub use file::FileJournal;
pub use memory::MemoryJournal;

/// Where records are kept.
pub trait JournalStore: Send + Sync + 'static {
    /// All records in the order in which they were appended, up to the first that is torn or damaged.
    ///
    /// # Errors
    /// The store cannot be read.
    fn load(&self) -> io::Result<Loaded>;
    /// Appends records. They survive the death of the daemon, but a power cut only after `sync`.
    ///
    /// # Errors
    /// It is unknown whether the records were written, so the daemon must stop.
    fn append(&self, records: &[Vec<u8>]) -> io::Result<()>;
    /// Makes everything that was appended survive a power cut.
    ///
    /// # Errors
    /// As for `append`.
    fn sync(&self) -> io::Result<()>;
    /// Replaces all records by `records`, atomically and synced.
    ///
    /// # Errors
    /// `StorageFull` or `QuotaExceeded`: nothing was replaced, and the old records are still there. Otherwise as for
    /// `append`.
    fn replace(&self, records: &[Vec<u8>]) -> io::Result<()>;
}

/// The content of a journal.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Loaded {
    /// Oldest first.
    pub records: Vec<Vec<u8>>,
    /// A record in the middle is unreadable, and everything after it is lost. A torn last record is not damage.
    pub damaged: bool,
}
