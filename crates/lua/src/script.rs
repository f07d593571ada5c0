//! One loaded script. Its globals live from call to call.

use std::rc::Rc;

use mlua::{BString, Function, Lua, MultiValue, Table, Value};
use muster_dialect::time::TimeLimit;
use muster_fields::script::{NO_VAL, ScriptValue};
use serde::{Deserialize, Serialize};

use crate::constants;
use crate::host::{Host, Level, Question};
use crate::values::{REMOTE, checked, from_lua, host, to_lua};

/// Memory of a script's own values.
const MEMORY_BYTES_MAX: usize = 1 << 30;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// For messages.
    pub path: String,
    pub text: String,
    pub cluster: String,
    /// `muster_lua_version`. Empty: the script may be for any version.
    pub version: String,
    /// The script must define them.
    pub functions: Vec<String>,
}

/// Its errors are Lua's messages, with file and line.
pub struct Script {
    lua: Lua,
    /// Calls a function as `pcall` does.
    protected: Function,
}

impl Script {
    pub fn load(source: &Source, host: Rc<dyn Host>) -> Result<Self, String> {
        Self::load_after("", source, host)
    }

    /// Its host also answers for the object `json`, with the keys `options` and `environment`.
    pub fn load_cli_filter(source: &Source, host: Rc<dyn Host>) -> Result<Self, String> {
        Self::load_after(include_str!("cli_filter.lua"), source, host)
    }

    fn load_after(prelude: &'static str, source: &Source, host: Rc<dyn Host>) -> Result<Self, String> {
        let (script, prepared) = Self::prepare(prelude, source, host).map_err(message)?;
        // The text as it is gives the messages about its syntax.
        compile(&script.lua, &source.path, &source.text)?;
        let name = format!("@{}", source.path);
        let code: BString = prepared.call((name.as_str(), BString::from(code_of(&source.text)))).map_err(message)?;
        script.run(script.lua.load(code.to_vec()).set_name(name).into_function().map_err(message)?, Vec::new())?;
        match source.functions.iter().find(|name| script.function(name).is_err()) {
            Some(name) => Err(format!("{}: the function {name} is missing", source.path)),
            None => Ok(script),
        }
    }

    pub fn call(&self, function: &str, arguments: Vec<ScriptValue>) -> Result<Vec<ScriptValue>, String> {
        let results = self.run(self.function(function)?, arguments)?;
        results.iter().map(|result| from_lua(result, 0).map_err(message)).collect()
    }

    fn function(&self, name: &str) -> Result<Function, String> {
        self.lua.globals().raw_get(name).map_err(|_| format!("the function {name} is missing"))
    }

    fn run(&self, function: Function, arguments: Vec<ScriptValue>) -> Result<MultiValue, String> {
        let arguments: mlua::Result<MultiValue> = arguments.into_iter().map(|it| to_lua(&self.lua, it)).collect();
        match arguments.and_then(|all| self.protected.call::<(bool, MultiValue)>((function, all))).map_err(message)? {
            (true, results) => Ok(results),
            (false, mut raised) => Err(match raised.pop_front().unwrap_or(Value::Nil) {
                Value::String(text) => text.to_string_lossy(),
                Value::Error(why) => message(*why),
                other => other.to_string().unwrap_or_else(message),
            }),
        }
    }

    /// Also returns the function of `leniency.lua`.
    fn prepare(prelude: &'static str, source: &Source, host: Rc<dyn Host>) -> mlua::Result<(Self, Function)> {
        // SAFETY: this allows C modules and `debug`. The script is the site's, and is trusted with this process.
        let lua = unsafe { Lua::unsafe_new() };
        lua.set_memory_limit(MEMORY_BYTES_MAX)?;
        lua.set_app_data(host);
        let slurm = lua.create_table_from([("CLUSTER_NAME", source.cluster.as_str())])?;
        constants::add_to(&slurm)?;
        lua.globals().set("slurm", slurm)?;
        let own = |text: &'static str| lua.load(text).set_name("=muster");
        own(include_str!("bit32.lua")).exec()?;
        let joining: Function = own(include_str!("joining.lua")).call(())?;
        let prepared =
            own(include_str!("leniency.lua")).call((source.version.as_str(), std::env::consts::ARCH, joining))?;
        let (remote, protected): (Function, Function) = own(include_str!("slurm.lua")).call(native(&lua)?)?;
        own(prelude).call::<()>(native(&lua)?)?;
        lua.set_named_registry_value(REMOTE, remote)?;
        Ok((Self { lua, protected }, prepared))
    }
}

pub(crate) fn compile(lua: &Lua, path: &str, text: &str) -> Result<Function, String> {
    lua.load(code_of(text)).set_name(format!("@{path}")).into_function().map_err(message)
}

/// As in a file that Lua loads, a byte order mark is skipped, and a first line with `#` is a comment.
fn code_of(text: &str) -> Vec<u8> {
    let text = text.trim_start_matches('\u{feff}');
    // The space also keeps Lua from taking the text for compiled code.
    let start: &[u8] = if text.starts_with('#') { b"--" } else { b" " };
    [start, &muster_dialect::raw::bytes(text)].concat()
}

/// The functions that `slurm.lua` builds on.
fn native(lua: &Lua) -> mlua::Result<Table> {
    let log = lua.create_function(|lua, (level, text): (i64, BString)| {
        let levels = [Level::User, Level::Error, Level::Info, Level::Verbose, Level::Debug];
        host(lua).log(levels[(level.clamp(-2, 2) + 2) as usize], text.to_string());
        Ok(())
    })?;
    let read =
        lua.create_function(|lua, (object, key)| checked(lua, host(lua).ask(Question { object, key, written: None })))?;
    let minutes = lua.create_function(|lua, text: Option<String>| {
        let limit = text.and_then(|text| TimeLimit::parse(&text).ok());
        to_lua(lua, limit.map_or(ScriptValue::Integer(NO_VAL), |limit| ScriptValue::minutes(limit.to_field())))
    })?;
    let from_json = lua.create_function(|lua, text: BString| {
        let read = serde_json::from_slice::<serde_json::Value>(&text);
        checked(lua, read.map(|json| (&json).into()).map_err(|why| format!("invalid JSON: {why}")))
    })?;
    let to_json =
        lua.create_function(|_, value: Value| Ok(serde_json::Value::from(&from_lua(&value, 0)?).to_string()))?;
    lua.create_table_from([
        ("log", log),
        ("read", read),
        ("minutes", minutes),
        ("from_json", from_json),
        ("to_json", to_json),
    ])
}

fn message(error: mlua::Error) -> String {
    match error {
        mlua::Error::SyntaxError { message, .. } | mlua::Error::RuntimeError(message) => message,
        mlua::Error::CallbackError { cause, .. } => message((*cause).clone()),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Refusing;

    impl Host for Refusing {
        fn log(&self, _: Level, _: String) {}

        fn ask(&self, question: Question) -> Result<ScriptValue, String> {
            Err(format!("no {}.{}", question.object, question.key))
        }
    }

    /// The first result of a function with this body, or its error.
    fn result(body: &str) -> String {
        result_in("", body)
    }

    fn result_in(version: &str, body: &str) -> String {
        let text = format!("#!/usr/bin/lua\r\nfunction f(job) {body} end");
        let source = Source {
            path: "/e/s.lua".into(),
            text,
            cluster: "c".into(),
            version: version.into(),
            functions: vec!["f".into()],
        };
        let job = ScriptValue::Remote { name: "job".into(), known: vec![("qos".into(), ScriptValue::Nil)] };
        let results = Script::load(&source, Rc::new(Refusing)).and_then(|script| script.call("f", vec![job]));
        results.map_or_else(|why| why, |results| serde_json::Value::from(&results[0]).to_string())
    }

    #[test]
    fn scripts_for_both_versions_of_lua_work() {
        for (body, wanted) in [
            ("return string.format('%d%% %s %5.1f %u', 1.5, 120 / 60, 2.5, 3)", r#""1% 2   2.5 3""#),
            ("return {tostring(4 / 2), unpack({7}), table.getn({1, 2}), 7 // 2}", r#"["2",7,2,3]"#),
            ("return {os.execute('true') == 0, os.execute('false') ~= 0}", "[true,true]"),
            ("return os.execute('true') == true", "true"),
            ("return {setfenv(loadstring('return x'), {x = 5})(), getfenv() == _G}", "[5,true]"),
            ("return {slurm.time_str2mins('1-02:03:04'), slurm.ESLURM_INVALID_QOS}", "[1564,2066]"),
            ("return slurm.from_json(slurm.to_json({a = {1, 'x'}}))", r#"{"a":[1,"x"]}"#),
            ("return {table.maxn({[7] = 1, a = 2}), ('%d'):format('1.5')}", r#"[7,"1"]"#),
            ("table, debug = 1, 2 return ('%s'):format(getfenv().table)", r#""1""#),
            ("return job.qos", "null"),
            ("return 'gpu:' .. 8 / 4 .. [[..]] .. '\\'..' .. 1.5 --[[ .. ]] .. 2 ^ 3", r#""gpu:2..'..1.58""#),
            ("return (function(...) return 4 / 2 .. ... end)('x')", r#""2x""#),
            (
                "return {bit32.band(6, 3), bit32.bnot(0), bit32.arshift(2 ^ 31, 4), bit32.lrotate(2 ^ 31, 1)}",
                "[2,4294967295,4160749568,1]",
            ),
        ] {
            assert_eq!(result(body), wanted, "{body}");
        }
    }

    #[test]
    fn the_version_of_the_site_decides_what_differs() {
        let body = "return {'' .. 4 / 2, tostring(4 / 2), os.execute('true'), (os.execute('exit 1')) or false}";
        assert_eq!(result_in("5.1", body), r#"["2","2",0,256]"#);
        assert_eq!(result_in("5.3", body), r#"["2.0","2.0",true,false]"#);
    }

    #[test]
    fn a_module_is_treated_like_the_script() {
        let module = "return {os.execute(\"true\") == true, \"\" .. 4 / 2}";
        let write =
            format!("local path = os.tmpname() local file = io.open(path, 'w') file:write([[{module}]]) file:close()");
        let body = format!("{write} package.path = path local found = require('any') os.remove(path) return found");
        assert_eq!(result(&body), r#"[true,"2"]"#);
    }

    #[test]
    fn an_error_names_the_line_of_the_script() {
        assert_eq!(result("return 1 / 2 .. job.qos"), "/e/s.lua:2: attempt to concatenate a nil value");
        assert_eq!(result("job.x = 1"), "/e/s.lua:2: no job.x");
        assert_eq!(result("return slurm.ESLURM_TYPO"), "/e/s.lua:2: no slurm.ESLURM_TYPO");
        assert_eq!(result("x = = 1"), "/e/s.lua:2: unexpected symbol near '='");
        assert!(result("slurm.log_user('%d', 'x')").starts_with("/e/s.lua:2: bad argument #2"));
    }

    #[test]
    fn memory_and_nesting_have_limits() {
        assert_eq!(result("return string.rep('x', 1 << 30)"), "not enough memory");
        assert_eq!(result("local t = {} t[1] = t return t"), "tables are nested too deeply");
    }
}
