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
}

#[derive(Default)]
struct Reading {
    rules: Arc<TokenRules>,
    /// Why the last reading failed.
    error: Option<String>,
}

impl WebTokens {
    pub(crate) fn of(config: &Config, own_key: Option<PathBuf>) -> Self {
        let tokens = Self { own_key, reconfigured: Notify::new(), current: Mutex::default() };
        // May wait: the controller does not serve yet.
        tokens.read_files(config);
        tokens
    }

    pub(crate) fn rules(&self) -> Arc<TokenRules> {
        self.current().rules.clone()
    }

    /// If a key cannot be read, that is logged once, and the last rules stay.
    ///
    /// Blocks: it reads the keys.
    pub(crate) fn read_files(&self, config: &Config) {
        let (read, mut current) = (TokenRules::read(config, self.own_key.as_deref()), self.current());
        match read {
            Ok(rules) => *current = Reading { rules: Arc::new(rules), error: None },
            Err(why) if current.error.as_ref() == Some(&why) => {}
            Err(why) => {
                tracing::error!("the keys for tokens cannot be read: {why}");
                current.error = Some(why);
            }
        }
    }

    fn current(&self) -> MutexGuard<'_, Reading> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
