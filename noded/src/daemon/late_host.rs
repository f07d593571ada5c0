//! Looks at the host again if it lacked something when the daemon started, because it may still have been booting.
//!
//! Memory and CPUs can come online later, `TmpFS` can be mounted, systemd can answer, and LDAP can bring `SlurmUser`.
//! The name of the host can mean the address of another interface until its own is up.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_noded::supervisors::Supervisors;
use muster_noded::{ConfigFollower, change_config, host};
use nix::unistd::User;
use tokio::sync::watch;
use tokio::time::sleep;
use tracing::info;

use super::configuration::{Configuration, only_address};
use super::follower::Follower;

const PAUSE_FIRST: Duration = Duration::from_secs(2);
/// The pause doubles up to this time, because some hosts never get what they lack.
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Lookups of the own name, which cover the first ten minutes. No boot takes longer.
const LOOKUPS_MAX: usize = 14;

static ADDRESS: Lane = Lane::new("NodeAddr", 1);
static HARDWARE: Lane = Lane::new("TmpFS", 1);
static USERS: Lane = Lane::new("SlurmUser", 1);

/// Ends when the host has what its line of slurm.conf says. The node registers again whenever it has more than before.
pub(super) async fn hardware_loop(started: Configuration, follower: Arc<Follower>) {
    let node = &started.node;
    for pause in pauses() {
        let known = started.hardware.borrow().clone();
        let lacks_cpus = known.cpus < node.sockets * node.cores_per_socket * node.threads_per_core;
        let is_short =
            lacks_cpus || known.real_memory_mib < node.real_memory_mib || known.tmp_disk_mib < node.tmp_disk_mib;
        if !is_short || started.config.config_overrides() {
            return;
        }
        sleep(pause).await;
        let discover = if lacks_cpus { host::discover_with_new_cpus } else { host::discover };
        let tmp = started.config.tmp_fs.clone();
        let Ok(mut found) = HARDWARE.call(tmp.clone(), PAUSE_MAX, move || discover(&tmp)).await else { continue };
        if found.cpus > known.cpus
            || found.real_memory_mib > known.real_memory_mib
            || found.tmp_disk_mib > known.tmp_disk_mib
        {
            info!("this host has more CPUs, memory or disk than before, so its node registers again");
            derive_settings(&follower).await;
            started.hardware.send_modify(|hardware| {
                found.gres = std::mem::take(&mut hardware.gres);
                *hardware = found;
            });
        }
    }
}

/// Registers the node again if its name gets another address than the `registered` one. A failed lookup changes nothing.
pub(super) async fn address_loop(started: Configuration, registered: String, follower: Arc<Follower>) {
    let Some((host, port)) = registered.rsplit_once(':') else { return };
    let mut known = host.to_owned();
    for pause in pauses().take(LOOKUPS_MAX) {
        sleep(pause).await;
        let name = started.node.addr.clone();
        if let Ok(Some(found)) = ADDRESS.call(name.clone(), PAUSE_MAX, move || only_address(&name)).await
            && found != known
        {
            info!("this host now has the address {found}, so its node registers again");
            follower.later_address.send_replace(Some(format!("{found}:{port}")));
            known = found;
            // The session watches the hardware, and registers again after each notice.
            started.hardware.send_modify(|_| ());
        }
    }
}

/// Ends when jobs can be confined.
pub(super) async fn cgroup_loop(supervisors: Supervisors, follower: Arc<Follower>) {
    for pause in pauses() {
        sleep(pause).await;
        if supervisors.can_confine() {
            return;
        }
        derive_settings(&follower).await;
    }
}

/// Ends when the user is known. Until then the node refuses the calls of controllers.
pub(super) async fn slurm_user_loop(name: String, uid: watch::Sender<Option<u32>>) {
    for pause in pauses() {
        let asked = name.clone();
        if let Ok(Ok(Some(user))) = USERS.call(&name, PAUSE_MAX, move || User::from_name(&asked)).await {
            uid.send_replace(Some(user.uid.as_raw()));
            return;
        }
        sleep(pause).await;
    }
}

async fn derive_settings(follower: &Arc<Follower>) {
    let follower = follower.clone();
    // May wait: `change_config` runs it in its lane.
    change_config(follower.source(), move || follower.read_again()).await;
}

fn pauses() -> impl Iterator<Item = Duration> {
    std::iter::successors(Some(PAUSE_FIRST), |pause| Some((*pause * 2).min(PAUSE_MAX)))
}
