//! `list configuration`: what concerns accounting.

use muster_dialect::conf::Retention;
use muster_proto::wire::{ConfigText, ShowConfig, reply, request};

use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use crate::connect::{Site, block_on, local, to_stdout, unexpected, user_id};

const KEYS: [&str; 12] = [
    "AccountingStorageBackupHost",
    "AccountingStorageHost",
    "AccountingStorageParameters",
    "AccountingStoragePass",
    "AccountingStoragePort",
    "AccountingStorageType",
    "AuthType",
    "MessageTimeout",
    "PrivateData",
    "SlurmUser",
    "SLURM_VERSION",
    "TrackWCKey",
];

pub(super) fn list(session: &Session, _words: &[Word]) -> Result<(), Stop> {
    if let Some(notation) = session.notation {
        return session
            .print_data(notation, |out| muster_fields::json::database_configuration(out, &session.site.config));
    }
    let config = match block_on(session.reach()?.client.call(request::Body::ShowConfig(ShowConfig {}))) {
        Ok(reply::Body::Config(config)) => config,
        other => return Err(Stop::refused(&other.err().unwrap_or_else(unexpected), "")),
    };
    if to_stdout(&text(&config, &session.site)) { Ok(()) } else { Err(Stop::quiet(1)) }
}

fn text(config: &ConfigText, site: &Site) -> String {
    let shown = config.keys.iter().filter(|pair| KEYS.contains(&pair.key.as_str()) || Retention::is_key(&pair.key));
    let user = &site.config.slurm_user;
    let user = user_id(user).map_or_else(|_| user.clone(), |uid| format!("{user}({uid})"));
    let path = site.files.first().map_or("", |(path, _)| path);
    let pairs = shown.map(|pair| (pair.key.as_str(), pair.value.as_str()));
    let lines = pairs
        .chain([("SlurmUserId", user.as_str()), ("SLURM_CONF", path)])
        .map(|(key, value)| format!("{key:<22} = {value}\n"));
    format!("Configuration data as of {}\n{}", local(config.now_ms), lines.collect::<String>())
}
