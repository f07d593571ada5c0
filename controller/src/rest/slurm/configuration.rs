//! Shows the configuration in force, and puts the files of this controller in force.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_channel::Home;
use muster_channel::outside::Lane;
use muster_dialect::conf::fingerprints;
use muster_dialect::errno;
use muster_fields::own::{same_files, unsent_edits};
use muster_fields::{Problem, json};
use muster_model::config::InForce;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ConfigText, HostConfig, ListHostConfigs, Reconfigure, ShowConfig};

use super::cluster::{PING_MAX, controllers};
use crate::config::with_sisters;
use crate::join::check_additions;
use crate::request::Refusal;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, problem_of, unexpected};

static OWN_FILES: Lane = Lane::new("slurm.conf", 4);
/// A file system that takes longer for the configuration hangs.
const READ_MAX: Duration = Duration::from_secs(10);
const FAILED: &str = "Unable to reconfigure";

pub(super) async fn show(call: &mut RestCall) -> Result<Answer, Problem> {
    if call.is_unchanged()? {
        call.warnings.add("No config changes since update_time".to_owned(), "#/update_time/");
        return Ok(Answer::new(|_| {}));
    }
    let (text, config) = in_force(call).await?;
    let rows: Vec<_> = text.keys.into_iter().map(|row| (row.key, row.value)).collect();
    Ok(Answer::new(move |out| json::configuration(out, &config.conf, &rows)))
}

/// Does what `scontrol reconfigure` does on the host of this controller.
pub(super) async fn reconfigure(call: &mut RestCall) -> Result<Answer, Problem> {
    let why = format!("by the REST API, from {}", call.peer.address);
    // The cluster refuses other users, and notes it in the audit. They must not see the errors of the files.
    let request = match call.controller.auth.administrators.is_admin(call.uid) {
        true => Reconfigure { why, ..with_own_files(call).await? },
        false => Reconfigure::default(),
    };
    let Reply::Done(done) = call.ask(Body::Reconfigure(request), FAILED).await? else { return Err(unexpected()) };
    done.message.lines().for_each(|line| call.warnings.add(line.to_owned(), "reconfigure"));
    Ok(Answer::new(|_| {}))
}

/// The answer to `scontrol show config`, and this controller's parsed copy, which is at least as new.
pub(in crate::rest) async fn in_force(call: &RestCall) -> Result<(ConfigText, Arc<InForce>), Problem> {
    let failed = "Unable to query the configuration";
    let Reply::Config(text) = call.ask(Body::ShowConfig(ShowConfig {}), failed).await? else {
        return Err(unexpected());
    };
    let config = call.controller.member().and_then(|member| member.config()).filter(|it| it.version >= text.version);
    Ok((text, config.ok_or_else(|| problem_of(Refusal::busy("this controller is catching up"), failed))?))
}

async fn with_own_files(call: &mut RestCall) -> Result<Reconfigure, Problem> {
    let (base, read_files) = (in_force(call).await?.1, call.controller.settings.read_files.clone());
    let (request, stored) = (Reconfigure { base_version: base.version, ..Reconfigure::default() }, base.files.texts());
    let files =
        OWN_FILES.call("this host's configuration", READ_MAX, move || with_sisters(&read_files()?, &stored)).await;
    let files = files.unwrap_or_else(|why| Err(why.to_string()));
    let files = files.map_err(|errors| Problem::new(errno::SLURM_ERROR, FAILED, errors))?;
    let is_copy = Path::new(files.root()) == Home::of_host().conf_copy();
    let (controllers, own) = (host_configs(call).await, fingerprints(files.iter()));
    if (is_copy || own == fingerprints(base.files.iter()))
        && let Some(why) = unsent_edits(&controllers, base.version, &own)
    {
        return Err(Problem::new(errno::SLURM_ERROR, FAILED, why));
    }
    if is_copy {
        call.warnings
            .add("This controller has no files of its own, so the version in force stays".to_owned(), "reconfigure");
        return Ok(Reconfigure { files: Some(base.files.clone()), ..request });
    }
    check_additions(&files, &base.files).await.map_err(|why| Problem::new(errno::SLURM_ERROR, FAILED, why))?;
    // The cluster knows files by their host and their path.
    call.host = nix::unistd::gethostname().unwrap_or_default().to_string_lossy().into_owned();
    let same_files = same_files(controllers, &own);
    Ok(Reconfigure { source: files.root().to_owned(), files: Some(files), same_files, ..request })
}

/// What the controllers that respond say about their own files.
async fn host_configs(call: &RestCall) -> Vec<HostConfig> {
    let client = &call.client(PING_MAX);
    let ask = |(_, address): (String, String)| async move {
        match client.call_one(&address, Body::ListHostConfigs(ListHostConfigs { nodes: false })).await {
            Ok(Reply::HostConfigs(list)) => list.hosts,
            _ => Vec::new(),
        }
    };
    join_all(controllers(call).into_iter().map(ask)).await.concat()
}
