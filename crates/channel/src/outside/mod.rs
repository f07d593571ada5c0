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
//! [`Trials`] finds a fault before a job does. A daemon gives it a [`Thing`] for each path of its configuration, and reports the
//! [`Finding`]s.
//!
//! May wait: only on the threads of the lanes, never on that of a caller.

mod finding;
mod folders;
mod hangs;
mod lane;
mod patterns;
mod private_files;
mod program;
mod resident;
mod slurm_calls;
mod slurm_steps;
mod startable;
mod thing;
mod trials;

pub use finding::{Fault, Finding, FindingsLog};
pub use folders::{check_by_writing, check_writable, nearest_folder};
pub(crate) use folders::{check_folder, check_room};
pub use hangs::{Hang, RunningCall, hangs};
pub use lane::{HANGS_AFTER, Lane, Unanswered};
pub use patterns::{is_pattern, matching, programs};
pub use private_files::private_paths;
pub use resident::Resident;
pub use slurm_calls::Script;
pub use slurm_steps::steps_of_slurm;
pub use startable::{PATH, check_library};
pub use thing::{TRIAL_PAUSE, Thing};
pub use trials::{SLOW_CALLS_MIN, SLOW_FROM, Trials};
