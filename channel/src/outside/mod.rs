//! The one place for calls that can wait for something outside the process: a file system, a pipe, the start of a program,
//! a library or a name service.
//!
//! A hung file server blocks the calling thread for as long as it is away, and no time-out can interrupt that. So such a
//! call runs on a thread of its own, in a [`Lane`]. The caller waits until a deadline and then goes on, and the lane limits
//! how many threads can hang. [`hangs`] lists the calls that have not returned, so that a daemon can say what hangs.
//! A [`Resident`] is a lane with one lasting thread, for work that must keep its order.
//!
//! A call that has passed its deadline is not undone. It may still take effect when the outside answers again.
//!
//! May wait: only on the threads of the lanes, never on that of a caller.

mod hangs;
mod lane;
mod program;
mod resident;

pub(crate) use hangs::RunningCall;
pub use hangs::{Hang, hangs};
pub use lane::{Lane, Unanswered};
pub use resident::Resident;
