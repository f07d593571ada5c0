//! Requests of users and operators: one request message, authenticated in one place, then one file for each family of requests.
//!
//! ```text
//! Signed ─► server ─► serve (limits) ─► route ─┬─► change ─► leader completes ─► proposer ─► outcome ─┐
//!                                              ├─► read ─► ReadIndex ─► views, on any replica ────────┼─► Reply
//!                                              └─► the cluster itself: ping, init, join, transfer ────┘
//! ```

mod admission;
mod audit;
mod authority;
mod blobs;
mod buffers;
mod call;
mod cancel;
mod change;
mod controller_lines;
mod correct_time;
mod crontab;
mod discovery;
mod disk_space;
mod each_job;
mod empty_conditions;
mod enroll;
mod extensions;
mod fence;
mod filter;
mod filter_test;
mod host_configs;
mod host_functions;
mod import;
mod init;
mod job_file;
mod job_lists;
mod join;
mod join_tokens;
mod measure;
mod new_devices;
mod purge;
mod read;
mod reconfigure;
mod repair;
mod replicas;
mod reservation;
mod revoke_host;
mod route;
mod serve;
mod server;
mod shutdown;
mod site_limits;
mod site_names;
mod snapshot;
mod start_trial;
mod state_check;
mod step;
mod submit;
mod transfer;
mod trigger;
mod upgrade;
mod user;
mod wait;
mod watch;
mod web_token;

pub(crate) use discovery::DiscoveryService;
pub(crate) use server::ApiServer;
pub(crate) use watch::Messages;
