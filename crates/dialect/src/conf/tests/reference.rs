//! The tables of keys in docs/reference/configuration.md. `deploy/renew` writes them.

use crate::conf::keys::without_effect::Consequence;
use crate::conf::{FENCE_KEYS, FenceKey, Key, Severity, Support};
use crate::conf::{burst_buffer, energy, parameters, topology_yaml};
use crate::conf::{cgroup, gres, job_container, keys, mpi, node_features, obsolete, oci, topology, unsupported};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/configuration.md");
const MARK: &str = "<!-- the rest is written by a test of crates/dialect/ -->\n";

#[test]
fn the_page_has_each_key_and_its_effect() {
    let known = std::fs::read_to_string(PAGE).unwrap();
    let (start, _) = known.split_once(MARK).expect("the page has the mark");
    let page = [start, MARK, &fence_conf(), &slurm_conf(), &other_files()].concat();
    muster_golden::expect_file(PAGE, &page);
}

fn fence_conf() -> String {
    let row = |(key, meaning): &FenceKey| [code(key.name), code(key.default), (*meaning).to_owned()];
    let head = ["key", "default", "meaning"];
    FENCE_KEYS.map(|(title, rows)| table(&format!("### {title}"), head, rows.iter().map(row))).concat()
}

fn slurm_conf() -> String {
    let lines = keys::LINES.map(|(name, keys)| key_table(&format!("### {name} lines"), keys));
    let unsupported = unsupported::UNSUPPORTED.iter().map(|(key, value, severity, instead)| {
        let finding = if *severity == Severity::Error { "error" } else { "warning" };
        [code(&format!("{key}={value}")), format!("{finding}: {instead}")]
    });
    let obsolete = obsolete::OBSOLETE.iter().map(|key| [code(key.name), key.instead.to_owned()]);
    key_table("## slurm.conf", keys::GLOBAL)
        + &lines.concat()
        + &words()
        + &without_effect("### Without effect, and harmless", "why", false)
        + &without_effect("### Without effect, and different from Slurm", "what changes", true)
        + &table("### Values that are not supported", ["value", "result"], unsupported)
        + &table("### Obsolete keys", ["key", "is"], obsolete)
}

fn words() -> String {
    let row = |word: &parameters::Word| {
        [code(word.key), code(word.name), word.takes.to_string(), code(word.default), word.help.to_owned()]
    };
    table("### Options that take effect", ["in", "option", "is", "default", "meaning"], parameters::ALL.iter().map(row))
}

fn without_effect(heading: &str, column: &str, differs: bool) -> String {
    let row = |(names, consequence): &(&str, Consequence)| match (consequence, differs) {
        (Consequence::Harmless(text), false) | (Consequence::Differs(text), true) => {
            let names: Vec<String> = names.split(' ').map(|name| code(&name.replace(',', ", "))).collect();
            Some([names.join("; "), (*text).to_owned()])
        }
        _ => None,
    };
    table(heading, ["keys and options", column], keys::without_effect::ROWS.iter().filter_map(row))
}

fn other_files() -> String {
    let row = |(name, support): &(&str, Support)| [code(name), effect(name, *support)];
    let others = ["all others", "no"].map(str::to_owned);
    let files = [("cgroup", cgroup::CGROUP), ("gres", gres::GRES), ("oci", oci::OCI), ("topology", topology::TOPOLOGY)];
    files.map(|(name, keys)| key_table(&format!("## {name}.conf"), keys)).concat()
        + &key_table("## mpi.conf", mpi::KEYS)
        + &key_table("## job_container.conf", job_container::KEYS)
        + &table(
            "## helpers.conf",
            ["key", "takes effect"],
            node_features::KEYS.iter().map(|key| [code(key), "yes".into()]),
        )
        + &table("## burst_buffer.conf", ["key", "takes effect"], burst_buffer::KEYS.iter().map(row))
        + &table("## acct_gather.conf", ["key", "takes effect"], energy::KEYS.iter().map(row).chain([others]))
        + &table("## topology.yaml", ["key", "takes effect"], topology_yaml_rows())
}

fn topology_yaml_rows() -> impl Iterator<Item = [String; 2]> {
    let acted = topology_yaml::KEYS.into_iter();
    acted
        .map(|key| [code(key), "yes".into()])
        .chain(topology_yaml::REFUSED_KEYS.map(|key| [code(key), "refused".into()]))
}

/// Only some tables know the defaults of their keys.
fn key_table(heading: &str, keys: &[Key]) -> String {
    if keys.iter().all(|key| key.default.is_empty()) {
        return table(heading, ["key", "takes effect"], keys.iter().map(|key| [code(key.name), key_effect(key)]));
    }
    table(
        heading,
        ["key", "default", "takes effect"],
        keys.iter().map(|key| [code(key.name), code(key.default), key_effect(key)]),
    )
}

fn key_effect(key: &Key) -> String {
    effect(key.name, key.acted_words().map_or(key.support, |words| Support::ActedWords(words.leak())))
}

fn effect(name: &str, support: Support) -> String {
    let is_supported = |word: &&str| !unsupported::UNSUPPORTED.iter().any(|row| (row.0, row.1) == (name, *word));
    match support {
        // It has a check of its own.
        Support::Acted if name == "ArchiveScript" => "refused".to_owned(),
        Support::Acted => "yes".to_owned(),
        Support::ActedWords([]) => "no".to_owned(),
        Support::ActedWords(words) => {
            format!("only {}", words.iter().copied().filter(is_supported).map(code).collect::<Vec<_>>().join(", "))
        }
        Support::Inert => "no".to_owned(),
        Support::InertGuard => "**not enforced**".to_owned(),
    }
}

fn table<const N: usize>(heading: &str, head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: String = rows.map(|cells| format!("| {} |\n", cells.join(" | "))).collect();
    format!("\n{heading}\n\n| {} |\n|{}\n{rows}", head.join(" | "), "---|".repeat(N))
}

fn code(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("`{text}`") }
}
