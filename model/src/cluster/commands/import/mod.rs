//! `Import`: the history, the usage and the next job id of another site (docs/adr/0038).

mod command;
mod reports;
mod runs;
mod stage;
