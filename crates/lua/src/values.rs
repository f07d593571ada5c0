//! Converts values to and from Lua.

use std::cell::RefCell;
use std::rc::Rc;

use mlua::{Function, Lua, Value};
use muster_fields::script::ScriptValue;

use crate::host::{Host, Question};

/// Tables within tables in a value of a script. A table may contain itself.
const DEPTH_MAX: usize = 32;
/// The registry's name for the function of `slurm.lua` that makes a remote table.
pub(crate) const REMOTE: &str = "remote";

/// What a native function returns: a value, or an error for the script.
pub(crate) type Checked = (Value, Option<String>);

pub(crate) fn to_lua(lua: &Lua, value: ScriptValue) -> mlua::Result<Value> {
    Ok(match value {
        ScriptValue::Nil => Value::Nil,
        ScriptValue::Flag(flag) => Value::Boolean(flag),
        ScriptValue::Integer(number) => Value::Integer(number),
        ScriptValue::Float(number) => Value::Number(number),
        ScriptValue::Text(bytes) => Value::String(lua.create_string(bytes)?),
        ScriptValue::Table(pairs) => {
            let table = lua.create_table()?;
            pairs.into_iter().try_for_each(|(key, item)| table.raw_set(to_lua(lua, key)?, to_lua(lua, item)?))?;
            Value::Table(table)
        }
        ScriptValue::Remote { name, known } => remote(lua, name, known)?,
    })
}

/// A function or a file is nil.
pub(crate) fn from_lua(value: &Value, depth: usize) -> mlua::Result<ScriptValue> {
    Ok(match value {
        Value::Boolean(flag) => ScriptValue::Flag(*flag),
        Value::Integer(number) => ScriptValue::Integer(*number),
        Value::Number(number) => ScriptValue::Float(*number),
        Value::String(text) => ScriptValue::Text(text.as_bytes().to_vec()),
        Value::Table(_) if depth == DEPTH_MAX => return Err(mlua::Error::runtime("tables are nested too deeply")),
        Value::Table(table) => {
            let pair = |(key, item): (Value, Value)| Ok((from_lua(&key, depth + 1)?, from_lua(&item, depth + 1)?));
            ScriptValue::Table(table.pairs().map(|found| found.and_then(pair)).collect::<mlua::Result<_>>()?)
        }
        _ => ScriptValue::Nil,
    })
}

pub(crate) fn checked(lua: &Lua, answer: Result<ScriptValue, String>) -> mlua::Result<Checked> {
    answer.map_or_else(|why| Ok((Value::Nil, Some(why))), |value| Ok((to_lua(lua, value)?, None)))
}

pub(crate) fn host(lua: &Lua) -> Rc<dyn Host> {
    lua.app_data_ref::<Rc<dyn Host>>().expect("it is set before a script runs").clone()
}

fn remote(lua: &Lua, name: String, known: Vec<(String, ScriptValue)>) -> mlua::Result<Value> {
    let (known, object) = (Rc::new(RefCell::new(known)), name.clone());
    let fields = known.clone();
    let read = lua.create_function(move |lua, key: String| {
        let found = fields.borrow().iter().find(|(name, _)| *name == key).map(|(_, value)| Ok(value.clone()));
        checked(lua, found.unwrap_or_else(|| host(lua).ask(Question { object: object.clone(), key, written: None })))
    })?;
    let write = lua.create_function(move |lua, (key, value): (String, Value)| {
        let answer = host(lua).ask(Question { object: name.clone(), key, written: Some(from_lua(&value, 0)?) });
        if let Ok(ScriptValue::Table(changes)) = &answer {
            for (key, new) in changes.iter().filter_map(|(key, new)| Some((key.as_text()?, new))) {
                known.borrow_mut().iter_mut().filter(|(name, _)| *name == key).for_each(|(_, old)| old.clone_from(new));
            }
        }
        Ok((Value::Nil, answer.err()))
    })?;
    lua.named_registry_value::<Function>(REMOTE)?.call((read, write))
}
