//! Keeps the rules for tokens current, because sites and identity providers replace their keys.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use muster_dialect::conf::Config;
use tokio::sync::Notify;

use super::web_tokens::TokenRules;

/// The rules for JSON web tokens, as the files were last read.
pub(crate) struct WebTokens {
    /// The file with the key that `muster init` has made.
    pub(crate) own_key: Option<PathBuf>,
    /// Another configuration is in force.
    pub(crate) reconfigured: Notify,
    current: Mutex<Reading>,
    /// `SlurmctldHttpAuthParameters`. A fault in its files leaves the other tokens alone.
    for_metrics: Mutex<Reading>,
}

#[derive(Default)]
struct Reading {
    rules: Arc<TokenRules>,
    /// Why the last reading failed.
    error: Option<String>,
}

impl WebTokens {
    pub(crate) fn of(config: &Config, own_key: Option<PathBuf>) -> Self {
        let tokens =
            Self { own_key, reconfigured: Notify::new(), current: Mutex::default(), for_metrics: Mutex::default() };
        // May wait: the controller does not serve yet.
        tokens.read_files(config);
        tokens
    }

    pub(crate) fn rules(&self) -> Arc<TokenRules> {
        lock(&self.current).rules.clone()
    }

    pub(crate) fn rules_for_metrics(&self, config: &Config) -> Arc<TokenRules> {
        if config.http_auth_parameters().is_empty() { self.rules() } else { lock(&self.for_metrics).rules.clone() }
    }

    /// If a key cannot be read, that is logged once, and the last rules stay.
    ///
    /// Blocks: it reads the keys.
    pub(crate) fn read_files(&self, config: &Config) {
        record(&self.current, TokenRules::read(config, self.own_key.as_deref()));
        record(&self.for_metrics, TokenRules::read_for_metrics(config));
    }
}

fn record(reading: &Mutex<Reading>, read: Result<TokenRules, String>) {
    let mut current = lock(reading);
    match read {
        Ok(rules) => *current = Reading { rules: Arc::new(rules), error: None },
        Err(why) if current.error.as_ref() == Some(&why) => {}
        Err(why) => {
            tracing::error!("the keys for tokens cannot be read: {why}");
            current.error = Some(why);
        }
    }
}

fn lock(reading: &Mutex<Reading>) -> MutexGuard<'_, Reading> {
    reading.lock().unwrap_or_else(PoisonError::into_inner)
}
