//! A saved `job_submit.lua` counts without any command, as in Slurm. The other files of the version stay as they are.

use std::path::Path;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::conf::directory_of;
use muster_dialect::conf::extensions::JOB_SUBMIT;
use muster_fields::own::doctor::CHANGED_FILTER_SUBJECT;
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::Reconfigure;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};

use super::OwnFiles;
use super::edits::{Obstacle, text_of};
use super::request::{LOOK_EVERY, Requester, Sent};
use crate::context::ControllerContext;
use crate::services::health::Witness;

static OWN_FILTER: Lane = Lane::new(JOB_SUBMIT.name, 1);
/// Submits that wait for the next look. Further ones wait for a place.
const SUBMITS_MAX: usize = 1_024;
/// Submits wait for so long until the file is read. Then they pass, until it has been read.
const READ_WAIT_MAX: Duration = Duration::from_secs(1);
/// Submits wait for so long until a saved script is in force.
const ACTIVATION_WAIT_MAX: Duration = Duration::from_secs(5);

/// The submits that wait for a look at the file. Each goes on when its sender is dropped.
struct Submits {
    coming: mpsc::Receiver<oneshot::Sender<()>>,
    waiting: Vec<oneshot::Sender<()>>,
}

/// Returns when a script that was saved on this host before the call is in force, or is refused, or takes too long.
pub(crate) async fn await_saved_filter(controller: &ControllerContext) {
    let Some(submits) = controller.own_files.submits.get() else { return };
    let (submit, looked) = oneshot::channel();
    if submits.send(submit).await.is_ok() {
        let _ = looked.await;
    }
}

/// Never returns.
pub(super) async fn follow(requester: &Requester, own: &OwnFiles) {
    let (sender, coming) = mpsc::channel(SUBMITS_MAX);
    requester.controller.own_files.submits.get_or_init(|| sender);
    let mut submits = Submits { coming, waiting: Vec::new() };
    let path = own.path.with_file_name(JOB_SUBMIT.name);
    // This host's script before the newest save. One that has changed before the start follows the rule of a restart.
    let mut base = match script_in(&own.at_start) {
        Some(script) => Some(script.to_owned()),
        // The start reads no script unless this host's slurm.conf names the plug-in.
        None => submits.let_wait(READ_WAIT_MAX, read(&path)).await,
    };
    let mut previous = base.clone();
    let mut refused: Option<(String, Obstacle)> = None;
    loop {
        let result = refused.as_ref().map_or(Ok(()), |(_, why)| {
            Err(format!("{} has changed, and the old script stays in force: {why}", path.display()))
        });
        requester.controller.health.troubles.record(Witness::Controller, CHANGED_FILTER_SUBJECT, result);
        submits.next_look().await;
        let Some(in_force) = requester.known().filter(|config| config.conf.uses(&JOB_SUBMIT)) else {
            refused = None;
            continue;
        };
        let script = submits.let_wait(READ_WAIT_MAX, read(&path)).await;
        let is_complete = script == previous || !submits.waiting.is_empty();
        previous.clone_from(&script);
        let Some(text) = script.as_deref() else { continue };
        if script == base || script_in(&in_force.files) == Some(text) {
            (base, refused) = (script, None);
        } else if is_complete && refused.as_ref().is_none_or(|(known, _)| known != text) {
            match submits.let_wait(ACTIVATION_WAIT_MAX, activate(requester, &path, base.as_deref(), text)).await {
                Ok(Sent::Done) => (base, refused) = (script, None),
                Ok(Sent::TryAgain) => {}
                Err(why) => refused = Some((text.to_owned(), why)),
            }
        }
    }
}

impl Submits {
    /// Lets the waiting submits go on. Returns when others have come, or when a look is due.
    async fn next_look(&mut self) {
        self.waiting.clear();
        let _ = timeout(LOOK_EVERY, self.coming.recv_many(&mut self.waiting, SUBMITS_MAX)).await;
    }

    /// Runs `work`. When it takes longer than `limit`, no submit waits for it any more.
    async fn let_wait<T>(&mut self, limit: Duration, work: impl Future<Output = T>) -> T {
        let let_pass = async {
            sleep(limit).await;
            loop {
                self.next_look().await;
            }
        };
        tokio::select! {
            biased;
            result = work => result,
            never = let_pass => never,
        }
    }
}

async fn activate(requester: &Requester, path: &Path, base: Option<&str>, script: &str) -> Result<Sent, Obstacle> {
    let in_force = requester.in_force().await;
    // With a shared directory, another controller may have sent this script or a newer one meanwhile.
    if read(path).await.as_deref() != Some(script) {
        return Ok(Sent::TryAgain);
    }
    let current = script_in(&in_force.files);
    if current == Some(script) {
        return Ok(Sent::Done);
    }
    // A host that had the script in force may return to an earlier one. On any other host, that is an old copy.
    if base != current
        && let Some(row) =
            requester.history().await.iter().rfind(|row| row.files.as_ref().and_then(script_in) == Some(script))
    {
        return Err(Obstacle::OldCopy(row.version));
    }
    let request = Reconfigure {
        files: Some(with_script(&in_force.files, script)),
        base_version: in_force.version,
        source: path.display().to_string(),
        why: format!("controller {} has found a changed script", requester.controller.name()),
        ..Reconfigure::default()
    };
    requester.send(request).await
}

/// Returns `None` if the file is missing or SlurmUser cannot read it. Waits for as long as the file system hangs.
async fn read(path: &Path) -> Option<String> {
    let file = path.to_owned();
    OWN_FILTER.call(path.display(), Duration::MAX, move || muster_channel::read_configuration(&file).ok()).await.ok()?
}

fn path_in(files: &ConfigFiles) -> String {
    format!("{}{}", directory_of(files.root()), JOB_SUBMIT.name)
}

fn script_in(files: &ConfigFiles) -> Option<&str> {
    text_of(files, &path_in(files))
}

fn with_script(files: &ConfigFiles, script: &str) -> ConfigFiles {
    let (wanted, mut texts) = (path_in(files), files.texts());
    match texts.iter_mut().find(|(path, _)| *path == wanted) {
        Some((_, text)) => script.clone_into(text),
        None => texts.push((wanted, script.to_owned())),
    }
    texts.into_iter().collect()
}
