//! docs/reference/muster.md is the help of all subcommands, and the keys and types of their JSON.
//! `deploy/renew` writes it.

use std::collections::BTreeMap;

use super::{Subcommand, help};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/muster.md");
/// Has the keys that the subcommands print on a cluster. `surface.sh` keeps it true.
const SURFACE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/operating/surface.txt");

const INTRODUCTION: &str = "\
# The muster command

<!-- written by a test of cli/ -->

`muster` has the commands that Slurm lacks. `muster COMMAND --help` prints a part of this page.

An option takes its value as `--name VALUE` or `--name=VALUE`, and cannot be shortened. Options may stand anywhere after
the first word. Words after `--` are not options.

The exit code is 0 after success, and 1 after a wrong command line, a refusal or another failure. A command that also reports
a finding by its exit code says so below.

`--json` prints one object. `config history`, `config versions` and `pki status` print a list of objects. `audit` and `watch`
print one object on each line, and the keys of `watch` depend on its [`event`](../operating/monitor.md#watch-changes). In the
tables, *in* names that event, or the key of a list of objects. A key that ends in `_ms` or `_s` has milliseconds or seconds,
since 1970 if it is a point in time. A value that does not apply may be `null`.
The [OpenAPI document](rest-operations.md) explains the keys of `status`, `why`, `audit`,
`fence` and `config history`.
";

#[test]
fn the_page_has_the_help_of_each_subcommand() {
    let mut groups: Vec<&str> = Subcommand::listed().map(Subcommand::group).collect();
    groups.sort_unstable();
    groups.dedup();
    let surface = std::fs::read_to_string(SURFACE).unwrap();
    let section = |group: &str| {
        format!("\n## {group}\n\n```text\n{}```\n{}", help::of_group(group).unwrap(), json_tables(group, &surface))
    };
    let page = INTRODUCTION.to_owned() + &groups.into_iter().map(section).collect::<String>();
    muster_golden::expect_file(PAGE, &page);
}

/// Subcommands with the same keys share a table.
fn json_tables(group: &str, surface: &str) -> String {
    let mut tables: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for it in Subcommand::listed().filter(|it| it.group() == group && it.options.iter().any(|opt| opt.long == "json")) {
        // Two forms of one subcommand differ in whether they have operands.
        let is_a_form = Subcommand::listed().filter(|other| other.name == it.name).count() > 1;
        let (name, title) = match it.required.first() {
            Some(option) if is_a_form && it.operands.is_empty() => {
                (format!("{}:", it.name), format!("{} --{option}", it.name))
            }
            _ if is_a_form => (format!("{} ", it.name), it.name.to_owned()),
            _ => (it.name.to_owned(), it.name.to_owned()),
        };
        tables.entry(json_rows(&name, surface)).or_default().push(format!("`{title} --json`"));
    }
    tables
        .iter()
        .map(|(rows, names)| format!("\n| in | type | keys of {} |\n|---|---|---|\n{rows}", names.join(" and ")))
        .collect()
}

/// A row for each object and type, from lines such as `type muster adopt site: settings.file string`.
fn json_rows(name: &str, surface: &str) -> String {
    let mut rows: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    let types = facts(&format!("type muster {name}"), surface);
    for path in facts(&format!("json muster {name}"), surface) {
        let of_key: Vec<&str> = types.iter().filter_map(|fact| fact.strip_prefix(path)?.strip_prefix(' ')).collect();
        assert_eq!(of_key.len(), 1, "surface.txt needs one type for {path} of muster {name}");
        let (object, key) = path.rsplit_once('.').unwrap_or(("", path));
        rows.entry((object, of_key[0])).or_default().push(key);
    }
    assert!(!rows.is_empty(), "surface.sh does not run muster {name} --json");
    rows.iter().map(|((object, kind), keys)| format!("| {object} | {kind} | `{}` |\n", keys.join("`, `"))).collect()
}

fn facts<'a>(start: &str, surface: &'a str) -> Vec<&'a str> {
    surface.lines().filter_map(|line| line.starts_with(start).then_some(line.split_once(": ")?.1)).collect()
}
