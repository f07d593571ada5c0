//! What a subcommand of `muster` takes and does.

use muster_dialect::options::{Opt, Takes};

use super::Arguments;

/// The option of all subcommands that print for programs.
pub(in super::super) const JSON: Opt = flag("json", "print JSON");

/// One row of the table.
pub(in super::super) struct Subcommand {
    /// The words after `muster`, such as `token create`. Subcommands with the same first word are a group.
    pub(in super::super) name: &'static str,
    /// As in a synopsis: `[…]` may be missing, and `…...` may be repeated.
    pub(in super::super) operands: &'static str,
    /// One line. Empty for another spelling of a subcommand, which no help lists.
    pub(in super::super) about: &'static str,
    /// Paragraphs for the help of the group.
    pub(in super::super) details: &'static str,
    /// Exit codes that report a finding. Every subcommand also exits with 1 if it fails.
    pub(in super::super) exit_codes: &'static str,
    pub(in super::super) options: &'static [Opt],
    /// The options that must be given.
    pub(super) required: &'static [&'static str],
    /// All words after the name are operands, because they are for another program.
    pub(super) passes_options: bool,
    /// The operands are a command line, so the options end at the first of them.
    pub(super) runs_command: bool,
    /// Returns the exit code.
    pub(in super::super) run: fn(&Arguments<'_>) -> u8,
}

impl Subcommand {
    pub(in super::super) const fn new(name: &'static str, run: fn(&Arguments<'_>) -> u8) -> Self {
        Self {
            name,
            operands: "",
            about: "",
            details: "",
            exit_codes: "",
            options: &[],
            required: &[],
            passes_options: false,
            runs_command: false,
            run,
        }
    }

    pub(in super::super) const fn about(self, operands: &'static str, about: &'static str) -> Self {
        Self { operands, about, ..self }
    }

    pub(in super::super) const fn details(self, details: &'static str) -> Self {
        Self { details, ..self }
    }

    pub(in super::super) const fn exit_codes(self, exit_codes: &'static str) -> Self {
        Self { exit_codes, ..self }
    }

    pub(in super::super) const fn options(self, options: &'static [Opt]) -> Self {
        Self { options, ..self }
    }

    pub(in super::super) const fn required(self, required: &'static [&'static str]) -> Self {
        Self { required, ..self }
    }

    pub(in super::super) const fn passes_options(self) -> Self {
        Self { passes_options: true, ..self }
    }

    pub(in super::super) const fn runs_command(self) -> Self {
        Self { runs_command: true, ..self }
    }

    /// The subcommands that help lists, in its order.
    pub(in super::super) fn listed() -> impl Iterator<Item = &'static Self> + Clone {
        Self::all().filter(|it| it.is_listed())
    }

    /// Whether help lists it. It does not list other spellings of a subcommand.
    pub(super) fn is_listed(&self) -> bool {
        !self.about.is_empty()
    }

    pub(super) fn all() -> impl Iterator<Item = &'static Self> + Clone {
        super::super::SECTIONS.iter().flat_map(|(_, tables)| tables.iter().copied().flatten())
    }

    pub(super) fn group(&self) -> &'static str {
        self.name.split(' ').next().unwrap_or(self.name)
    }

    /// The name, the operands and the options, such as `drain NODES [--why TEXT] [--wait]`.
    pub(in super::super) fn synopsis(&self) -> String {
        let option =
            |opt: &Opt| if self.required.contains(&opt.long) { spelling(opt) } else { format!("[{}]", spelling(opt)) };
        if self.runs_command {
            let options: Vec<String> = self.options.iter().map(option).collect();
            return format!("{} {} {}", self.name, options.join(" "), self.operands);
        }
        std::iter::once(self.head()).chain(self.options.iter().map(option)).collect::<Vec<_>>().join(" ")
    }

    /// The name, the operands and the required options, such as `simulate --faults FILE`.
    pub(super) fn shortest_form(&self) -> String {
        let required = self.options.iter().filter(|opt| self.required.contains(&opt.long));
        std::iter::once(self.head()).chain(required.map(spelling)).collect::<Vec<_>>().join(" ")
    }

    /// The name and the operands.
    fn head(&self) -> String {
        format!("{} {}", self.name, self.operands).trim_end().to_owned()
    }

    pub(super) fn takes_operands(&self, count: usize) -> bool {
        let operands = self.operands.split_whitespace();
        let least = operands.clone().filter(|word| !word.starts_with('[')).count();
        count >= least && (count <= operands.count() || self.operands.contains("..."))
    }
}

/// An option without a value.
pub(in super::super) const fn flag(long: &'static str, about: &'static str) -> Opt {
    Opt::long(long, Takes::No).about("", about)
}

/// An option with a value, as `--name VALUE` or `--name=VALUE`.
pub(in super::super) const fn valued(long: &'static str, value: &'static str, about: &'static str) -> Opt {
    Opt::long(long, Takes::Required).about(value, about)
}

/// `--why TEXT`.
pub(super) fn spelling(opt: &Opt) -> String {
    format!("--{} {}", opt.long, opt.value).trim_end().to_owned()
}
