//! A request as plain data: who sends it, of which kind it is, how much it may ask for, what its sender may see, and why it is
//! refused.
//!
//! Nothing here does I/O or knows the rest of this crate.

mod bounds;
mod caller;
mod kind;
mod read_only;
mod refusal;
mod stored_row;
mod visibility;

pub(crate) use bounds::{
    ENVIRONMENT_BYTES_MAX, MULTI_PROG_BYTES_MAX, PROGRAM_BYTES_MAX, is_continuation, normalize, normalize_targets,
};
pub(crate) use caller::{Caller, peer_of};
pub(crate) use kind::Kind;
pub(crate) use read_only::only_reads;
pub(crate) use refusal::{EAGAIN, Refusal};
pub(crate) use stored_row::{damage_text, damaged_row, decode_row};
pub(crate) use visibility::{Viewer, Visibility};
