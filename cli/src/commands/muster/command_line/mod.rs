//! The command line of `muster`. Each subcommand is one [`Subcommand`] beside its code. Parsing, `--help`, the man page,
//! completions and docs/reference/muster.md follow from these rows, so no subcommand reads words itself.

mod arguments;
pub(super) mod help;
#[cfg(test)]
mod reference;
mod subcommand;

pub(super) use self::arguments::Arguments;
pub(super) use self::subcommand::{JSON, Subcommand, flag, valued};
