//! The node's spool directory: where each file is, who may read it, and how it is written.
//!
//! ```text
//! SPOOL/format                                        the version of all this
//! SPOOL/journal  node_key  spool_id  config  lock     private to the daemon
//! SPOOL/journal.new  config.new                       the next version of these files
//! SPOOL/protection                                    the authentication and TLS of the last start
//! SPOOL/lease                                         the end of the node's lease, for supervisors
//! SPOOL/steps/UID.ATTEMPT.STEP/{launch,lock,socket,exit,log}
//! SPOOL/job00012/slurm_script                         readable for the job's user, in a directory of root
//! SPOOL/job00012.2/slurm_script                       of the second attempt
//! SPOOL/pmix.12.0                                     a link to the files of the step's PMIx server
//! ```
//!
//! May wait: the daemon uses it before its session begins, and then only on the spool's thread.

mod directory;
mod format;
mod in_place;
mod lock;
mod login;
mod remains;

pub(crate) mod exit_record;
pub(crate) mod lease_file;
pub(crate) mod nss;
pub(crate) mod paths;
pub(crate) mod pmix_link;
pub(crate) mod room;
pub(crate) mod script;
pub(crate) mod step_directory;
pub(crate) mod step_socket;

pub use directory::{Spool, SpoolError};
pub use login::{LoginJob, LoginRefused, admit_login};
pub use remains::Remains;
