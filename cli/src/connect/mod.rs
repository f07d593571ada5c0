//! The way to the cluster and back to the user: the site's configuration, the client that finds the leader, and what a
//! command prints when something fails.

mod blob;
mod client;
mod clock;
mod cluster_list;
mod clusters;
pub(crate) mod conf_server;
mod history;
mod host_functions;
mod moves;
mod ping;
mod process;
mod reach;
mod records;
pub(crate) mod refusal;
mod site;
mod stale;
mod stdio;
mod tls;
mod typed_line;

pub(crate) use blob::{is_large, send_ahead};
pub(crate) use client::{Client, block_on};
pub(crate) use clock::{local, now_ms, repeat, time_format, zone};
pub(crate) use cluster_list::{list_in, list_path};
pub(crate) use clusters::{
    BlockTitles, Clusters, WORKING_CLUSTER, named_or_inherited, try_cluster, wanted_clusters, working_cluster,
};
pub(crate) use ping::ping_controllers;
pub(crate) use process::{
    ENVIRONMENT_BYTES_MAX, Export, ExportError, Here, Propagate, Variables, captured, group_id, own_group_name,
    own_name, proper_name, user_id, user_ids, user_name,
};
pub(crate) use reach::{Reach, host_name, open};
pub(crate) use refusal::{ONE_TRY, Refusal, failed, submission_failed, unexpected};
pub(crate) use site::{Disk, Site, SiteError};
pub(crate) use stdio::{
    Reporter, file_to_stdout, listing_to_stdout, os_error, ring_bell, show_progress, to_stderr, to_stdout,
};
pub(crate) use tls::wants_own_authority;
pub(crate) use typed_line::{LINE_BYTES_MAX, LineTooLong, typed_line};
