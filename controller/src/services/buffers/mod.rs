//! Calls `burst_buffer.lua` (docs/internals/extensions.md#burst-buffers). The state of the buffers is in `model`.

mod job_files;
mod pools;
mod script;

pub(crate) use job_files::JobFiles;
pub(crate) use pools::{KnownPools, Pool};
pub(crate) use script::{BufferScript, result_of};
