//! A value that goes to a script or comes from it.

use serde::{Deserialize, Serialize};

use crate::value::Value;

/// A field of 16, 32 or 64 bits that is not set. As in Slurm, the last one is a float.
pub const NO_VAL16: i64 = 0xfffe;
pub const NO_VAL: i64 = 0xffff_fffe;
pub const NO_VAL64: f64 = u64::MAX as f64;
pub const INFINITE: i64 = 0xffff_ffff;
/// Added to `pn_min_memory` if it is the memory of each CPU.
pub const MEM_PER_CPU: f64 = NO_VAL64 / 2.0;
/// Added to `nice`.
pub const NICE_OFFSET: i64 = 1 << 31;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum ScriptValue {
    #[default]
    Nil,
    Flag(bool),
    Integer(i64),
    Float(f64),
    /// Lua's texts need not be UTF-8.
    Text(Vec<u8>),
    Table(Vec<(ScriptValue, ScriptValue)>),
    /// A table that stays with the caller. The script asks for a field that is not `known`, and sends each write.
    Remote {
        name: String,
        known: Vec<(String, ScriptValue)>,
    },
}

impl ScriptValue {
    /// An empty text is nil.
    pub fn text(text: &str) -> Self {
        if text.is_empty() { Self::Nil } else { text.into() }
    }

    pub fn record<'a>(fields: impl IntoIterator<Item = (&'a str, Self)>) -> Self {
        let set = fields.into_iter().filter(|(_, value)| *value != Self::Nil);
        Self::Table(set.map(|(name, value)| (name.into(), value)).collect())
    }

    /// `first`: the index of the first item.
    pub fn list(first: i64, items: impl IntoIterator<Item = Self>) -> Self {
        Self::Table((first..).map(Self::Integer).zip(items).collect())
    }

    /// A time limit in whole minutes, rounded up.
    pub fn minutes(limit_s: u32) -> Self {
        if limit_s == u32::MAX { Self::Integer(INFINITE) } else { limit_s.div_ceil(60).into() }
    }

    /// A number, or a text that is one.
    pub fn number(&self) -> Option<f64> {
        match self {
            Self::Integer(number) => Some(*number as f64),
            Self::Float(number) => Some(*number),
            Self::Text(_) => self.as_text()?.trim().parse().ok(),
            Self::Nil | Self::Flag(_) | Self::Table(_) | Self::Remote { .. } => None,
        }
    }

    /// A text, or the digits of a number.
    pub fn as_text(&self) -> Option<String> {
        match self {
            Self::Text(bytes) => Some(muster_dialect::raw::text(bytes).to_string()),
            Self::Integer(number) => Some(number.to_string()),
            Self::Float(number) => Some(number.to_string()),
            Self::Nil | Self::Flag(_) | Self::Table(_) | Self::Remote { .. } => None,
        }
    }

    pub(super) fn or(self, instead_of_nil: &Self) -> Self {
        if self == Self::Nil { instead_of_nil.clone() } else { self }
    }

    /// The value of a column.
    pub(super) fn of_column(value: &Value<'_>) -> Self {
        match value {
            Value::Text(text) => Self::text(text),
            Value::Number(number) | Value::Seconds(number) => Self::Integer(*number),
            Value::Time(ms) => (ms / 1_000).into(),
            Value::Flag(flag) => u32::from(*flag).into(),
            _ => Self::Nil,
        }
    }
}

impl From<&str> for ScriptValue {
    fn from(text: &str) -> Self {
        Self::Text(muster_dialect::raw::bytes(text).to_vec())
    }
}

impl From<u32> for ScriptValue {
    fn from(number: u32) -> Self {
        Self::Integer(number.into())
    }
}

impl From<u64> for ScriptValue {
    fn from(number: u64) -> Self {
        number.try_into().map_or(Self::Float(number as f64), Self::Integer)
    }
}

impl<T: Into<ScriptValue>> From<Option<T>> for ScriptValue {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Nil, Into::into)
    }
}

impl From<&serde_json::Value> for ScriptValue {
    fn from(json: &serde_json::Value) -> Self {
        use serde_json::Value as Json;
        match json {
            Json::Null => Self::Nil,
            Json::Bool(flag) => Self::Flag(*flag),
            Json::Number(it) => it.as_i64().map(Self::Integer).or(it.as_f64().map(Self::Float)).unwrap_or_default(),
            Json::String(text) => text.as_str().into(),
            Json::Array(items) => Self::list(1, items.iter().map(Self::from)),
            Json::Object(members) => Self::record(members.iter().map(|(key, it)| (key.as_str(), it.into()))),
        }
    }
}

impl From<&ScriptValue> for serde_json::Value {
    /// A table whose keys count from 1 is a list.
    fn from(value: &ScriptValue) -> Self {
        match value {
            ScriptValue::Nil | ScriptValue::Remote { .. } => Self::Null,
            ScriptValue::Flag(flag) => (*flag).into(),
            ScriptValue::Integer(number) => (*number).into(),
            ScriptValue::Float(number) => (*number).into(),
            ScriptValue::Text(bytes) => String::from_utf8_lossy(bytes).into(),
            ScriptValue::Table(pairs) if (1..).zip(pairs).all(|(at, (key, _))| *key == ScriptValue::Integer(at)) => {
                pairs.iter().map(|(_, item)| Self::from(item)).collect()
            }
            ScriptValue::Table(pairs) => {
                pairs.iter().filter_map(|(key, item)| Some((key.as_text()?, Self::from(item)))).collect()
            }
        }
    }
}
