//! The X11 display of a job on this node. The supervisor of the extern step has it (docs/internals/steps.md#x11).
//!
//! ```text
//! X client ─► listener (checks the job's cookie) ─► queue ─► forward ◄─ node daemon ◄─ srun, salloc ─► X server
//! ```
//!
//! It never connects to another host, and never sees the cookie of the user's X server.

mod as_user;
mod authority;
mod display;
mod forward;
mod listener;

pub(super) use display::Display;
pub(super) use forward::serve;
