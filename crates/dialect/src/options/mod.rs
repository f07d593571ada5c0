//! Command lines, read as glibc's `getopt_long` reads them for Slurm's commands.
//!
//! The parser knows which options exist, whether they take a value, and glibc's error texts to the letter; what an
//! option means is the command's business. The tables hold everything that Slurm knows, so that a command can tell "not
//! built" from "no such option".

mod parse;
pub mod tables;

pub use parse::{Found, Hint, Operands, OptionError, OptionErrorKind, Parsed, parse};

/// Whether an option takes a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Takes {
    No,
    /// `-n 4`, `-n4`, `--ntasks 4`, `--ntasks=4`.
    Required,
    /// `-k`, `-koff`, `--exclusive`, `--exclusive=user`: the value is never the next word.
    Optional,
}

/// How this version handles an option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Support {
    Acts,
    /// Refused by name: an option is never accepted and ignored. Has the reason.
    Refused(&'static str),
    /// Accepted without effect, because its request is always fulfilled. Has the reason.
    Met(&'static str),
}

/// One option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Opt {
    /// Without dashes; empty for the few that have a letter only.
    pub long: &'static str,
    pub short: Option<char>,
    pub takes: Takes,
    /// The option that it means: its own name, or that of the option for which it is another spelling.
    pub means: &'static str,
    /// Its value as a word or a pattern; empty: it has none.
    pub value: &'static str,
    /// Description in one line; empty for commands that are not implemented.
    pub about: &'static str,
    pub support: Support,
    /// Whether it cannot be shortened. So an option that Slurm lacks makes no abbreviation ambiguous.
    pub is_exact: bool,
}

impl Opt {
    #[must_use]
    pub const fn long(long: &'static str, takes: Takes) -> Self {
        Self { long, short: None, takes, means: long, value: "", about: "", support: Support::Acts, is_exact: false }
    }

    #[must_use]
    pub const fn short(short: char, long: &'static str, takes: Takes) -> Self {
        Self { short: Some(short), ..Self::long(long, takes) }
    }

    /// For `--help`.
    #[must_use]
    pub const fn about(self, value: &'static str, about: &'static str) -> Self {
        Self { value, about, ..self }
    }

    #[must_use]
    pub const fn alias_of(self, means: &'static str) -> Self {
        Self { means, ..self }
    }

    #[must_use]
    pub const fn exact(self) -> Self {
        Self { is_exact: true, ..self }
    }

    #[must_use]
    pub const fn refused(self, why: &'static str) -> Self {
        Self { support: Support::Refused(why), ..self }
    }

    #[must_use]
    pub const fn met(self, why: &'static str) -> Self {
        Self { support: Support::Met(why), ..self }
    }

    /// Why it is refused; `None`: it is not.
    #[must_use]
    pub fn refusal(&self) -> Option<&'static str> {
        match self.support {
            Support::Refused(why) => Some(why),
            Support::Acts | Support::Met(_) => None,
        }
    }
}

/// The options of a command.
#[derive(Debug, Clone, Copy)]
pub struct Table {
    pub command: &'static str,
    pub options: &'static [Opt],
}

impl Table {
    /// Commands that run another command stop at the first operand, so that they do not
    /// read the options of the other one.
    #[must_use]
    pub fn operands(&self) -> Operands {
        match self.command {
            "srun" | "sbatch" | "salloc" => Operands::EndOptions,
            _ => Operands::Anywhere,
        }
    }

    /// Whether the command prints `Try "…"` after an error of its options. All do but these two.
    #[must_use]
    pub fn hint(&self) -> Hint {
        match self.command {
            "sacct" | "sstat" => Hint::None,
            _ => Hint::TryHelp,
        }
    }

    /// The exit code after an error in the options.
    #[must_use]
    pub fn exit_code_of_errors(&self) -> u8 {
        match self.operands() {
            Operands::EndOptions => 255,
            Operands::Anywhere if self.command == "swait" => 2,
            Operands::Anywhere => 1,
        }
    }

    /// Finds an option by its full name.
    #[must_use]
    pub fn find(&self, long: &str) -> Option<&'static Opt> {
        self.options.iter().find(|opt| opt.long == long && !long.is_empty())
    }

    /// The first option of a command line that this version refuses, and the reason.
    #[must_use]
    pub fn refused(&self, parsed: &Parsed) -> Option<(&'static str, &'static str)> {
        parsed.options.iter().find_map(|found| Some((found.means(), self.find(found.means())?.refusal()?)))
    }

    /// Finds an option by its letter. If several spellings share it, returns the option itself.
    #[must_use]
    pub fn find_short(&self, short: char) -> Option<&'static Opt> {
        let own = |opt: &&Opt| opt.short == Some(short) && (opt.long.is_empty() || opt.means == opt.long);
        self.options.iter().find(own)
    }
}
