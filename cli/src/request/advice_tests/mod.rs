//! Follows the advice of `seff` for generated sites, requests and workloads. Options, submit and scheduler are the real
//! ones, and the workloads are computed. `scenarios/advice/followed.sh` has real workloads.

mod cases;
mod site;
mod workload;
