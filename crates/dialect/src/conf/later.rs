//! Settings that Slurm 26.11 has added. Muster follows 26.05, so they have no effect, but they are no typing mistakes.

use super::diagnostics::Findings;
use super::lexer::Pair;
use Verdict::{Ignored, Unsupported};

#[derive(Clone, Copy)]
enum Verdict {
    Unsupported,
    Ignored,
}

/// A key, or one of its words.
struct Row {
    key: &'static str,
    /// Empty: the whole key is new.
    word: &'static str,
    verdict: Verdict,
    /// What holds in Muster.
    instead: &'static str,
    /// The word of 26.05 that counts in its place. Empty: none.
    replacement: &'static str,
}

const fn row(key: &'static str, word: &'static str, verdict: Verdict, instead: &'static str) -> Row {
    Row { key, word, verdict, instead, replacement: "" }
}

const ROWS: &[Row] = &[
    row("AccountingStoreFlags", "job_kv", Unsupported, "jobs have no --kv"),
    Row {
        replacement: "rsmi",
        ..row("AutoDetect", "amd", Unsupported, "it counts as rsmi, which needs AMD's library")
    },
    row("ConstrainDeviceMemory", "", Unsupported, "the memory of devices has no limit"),
    row("DefSegmentSize", "", Unsupported, "only a job with --segment has segments"),
    row("LogTimeFormat", "omit", Ignored, "it only shapes Slurm's logs"),
    row("MaxDrainedTres", "", Unsupported, "it sets no limit"),
    row("RelayIODefaultEnabled", "", Unsupported, "the output of jobs is not relayed"),
    row("RelayIOPlugin", "", Unsupported, "the output of jobs is not relayed"),
    row("SelectTypeParameters", "CR_NO_DIST_TOPO", Unsupported, "tasks are distributed as without it"),
    row("SerializerPlugins", "", Ignored, "JSON and YAML are built in"),
];

/// Reports the key if it is one of 26.11. Returns whether it is.
pub(super) fn report_key(pair: &Pair, findings: &mut Findings) -> bool {
    let Some(row) = find(&pair.key, "") else { return false };
    report(row, pair, findings);
    true
}

/// Reports the words of 26.11, and returns the value without them. `None`: it has none of them.
pub(super) fn take_words(pair: &Pair, findings: &mut Findings) -> Option<String> {
    let row_of = |word: &str| find(&pair.key, word.trim()).filter(|row| !row.word.is_empty());
    pair.value.split(',').find_map(row_of)?;
    let mut kept = Vec::new();
    for word in pair.value.split(',') {
        let Some(row) = row_of(word) else {
            kept.push(word);
            continue;
        };
        report(row, pair, findings);
        kept.push(row.replacement);
    }
    kept.retain(|word| !word.is_empty());
    Some(kept.join(","))
}

fn find(key: &str, word: &str) -> Option<&'static Row> {
    ROWS.iter().find(|row| row.key.eq_ignore_ascii_case(key) && row.word.eq_ignore_ascii_case(word))
}

fn report(row: &Row, pair: &Pair, findings: &mut Findings) {
    let Row { key, word, verdict, instead, .. } = row;
    let equals = if word.is_empty() { "" } else { "=" };
    let what = format!("{key}{equals}{word} of Slurm 26.11");
    match verdict {
        Unsupported => findings.unsupported(pair.key_at, format!("{what} is not supported by this version: {instead}")),
        Ignored => findings.ignored(pair.key_at, format!("{what} is ignored: {instead}")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::survey::{Effect, of_keys};
    use super::super::{Parsed, Stored, parse};

    fn with(slurm: &str, cgroup: &str, gres: &str) -> Parsed {
        let root = format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n\nPartitionName=p Nodes=n\n{slurm}\n");
        let files = [("slurm", root.as_str()), ("cgroup", cgroup), ("gres", gres)];
        parse(&Stored(&files.map(|(name, text)| (format!("/e/{name}.conf"), text.to_owned()))), "/e/slurm.conf")
    }

    #[test]
    fn a_setting_of_26_11_has_its_effect_and_is_no_error() {
        let cases = [
            (with("DefSegmentSize=4", "", ""), Effect::Differs),
            (with("PartitionName=q Nodes=n DefSegmentSize=4", "", ""), Effect::Differs),
            (with("AccountingStoreFlags=job_comment,job_kv", "", ""), Effect::Differs),
            (with("SelectTypeParameters=CR_Core,CR_NO_DIST_TOPO", "", ""), Effect::Differs),
            (with("LogTimeFormat=omit", "", ""), Effect::Ignored),
            (with("serializerplugins=serializer/json", "", ""), Effect::Ignored),
            (with("", "ConstrainDeviceMemory=yes", ""), Effect::Differs),
            (with("", "", "AutoDetect=amd"), Effect::Differs),
        ];
        for (parsed, effect) in cases {
            let named = of_keys(&parsed).into_iter().find(|it| it.remark.contains("of Slurm 26.11"));
            assert_eq!(named.map(|it| it.effect), Some(effect), "{:?}", parsed.diagnostics);
        }
    }

    #[test]
    fn the_other_words_of_a_list_stay_and_a_typing_mistake_is_still_an_error() {
        let config = with("SelectTypeParameters=CR_NO_DIST_TOPO,CR_Core_Memory", "", "").config.unwrap();
        assert!(config.select_parameters.memory);
        assert!(with("DefSegmentSzie=4", "", "").config.is_none());
    }
}
