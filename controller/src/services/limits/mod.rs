//! How much of this controller one client may use at once. Every limit on requests is named here.
//!
//! ```text
//! connection ─► unauthenticated ─► request ─► complete? ─► who? ─► the user's budget ─► work ─► answer ─► read in time?
//! ```
//!
//! One rule divides every limited resource ([`muster_channel::Shares`]): a holder may have no more than is left for the others. A
//! single one can have half, and the heaviest user reaches a limit first. The holder is the client's address until the request is
//! authenticated, then the user. Administrators, nodes and controllers have a reserve. A client that exceeds a limit is told to retry
//! later. Every wait is bounded.
//!
//! | what | how much | for one holder | where |
//! |---|---|---|---|
//! | connections | 3/4 of the open files, 100,000 at most; 1/4 of them reserved | a share | `crates/channel/src/connections/connection.rs` |
//! | unauthenticated connections | all that are free, 16,384 at most | the address with the most loses its oldest | `crates/channel/src/connections/unproven.rs` |
//! | time until a request is complete, and authenticated | 10 s, 45 s | | `crates/channel/src/connections/connection.rs` |
//! | time without a request, for users' connections | 10 min | | `crates/channel/src/connections/connection.rs` |
//! | TLS handshakes | 1,024, of 3 s for each half | a share of the address | `crates/channel/src/tls/listen.rs` |
//! | requests in progress, from first header to last byte | 65,536; 1/4 reserved | a share; 4 on an unauthenticated connection | `crates/channel/src/connections/connection.rs` |
//! | requests on one connection; headers of one | 1,024; 8 KiB | | `crates/channel/src/server/serve.rs` |
//! | partly received messages | 256 MiB; 1/4 reserved | a share | `crates/channel/src/server/partial_message_limit.rs` |
//! | one message to a controller | 4 MiB | | `crates/channel/src/lib.rs` |
//! | requests being carried out: changes; reads | 2,048 places each, of 16 KiB; 1/8 reserved | a share | `requests.rs` |
//! | long polls (`sbatch --wait`, `srun`) | 16,384; 1/8 reserved | a share | `requests.rs` |
//! | watches | 4,096; 1/8 reserved | a share | `requests.rs` |
//! | jobs that are being measured | 16; 1/8 reserved | a share | `requests.rs` |
//! | pages for monitoring | one build of each page at a time, shared by all readers; a tenth of the time | | `http/coalescing.rs` |
//! | requests and rows per second | `rl_*` in `SlurmctldParameters` | a bucket | `rate_limits.rs` |
//! | memory of answers | 1 GiB; 1/4 reserved | a share | `answers.rs` |
//! | time to read an answer | 60 s | | `answers.rs` |
//! | listings and `--test-only` at once; waiting | 4; 1,024, 1/8 reserved | 2 at once; a share | `places.rs` |
//! | listings of the history at once, on a thread of their own; waiting | the same again | the same | `places.rs` |
//! | one page of the history | 2 MiB, 200 ms | | `views/history/` |
//! | keys of REST's lists of past jobs | 512 MiB; 1/8 reserved | a share | `requests.rs` |
//! | jobs, users and names in one query | 10,000; 1,000 ranges of tasks | | `request/bounds.rs` |
//! | changes in one message of a watch | 64 | one message waits | `api/watch.rs` |
//! | commands that wait for the log | 4,096, 48 MiB; 1/4 reserved | a share | `propose/room.rs` |
//! | commands in one log entry | 128, fewer while applying is slow | 16 while others wait | `propose/queue.rs` |

mod answers;
mod budget;
mod places;
mod rate_limits;
mod requests;

pub(crate) use answers::{ANSWER_BYTES_MAX, AnswerMemory, ReservedMemory, SMALL_BYTES, UnreadAnswer};
pub(crate) use budget::BudgetCheck;
pub(crate) use places::{Place, Places};
pub(crate) use requests::Limits;
