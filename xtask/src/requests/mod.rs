//! `cargo xtask requests`: submits the `#SBATCH` options of real batch scripts, and compares what `sbatch` and
//! `scontrol show job` say with the recorded answers of Slurm. docs/internals/requests.md describes the corpus.

mod compare;
mod corpus;
mod report;
mod site;

pub(crate) use report::run;
