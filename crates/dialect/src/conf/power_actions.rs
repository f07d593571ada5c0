//! `PowerAction` lines: programs of power saving that have a name.

use super::config::Config;
use super::diagnostics::Findings;
use super::fields::Fields;
use super::keys;
use super::lexer::Pair;
use super::power::PowerConf;

impl PowerConf {
    /// The path and the arguments of the action with this name.
    pub fn action(&self, name: &str) -> Option<&[String]> {
        self.actions.get(&name.to_ascii_lowercase()).map(Vec::as_slice)
    }

    /// The path for the value of a key such as `SuspendProgram`, which may name an action.
    pub fn path_of<'a>(&'a self, program: &'a str) -> &'a str {
        self.action(program).and_then(|words| words.first()).map_or(program, String::as_str)
    }
}

/// Reads one line. Older versions accept any values, so wrong ones only cause a warning.
pub(super) fn read(pairs: &[Pair], config: &mut Config, findings: &mut Findings) {
    let fields = Fields::read("PowerAction", pairs, keys::POWER_ACTION, findings);
    let Some(name) = fields.text("PowerAction") else { return };
    let at = fields.place("PowerAction");
    if config.reboot_program.as_ref().is_some_and(|program| program.eq_ignore_ascii_case(name)) {
        findings
            .unsupported(at, format!("PowerAction={name} is not supported as RebootProgram: name its program there"));
    }
    let words: Vec<String> = fields.text("Program").unwrap_or_default().split_whitespace().map(str::to_owned).collect();
    if words.is_empty() || !fields.text("Location").is_some_and(|location| location.eq_ignore_ascii_case("slurmctld")) {
        return findings
            .unsupported(at, format!("PowerAction={name} is not supported without Location=slurmctld and a Program"));
    }
    config.power.actions.insert(name.to_ascii_lowercase(), words);
}
