//! From files to a new version of the configuration: for `scontrol reconfigure` and `muster config`.

use std::time::Duration;

use muster_channel::outside::private_paths;
use muster_channel::{CallError, Home, NoAuth};
use muster_dialect::conf::{self, Diagnostic, LOCAL_KEYS, Outcome, Parsed, Severity, Statements, file_name};
use muster_dialect::errno;
use muster_fields::own::{HostFiles, same_files, unsent_edits};
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::{ConfigText, Done, HostConfig, ListHostConfigs, Reconfigure, ShowConfig, reply, request};
use tokio::time::timeout;

use crate::connect::{Disk, Reach, Refusal, Reporter, unexpected};

/// A controller answers within three seconds, even if its files hang.
const CONTROLLER_FILES_WAIT_MAX: Duration = Duration::from_secs(4);
/// What to do about a stale base.
const STALE_ADVICE: &str = "add these changes to the files (\"muster config diff\" shows all differences), \
                            or undo them on purpose with \"muster config apply --force\"";

/// The version in force, with its files.
pub(crate) async fn in_force(reach: &Reach) -> Result<ConfigText, Refusal> {
    match reach.client.as_host().call(request::Body::ShowConfig(ShowConfig {})).await {
        Ok(reply::Body::Config(text)) => Ok(text),
        other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "the configuration")),
    }
}

/// Path and text of the files of a version.
pub(crate) fn texts(version: &ConfigText) -> Vec<(String, String)> {
    version.files.as_ref().map(ConfigFiles::texts).unwrap_or_default()
}

/// Reads the files whose root is `path`. A sister file that this host lacks is taken from `base`.
pub(crate) fn read_files(path: &str, base: &ConfigText) -> Parsed {
    let path = std::path::absolute(path).map_or_else(|_| path.to_owned(), |path| path.to_string_lossy().into_owned());
    conf::parse(&HostFiles { own: &Disk, in_force: &texts(base) }, &path)
}

/// Reads the files whose root is `path` as a new version, without a cluster.
pub(crate) fn read_proposal(path: &str) -> Parsed {
    let mut parsed = conf::parse(&Disk, path).proposed(None, muster_lua::check_script);
    if let Some(config) = &parsed.config
        && config.auth_type == "auth/none"
        && let Err(message) = NoAuth::check_loopback(&config.daemon_addresses())
    {
        let file = path.to_owned();
        parsed.diagnostics.push(Diagnostic {
            severity: Severity::Error,
            file,
            line: 0,
            column: 0,
            message,
            refusal: None,
            outcome: Outcome::Kept,
        });
        parsed.partial = parsed.config.take();
    }
    parsed
}

pub(crate) fn parse_version(version: &ConfigText) -> Parsed {
    conf::parse(&conf::Stored(&texts(version)), version.files.as_ref().map_or("", ConfigFiles::root))
}

/// Whether this host has only what `muster join` has stored, or what a controller sends to each command.
pub(crate) fn is_copy(path: &str) -> bool {
    let path = std::path::Path::new(path);
    path == Home::of_host().conf_copy() || (!path.exists() && crate::connect::conf_server::servers().is_some())
}

/// Puts the files of this host whose root is `path` in force, and says what has changed.
pub(crate) async fn apply_files(
    reach: &Reach,
    reporter: Reporter,
    path: &str,
    request: Reconfigure,
) -> Result<(), Refusal> {
    let is_accepted = request.force;
    apply(reach, reporter, path, request, is_accepted).await
}

/// The same for files whose report the operator has accepted.
pub(crate) async fn apply_adopted_files(
    reach: &Reach,
    reporter: Reporter,
    path: &str,
    request: Reconfigure,
) -> Result<(), Refusal> {
    apply(reach, reporter, path, request, true).await
}

async fn apply(
    reach: &Reach,
    reporter: Reporter,
    path: &str,
    mut request: Reconfigure,
    is_accepted: bool,
) -> Result<(), Refusal> {
    let base = in_force(reach).await?;
    if is_copy(path) {
        check_no_edit_waits(reach, &base, &parse_version(&base), &request).await?;
        reporter.info(
            "this host has no files of its own, so the version in force stays: \"muster config edit\" changes it",
        );
        return apply_version(reach, reporter, &base, base.files.clone().unwrap_or_default(), request.why).await;
    }
    let own = read_files(path, &base).proposed(Some(&parse_version(&base)), muster_lua::check_script);
    if own.config.is_none() {
        let text = "the files have errors, and nothing has changed".to_owned();
        return Err(Refusal { error: errno::SLURM_ERROR, filter: Default::default(), before: own.errors(), text });
    }
    if !is_accepted {
        check_additions(&own.files, &private_paths(&own.files), &base)?;
    }
    if Statements::of(&own.files) == Statements::of(&texts(&base)) {
        check_no_edit_waits(reach, &base, &own, &request).await?;
    }
    let files: ConfigFiles = own.files.iter().cloned().collect();
    (request.source, request.base_version) = (files.root().to_owned(), base.version);
    request.files = Some(files);
    let mut sent = send(reach, request.clone()).await;
    if sent.as_ref().is_err_and(is_stale) {
        let same_files = same_files(host_configs(reach).await.0, &own.fingerprints());
        sent = send(reach, Reconfigure { same_files, ..request }).await;
    }
    let done =
        sent.map_err(
            |refusal| if is_stale(&refusal) { Refusal { text: STALE_ADVICE.to_owned(), ..refusal } } else { refusal },
        )?;
    let is_kept = |path: &&String| {
        conf::extensions::optional_files().any(|name| name == file_name(path)) && !std::path::Path::new(path).exists()
    };
    for path in own.files.iter().map(|(path, _)| path).filter(is_kept) {
        reporter.info(&format!(
            "{path} does not exist, so that of version {} stays; an empty file replaces it",
            base.version
        ));
    }
    tell(reach, reporter, &base, &own.files, &done).await;
    Ok(())
}

/// Makes the check of `muster adopt` for what `files` add to `base`. `private`: the paths that not all users can read.
pub(crate) fn check_additions(
    files: &[(String, String)],
    private: &[String],
    base: &ConfigText,
) -> Result<(), Refusal> {
    let before = conf::survey::added_obstacles(files, private, &texts(base));
    if before.is_empty() {
        return Ok(());
    }
    let text = "nothing has changed: \"muster config apply --force\" accepts these files as they are".to_owned();
    Err(Refusal { error: errno::SLURM_ERROR, filter: Default::default(), before, text })
}

/// Slurm's controller reads its own files. So a command that brings no change must not pass for the activation of those.
async fn check_no_edit_waits(
    reach: &Reach,
    base: &ConfigText,
    sent: &Parsed,
    request: &Reconfigure,
) -> Result<(), Refusal> {
    if request.force {
        return Ok(());
    }
    let ask = |address| {
        let question = request::Body::ListHostConfigs(ListHostConfigs { nodes: false });
        timeout(CONTROLLER_FILES_WAIT_MAX, reach.client.call_one(address, question))
    };
    let mut hosts = Vec::new();
    for answer in futures::future::join_all(reach.client.controllers().iter().map(String::as_str).map(ask)).await {
        if let Ok(Ok(reply::Body::HostConfigs(list))) = answer {
            hosts.extend(list.hosts);
        }
    }
    match unsent_edits(&hosts, base.version, &sent.fingerprints()) {
        Some(text) => Err(Refusal { error: errno::SLURM_ERROR, filter: Default::default(), before: Vec::new(), text }),
        None => Ok(()),
    }
}

/// Puts files in force that were made from a version. Refused unless `base` is still in force.
pub(crate) async fn apply_version(
    reach: &Reach,
    reporter: Reporter,
    base: &ConfigText,
    files: ConfigFiles,
    why: String,
) -> Result<(), Refusal> {
    let texts = files.texts();
    let done =
        send(reach, Reconfigure { files: Some(files), base_version: base.version, why, ..Reconfigure::default() })
            .await?;
    tell(reach, reporter, base, &texts, &done).await;
    Ok(())
}

async fn send(reach: &Reach, request: Reconfigure) -> Result<Done, Refusal> {
    match reach.client.call(request::Body::Reconfigure(request)).await {
        Ok(reply::Body::Done(done)) => Ok(done),
        other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "whether the configuration has changed")),
    }
}

pub(crate) fn is_stale(refusal: &Refusal) -> bool {
    refusal.error == errno::ESLURM_TRANSITION_STATE_NO_UPDATE
}

/// On standard error, because Slurm's `scontrol reconfigure` prints nothing on standard output.
async fn tell(reach: &Reach, reporter: Reporter, base: &ConfigText, files: &[(String, String)], done: &Done) {
    reporter.info(&done.message);
    let (old, new) = (Statements::of(&texts(base)), Statements::of(files));
    if done.version == base.version {
        reporter.verbose(&format!("version {} stays in force: the files are the same", base.version));
    } else {
        reporter.info(&format!("version {} is in force", done.version));
        reporter.info(&old.diff(&new).join("\n"));
    }
    for key in LOCAL_KEYS.iter().chain(&["SlurmUser"]).filter(|key| old.differs_in(&new, key)) {
        reporter.info(&format!("daemons read {key} when they start, and a host's own slurm.conf may override it"));
    }
    let new_config = conf::parse(&conf::Stored(files), files.first().map_or("", |(path, _)| path)).config;
    if let Some((old, new)) = parse_version(base).config.zip(new_config) {
        conf::needed_restarts(&old, &new).iter().for_each(|line| reporter.info(line));
    }
    if !base.runtime_changes.is_empty()
        && let Ok(now) = in_force(reach).await
    {
        let reset = base.runtime_changes.iter().filter(|change| !now.runtime_changes.contains(change));
        reset.for_each(|change| reporter.info(&format!("reset to the files: {change}")));
    }
}

/// What controllers and nodes say about their own files, and the names of those that do not answer.
pub(crate) async fn host_configs(reach: &Reach) -> (Vec<HostConfig>, Vec<String>) {
    let question = |nodes| request::Body::ListHostConfigs(ListHostConfigs { nodes });
    let addresses = reach.client.controllers();
    let controllers = futures::future::join_all(addresses.iter().map(|at| reach.client.call_one(at, question(false))));
    let (controllers, nodes) = futures::join!(controllers, reach.client.call(question(true)));
    let (mut hosts, mut silent) = (Vec::new(), Vec::new());
    let asked = addresses.iter().map(String::as_str).zip(controllers).chain([("the leader", nodes)]);
    asked.for_each(|(name, answer): (&str, Result<reply::Body, CallError>)| match answer {
        Ok(reply::Body::HostConfigs(list)) => {
            hosts.extend(list.hosts);
            silent.extend(list.silent);
        }
        _ => silent.push(name.to_owned()),
    });
    (hosts, silent)
}
