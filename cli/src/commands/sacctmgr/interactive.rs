//! Without a command: lines from standard input, one command each, until `exit` or the end.

use std::io::{IsTerminal, stdin};

use muster_dialect::text::{NOT_TEXT, has_bad_byte};

use super::input;
use super::session::Session;
use super::stop::Stop;
use super::verb;
use crate::connect::to_stdout;
use crate::request::split_line;

const PROMPT: &str = "sacctmgr: ";

/// The exit code is 1 if any command failed.
pub(super) fn run(mut session: Session) -> u8 {
    let is_terminal = stdin().is_terminal();
    let (mut code, mut last) = (0, Vec::new());
    loop {
        let read = if to_stdout(PROMPT) { input::line() } else { Ok(None) };
        let Ok(Some(line)) = read else {
            let _closed = to_stdout("\n");
            return read.map_or_else(|why| Stop::error(format!("sacctmgr: error: {why}")).report(), |_| code);
        };
        // In a script, Slurm repeats the line.
        if !is_terminal && !to_stdout(&format!("{line}\n")) {
            return 1;
        }
        let mut words = split_line(&line);
        if words.first().is_some_and(|word| word == "!!") {
            words = std::mem::take(&mut last);
        }
        match words.first().map(|word| word.to_ascii_lowercase()).as_deref() {
            Some("exit" | "quit") => return code,
            Some("quiet") => session.reporter.verbosity = -1,
            Some("verbose") => session.reporter.verbosity = 1,
            Some("readonly") => session.readonly = true,
            Some("associations") if words.len() == 1 => session.associations = true,
            Some(word) if word.starts_with('#') => {}
            None => {}
            Some(_) if has_bad_byte(&line) => code = Stop::error(format!(" The line {NOT_TEXT}")).report(),
            Some(_) => code = code.max(verb::run(&session, &words)),
        }
        last = words;
    }
}
