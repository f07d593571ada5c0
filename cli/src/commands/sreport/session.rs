//! The commands of sreport: one on the command line, or one on each line of standard input.

use std::io::{IsTerminal, stdin};

use muster_dialect::options::tables::SREPORT;
use muster_dialect::options::{Found, Parsed};

use super::kind::means;
use super::print_report;
use super::units::Units;
use crate::connect::{LineTooLong, Reporter, to_stdout, typed_line};
use crate::listing::QueryError;
use crate::request::{help, split_line, version};

const PROMPT: &str = "sreport: ";

/// A command that is no report.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keyword {
    Exit,
    Help,
    /// There are no federations, so every report is local.
    Local,
    Nonparsable,
    Parsable,
    Quiet,
    Time,
    Verbose,
    Version,
}

/// Each name with the least letters that mean it.
const KEYWORDS: [(&str, usize, Keyword); 11] = [
    ("exit", 1, Keyword::Exit),
    ("help", 2, Keyword::Help),
    ("local", 3, Keyword::Local),
    ("nonparsable", 4, Keyword::Nonparsable),
    ("parsable", 8, Keyword::Parsable),
    ("parsable2", 9, Keyword::Parsable),
    ("quiet", 4, Keyword::Quiet),
    ("quit", 4, Keyword::Exit),
    ("time", 1, Keyword::Time),
    ("verbose", 4, Keyword::Verbose),
    ("version", 4, Keyword::Version),
];

pub(super) struct Session {
    /// The options so far. The operands are the words of the last command.
    parsed: Parsed,
    reporter: Reporter,
    is_over: bool,
}

impl Session {
    /// The exit code is 1 if any command has failed.
    pub(super) fn run(parsed: Parsed, reporter: Reporter) -> u8 {
        let mut session = Self { parsed, reporter, is_over: false };
        if !session.parsed.operands.is_empty() {
            return session.run_command();
        }
        let mut code = 0;
        while !session.is_over {
            let line = match next_line() {
                Ok(Some(line)) => line,
                Ok(None) => break,
                Err(why) => return QueryError::Value(why.to_string()).report(reporter),
            };
            let words = split_line(&line);
            match words.first() {
                None => continue,
                Some(word) if word.starts_with('#') => continue,
                Some(word) if word == "!!" => {}
                Some(_) => session.parsed.operands = words,
            }
            code = code.max(session.run_command());
        }
        code
    }

    fn run_command(&mut self) -> u8 {
        let Some(word) = self.parsed.operands.first() else { return 0 };
        let Some((name, _, keyword)) = KEYWORDS.into_iter().find(|(name, least, _)| means(word, name, *least)) else {
            return print_report(&self.parsed, self.reporter);
        };
        match self.run_keyword(name, keyword) {
            Ok(text) => u8::from(!to_stdout(&text)),
            Err(error) => error.report(self.reporter),
        }
    }

    /// Returns the text to print.
    fn run_keyword(&mut self, name: &str, keyword: Keyword) -> Result<String, QueryError> {
        self.is_over = keyword == Keyword::Exit;
        match (keyword, self.parsed.operands.get(1).cloned()) {
            (Keyword::Time, None) => return Err(QueryError::Bare(format!("too few arguments for keyword:{name}"))),
            (Keyword::Time, unit) => {
                Units::read(unit.as_deref())?;
                self.add_option(name, unit);
            }
            (_, Some(_)) => return Err(QueryError::Bare(format!("too many arguments for keyword:{name}"))),
            (Keyword::Exit | Keyword::Local, None) => {}
            (Keyword::Help, None) => return Ok(help(&SREPORT)),
            (Keyword::Version, None) => return Ok(format!("{}\n", version::SLURM)),
            (Keyword::Quiet, None) => self.reporter.verbosity = -1,
            (Keyword::Verbose, None) => self.reporter.verbosity = 1,
            (Keyword::Nonparsable, None) => self.forget_parsable(),
            (Keyword::Parsable, None) => {
                self.forget_parsable();
                self.add_option(name, None);
            }
        }
        Ok(String::new())
    }

    fn forget_parsable(&mut self) {
        self.parsed.options.retain(|found| !found.means().starts_with("parsable"));
    }

    fn add_option(&mut self, name: &str, value: Option<String>) {
        let opt = SREPORT.find(name).expect("the keyword is the name of an option");
        self.parsed.options.push(Found { opt, value });
    }
}

/// Prompts for a line. `None`: the input has ended, or no process reads the output.
fn next_line() -> Result<Option<String>, LineTooLong> {
    if !to_stdout(PROMPT) {
        return Ok(None);
    }
    let line = typed_line()?;
    // In a script, Slurm repeats the line.
    if line.is_none() || !stdin().is_terminal() {
        let _closed = to_stdout(&format!("{}\n", line.as_deref().unwrap_or_default()));
    }
    Ok(line)
}
