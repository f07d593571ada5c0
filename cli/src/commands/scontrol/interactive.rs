//! Without a command: lines from standard input, one command each, until `exit` or the end.

use std::io::{IsTerminal, stdin};

use super::{Control, verb};
use crate::connect::{to_stdout, typed_line};
use crate::request::split_line;

/// As in Slurm, the exit code says whether any command has failed.
pub(super) fn run(mut control: Control) -> u8 {
    let prompt = stdin().is_terminal();
    let mut code = 0;
    let mut words = Vec::new();
    loop {
        if prompt && !to_stdout("scontrol: ") {
            return code;
        }
        let line = match typed_line() {
            Ok(Some(line)) => line,
            Ok(None) => return code,
            Err(why) => return control.fail(&why.to_string()),
        };
        // `!!` repeats the previous command.
        if line.trim() != "!!" {
            words = split_line(&line);
        }
        match words.first().map(|word| word.to_ascii_lowercase()).as_deref() {
            Some("exit" | "quit") => return code,
            Some("oneliner") => control.form.one_line = true,
            Some("details") => control.form.details = true,
            Some("quiet") => control.reporter.verbosity = -1,
            Some("verbose") => control.reporter.verbosity = 1,
            Some("hide") => control.hide = true,
            Some("all") => (control.hide, control.all) = (false, true),
            None => {}
            Some(_) => code = code.max(verb::run(&control, &words)),
        }
    }
}
