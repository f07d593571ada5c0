//! Finds the faults that a script shows without being run. A check must have no effect, and a script may do anything.

use mlua::Lua;
use muster_dialect::conf::extensions::{CLI_FILTER, ExtensionFile};

use crate::script::compile;

/// What `cli_filter.lua` must define.
pub const CLI_FILTER_FUNCTIONS: [&str; 3] =
    ["slurm_cli_setup_defaults", "slurm_cli_pre_submit", "slurm_cli_post_submit"];

/// With one of these, a script can define a function that its own text does not name.
const OTHER_SOURCES: [&str; 9] =
    ["require", "dofile", "loadfile", "load", "loadstring", "_G", "getfenv", "setfenv", "module"];

/// Compiles the script, and looks for the functions that it must define. A script that loads other code may get them from there.
pub fn check_script(file: &ExtensionFile) -> Result<(), String> {
    let lua = Lua::new();
    let code = compile(&lua, &file.path, &file.text)?.dump(true);
    if file.text.contains("_ENV") || OTHER_SOURCES.iter().any(|name| has_constant(&code, name)) {
        return Ok(());
    }
    let functions = if *file.extension == CLI_FILTER { &CLI_FILTER_FUNCTIONS } else { file.extension.functions };
    match functions.iter().find(|name| !has_constant(&code, name)) {
        Some(name) => Err(format!("{}: the function {name} is missing", file.path)),
        None => Ok(()),
    }
}

/// Stripped code has the name of each global that it uses, and neither comments nor the names of locals. Lua 5.4 writes a
/// short string after one byte, which has its length plus one and the highest bit.
fn has_constant(code: &[u8], name: &str) -> bool {
    let constant = [&[0x81 + name.len() as u8], name.as_bytes()].concat();
    code.windows(constant.len()).any(|bytes| bytes == constant)
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::extensions::{Extension, JOB_SUBMIT};

    use super::*;

    fn check(extension: &'static Extension, text: &str) -> Result<(), String> {
        check_script(&ExtensionFile { extension, path: "/e/s.lua".to_owned(), text: text.to_owned() })
    }

    fn with_submit(rest: &str) -> Result<(), String> {
        check(&JOB_SUBMIT, &format!("function slurm_job_submit() end\n{rest}"))
    }

    #[test]
    fn a_function_that_the_script_cannot_define_is_missing() {
        for rest in [
            "",
            "-- function slurm_job_modify() end",
            "local function slurm_job_modify() end",
            "function slurm_job_modifyy() upload() end",
        ] {
            assert_eq!(with_submit(rest).unwrap_err(), "/e/s.lua: the function slurm_job_modify is missing", "{rest}");
        }
        assert!(check(&CLI_FILTER, "").unwrap_err().contains("slurm_cli_setup_defaults"));
    }

    #[test]
    fn a_script_that_may_define_its_functions_passes_and_is_not_run() {
        for rest in [
            "slurm_job_modify = slurm_job_submit error('it was run')",
            "local function define() function slurm_job_modify() end end define()",
            "require 'rules'",
            "_G['slurm_job_' .. 'modify'] = print",
            "_ENV['slurm_job_' .. 'modify'] = print",
        ] {
            assert_eq!(with_submit(rest), Ok(()), "{rest}");
        }
    }
}
