//! Tries the settings that a controller reads only when it starts, before a new version has them.

use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::conf::Config;
use muster_proto::durable::ConfigFiles;

use crate::context::ControllerContext;

/// Shorter than one try of a command.
const TRIAL_MAX: Duration = Duration::from_secs(10);

static TRIALS: Lane = Lane::new("AuthType or TLSType", 4);

/// `new` is what the `files` say, and `known` is in force. A fault that is in force does not block another change.
pub(super) async fn check_start(
    controller: &ControllerContext,
    files: &ConfigFiles,
    new: &Config,
    known: &Config,
) -> Result<(), String> {
    let Some(try_start) = controller.settings.try_start.clone() else { return Ok(()) };
    if !changes_protection(new, known) {
        return Ok(());
    }
    let files = files.clone();
    let tried = TRIALS.call("a key, a certificate or the name service", TRIAL_MAX, move || try_start(&files)).await;
    tried.unwrap_or_else(|why| Err(why.to_string())).map_err(|why| {
        format!(
            "controller {} could not use these settings at its next start: {why}. \
             Correct that first, or use \"muster config apply --force\"",
            controller.name()
        )
    })
}

fn changes_protection(new: &Config, known: &Config) -> bool {
    let has_other_hosts = new.auth_type == "auth/none" && new.daemon_addresses() != known.daemon_addresses();
    has_other_hosts
        || new.auth_type != known.auth_type
        || new.tls_type != known.tls_type
        || new.tls_parameters != known.tls_parameters
}
