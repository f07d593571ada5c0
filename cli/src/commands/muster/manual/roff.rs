//! Man pages, in the macros of man(7).

use muster_dialect::options::{Opt, Takes};

use super::command::{Command, Verb, spellings};
use crate::request::explanation;

const END: &str = "\
.SH SEE ALSO
.BR muster\\-controller (8),
.BR muster\\-noded (8),
and the guides in
.IR /usr/share/doc/muster/docs .
.I reference/compatibility.md
there lists the differences from Slurm.
";

pub(super) fn page(command: &Command) -> String {
    let Command { name, summary, synopsis, .. } = command;
    let mut page = head(name, 1, "commands", summary);
    page += &format!(".SH SYNOPSIS\n.B {name}\n{}\n", text(synopsis));
    page += &section("OPTIONS", command.options().map(option).collect());
    page += &section("COMMANDS", command.verbs.iter().map(verb).collect());
    page += &section("NOT SUPPORTED", command.refused().map(option).collect());
    page + END
}

/// The title and the section NAME. `number` and `subject` name the part of the manual.
pub(super) fn head(name: &str, number: u8, subject: &str, summary: &str) -> String {
    let (title, version) = (name.to_uppercase(), env!("CARGO_PKG_VERSION"));
    format!(
        ".TH {title} {number} \"\" \"Muster {version}\" \"Muster {subject}\"\n.nh\n.ad l\n.SH NAME\n{name} \\- {summary}\n"
    )
}

pub(super) fn section(title: &str, body: String) -> String {
    if body.is_empty() { body } else { format!(".SH {title}\n{body}") }
}

fn verb(verb: &Verb) -> String {
    let entry = format!(".TP\n\\fB{}\\fR\n{}\n", text(&verb.usage), text(&verb.about));
    let options: String = verb.options.iter().copied().map(option).collect();
    if options.is_empty() { entry } else { format!("{entry}.RS\n{options}.RE\n") }
}

fn option(opt: &Opt) -> String {
    let names: Vec<String> = spellings(opt).iter().map(|name| format!("\\fB{}\\fR", text(name))).collect();
    let value = match opt.takes {
        Takes::No => String::new(),
        Takes::Required => format!("=\\fI{}\\fR", text(opt.value)),
        Takes::Optional => format!("[=\\fI{}\\fR]", text(opt.value)),
    };
    format!(".TP\n{}{value}\n{}\n", names.join(", "), text(&explanation(opt)))
}

/// Text that roff prints as it is.
pub(super) fn text(plain: &str) -> String {
    let escaped = plain.replace('\\', "\\e").replace('-', "\\-").replace('\'', "\\(aq").replace('…', "...");
    if escaped.starts_with('.') { format!("\\&{escaped}") } else { escaped }
}
