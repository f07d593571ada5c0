//! docs/reference/muster.md is the help of all subcommands. `MUSTER_RENEW=1 cargo test -p muster-cli reference` writes it.

use super::{Subcommand, help};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/muster.md");

const INTRODUCTION: &str = "\
# The muster command

<!-- written by a test of cli/ -->

`muster` has the commands that Slurm lacks. `muster COMMAND --help` prints a part of this page.

An option takes its value as `--name VALUE` or `--name=VALUE`, and cannot be shortened. Options may stand anywhere after
the first word. Words after `--` are not options.
";

#[test]
fn the_page_has_the_help_of_each_subcommand() {
    let mut groups: Vec<&str> = Subcommand::listed().map(Subcommand::group).collect();
    groups.sort_unstable();
    groups.dedup();
    let section = |group: &str| format!("\n## {group}\n\n```text\n{}```\n", help::of_group(group).unwrap());
    let page = INTRODUCTION.to_owned() + &groups.into_iter().map(section).collect::<String>();
    if std::env::var_os("MUSTER_RENEW").is_some() {
        return std::fs::write(PAGE, page).unwrap();
    }
    assert!(std::fs::read_to_string(PAGE).unwrap() == page, "MUSTER_RENEW=1 renews docs/reference/muster.md");
}
