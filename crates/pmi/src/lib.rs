//! `libpmi.so` and `libpmi2.so`: the two process management interfaces of MPICH, for MPI libraries that load one.
//!
//! One library has both. It speaks the wire protocol of PMI-2 with the server of `srun --mpi=pmi2`, over the socket in
//! `PMI_FD`. It uses no other crate, because it is loaded into the programs of users.
//!
//! Safety, for all exported functions: each pointer is null or what MPICH's manual of the function says.

mod client;
mod pmi1;
mod pmi2;
mod texts;
mod wire;
