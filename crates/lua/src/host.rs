//! What a running script needs from its caller.

use muster_fields::script::ScriptValue;
use serde::{Deserialize, Serialize};

pub trait Host {
    fn log(&self, level: Level, text: String);

    /// `Err`: raised in the script, at the line that asked.
    fn ask(&self, question: Question) -> Result<ScriptValue, String>;
}

/// Whom a message is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Level {
    User,
    Error,
    Info,
    Verbose,
    Debug,
}

/// A read or a write of a [`ScriptValue::Remote`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Question {
    /// Its name. Every script also has `slurm` (entries that are no constants), `qos_priority` and `yaml`.
    pub object: String,
    pub key: String,
    /// `None`: a read. The answer to a write is nil, or a table with the new values of known fields.
    pub written: Option<ScriptValue>,
}
