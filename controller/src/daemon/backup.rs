//! `--inspect` and `--restore`: snapshots of `muster snapshot save`.
//!
//! May wait: it runs in place of the daemon.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

use anyhow::{Context, Result};
use muster_controller::{parse_config, with_sisters};
use muster_dialect::conf::{Config, SISTERS, extensions, file_name};
use muster_dialect::{date, hostlist};
use muster_model::cluster::Cluster;
use muster_proto::durable::ConfigFiles;
use muster_raft_store::{ENTRY_BYTES_MAX, OlderJobs, StoreKind};
use prost::Message;

use super::flags::RestoredConfig;
use super::output::print_line;
use super::plan::Plan;
use super::store::{accepts_connections, give_to_slurm_user, sole_voter};
use super::{address, tls};

pub(super) fn open(file: &Path) -> Result<BufReader<File>> {
    let opened = File::open(file).with_context(|| file.display().to_string())?;
    Ok(BufReader::with_capacity(1 << 20, opened))
}

/// Prints what the snapshot contains.
pub(super) fn inspect(file: &Path) -> Result<()> {
    let info = muster_raft_store::inspect(open(file)?).with_context(|| file.display().to_string())?;
    print_line(&format!("cluster     {} ({})", info.cluster_name, hex::encode(&info.cluster_id)))?;
    print_line(&format!("generation  {}", info.generation))?;
    print_line(&format!("entry       {} of term {}", info.index, info.term))?;
    let time = date::iso((info.cluster_ms / 1_000).cast_signed(), &muster_channel::time_zone());
    print_line(&format!("time        {time}"))?;
    print_line(&format!("digest      {:032x}", info.digest))?;
    for (table, count) in &info.rows {
        print_line(&format!("rows        {count:>10} {table}"))?;
    }
    Ok(())
}

/// Makes the empty state directory the only replica of the restored cluster.
pub(super) fn restore(
    file: &Path,
    config: Option<RestoredConfig>,
    ignored: &[String],
    older_jobs: OlderJobs,
    plan: &Plan,
) -> Result<()> {
    let dir = &plan.state_dir;
    if let Some(parent) = dir.parent() {
        fs::create_dir_all(parent).with_context(|| parent.display().to_string())?;
    }
    let configure = |cluster: &Cluster| {
        check_stopped(cluster, ignored, plan)?;
        tls::check_kept(cluster, plan)?;
        files_to_apply(cluster, config, plan)
    };
    let store = StoreKind::Disk(dir.clone());
    let restored = muster_raft_store::restore(&store, open(file)?, &sole_voter(plan), older_jobs, configure);
    let restored = restored.with_context(|| format!("{} was not restored", file.display()))?;
    give_to_slurm_user(plan)?;
    tls::take_own_name(plan)?;
    if let Some(level) = restored.old_level {
        print_line(&muster_raft_store::describe_lift(level))?;
    }
    print_line(&format!(
        "{}: replica {} of generation {}, as of entry {}. Start this controller, then the others with empty directories \
         and without /var/lib/muster/controller.state.\n\
         Then \"muster snapshot adopted\" lists the jobs that began after the snapshot, and those that are held.\n\
         All join tokens are void: \"muster token create\" makes new ones",
        dir.display(),
        restored.identity.replica,
        restored.identity.generation,
        restored.index
    ))?;
    Ok(())
}

/// Refuses the restore while a controller answers. The files of a spare host may name none of them, and the controllers may
/// have moved since the snapshot, so the addresses of both count.
fn check_stopped(cluster: &Cluster, ignored: &[String], plan: &Plan) -> Result<(), String> {
    let replicas = cluster.replicas.iter().filter(|row| !row.retired);
    let mut addresses: BTreeSet<String> = replicas.map(|row| row.client_address.clone()).collect();
    let lines_of =
        |config: &Config| Vec::from_iter(config.slurmctld_hosts.iter().map(|it| address::client(config, it)));
    addresses.extend(lines_of(&plan.config));
    if let Some(stored) = cluster.config() {
        addresses.extend(lines_of(&stored.conf));
    }
    addresses.retain(|address| !ignored.contains(address) && accepts_connections(address));
    if addresses.is_empty() {
        return Ok(());
    }
    Err(format!(
        "the cluster still answers at {}. To look at the snapshot, use \"muster snapshot try\". To take the cluster back to \
         it, stop all controllers first. If another program has such an address now, add --ignore-address HOST:PORT",
        Vec::from_iter(addresses).join(", ")
    ))
}

/// The cluster does not wait for a node that it does not know. A job that runs there would start a second time.
fn files_to_apply(
    cluster: &Cluster,
    config: Option<RestoredConfig>,
    plan: &Plan,
) -> Result<Option<ConfigFiles>, String> {
    let (path, name) = (plan.conf_path.display(), &cluster.meta().cluster_name);
    let is_known = |node: &&str| cluster.nodes.by_name(node).is_some_and(|node| !node.row.removed);
    let added: Vec<&str> = plan.config.nodes.iter().map(|node| &node.name[..]).filter(|node| !is_known(node)).collect();
    match config {
        _ if plan.config.cluster_name != *name => Err(format!("it is of cluster {name}, and {path} is not")),
        Some(RestoredConfig::Host) => check_files(cluster, plan).and_then(|()| complete_files(cluster, plan)).map(Some),
        None if !added.is_empty() => Err(format!(
            "{path} has nodes that the snapshot lacks: {}. Add \"--config host\" to put these files in force, and to adopt \
             the jobs of these nodes. With \"--config snapshot\", jobs that run there may start a second time",
            hostlist::fold_sorted(&added)
        )),
        _ => Ok(None),
    }
}

/// This host may have only the public form of fence.conf. The snapshot then has the complete file.
fn complete_files(cluster: &Cluster, plan: &Plan) -> Result<ConfigFiles, String> {
    if plan.config.fence.check_complete().is_ok() {
        return Ok(plan.files.clone());
    }
    let files = with_sisters(&plan.files, &cluster.config().map(|old| old.files.texts()).unwrap_or_default())?;
    if parse_config(&files).config.is_some_and(|config| config.fence.check_complete().is_err()) {
        return Err(format!(
            "the fence.conf beside {} lacks the parameters of its agents, and the snapshot has another one: put the \
             complete file there",
            plan.conf_path.display()
        ));
    }
    Ok(files)
}

/// Refuses files of this host that the restored cluster could not use, or that lack a file such as its fence.conf.
fn check_files(cluster: &Cluster, plan: &Plan) -> Result<(), String> {
    let has = |files: &ConfigFiles, name: &str| files.iter().any(|(path, _)| file_name(path) == name);
    let is_lacking = |name: &&str| cluster.config().is_some_and(|old| has(&old.files, name)) && !has(&plan.files, name);
    let path = plan.conf_path.display();
    let used = extensions::ALL.iter().filter(|it| plan.config.uses(it)).map(|it| it.name);
    if let Some(name) = SISTERS.into_iter().chain(used).find(is_lacking) {
        return Err(format!("it has a {name}, and there is none beside {path}: put one there. It may be empty"));
    }
    if plan.files.encoded_len() > ENTRY_BYTES_MAX {
        return Err(format!("the files of {path} have more than {ENTRY_BYTES_MAX} bytes"));
    }
    Ok(())
}
