//! The supervisor of one step on one node: a process of its own that outlives the node daemon and every controller.
//!
//! ```text
//! launch file ─► supervisor ─► tasks (as the user) ──┐ exits, output
//!                   │  ▲                             │
//!     exit file ◄───┘  └── socket: the node daemon watches, signals and ends; srun attaches through it
//! ```
//!
//! It has one thread, so that forking is safe. It is a subreaper, reaps everything that its tasks leave behind, and exits only when
//! nothing of the step lives. It holds a lock on its directory for as long: a free lock without an exit file means that it was killed.
//!
//! Anything that a user could block forever happens in children with the user's rights: they open the user's files,
//! enter the user's directory, write notices into the error file and run the user's programs. The supervisor never
//! waits for them without a limit or a way to end them.
//!
//! The supervisor never decides whether to run a step. Its own process never uses a file or
//! directory that the user named. Only SPANK plug-ins and modules of PAM may break these rules: see `task/plugins` and
//! `pam`.
//!
//! May wait: it runs in the supervisor and the guard of a step, which are processes of their own.

mod connection;
mod cpu_frequency;
mod debugger;
mod descriptors;
mod ending;
mod epilog;
mod freeze;
mod guard;
mod idle;
mod job_nodes;
mod launch;
mod lease;
mod memory;
mod messages;
mod mpi;
mod narration;
mod notices;
mod observer;
mod pam;
mod plan;
mod pmix_directory;
mod progress;
mod shutdown;
mod start;
mod state;
mod stdio;
mod supervise;
mod task;
mod tasks;
mod usage;
mod writers;
mod x11;

pub use start::main;
