//! `libnss_slurm.so.2`: a source for glibc's name service that knows the user of the calling step, and that user's groups.
//!
//! Any program of the host may load it, so it uses no other crate, takes no lock that it would wait for, and reads only `/proc`
//! and `/run`. Whatever goes wrong, its answer is "not found", and glibc asks the next source.
//!
//! Safety, for all exported functions: the arguments are those that glibc passes, as its manual says under "NSS Module Function
//! Internals".

mod answer;
mod group;
mod passwd;
mod step;
