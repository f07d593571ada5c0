//! The table of `muster adopt`.

use muster_dialect::conf::survey::{Effect, Verdict};
use serde_json::json;

use super::super::table::aligned;

/// Columns of the last cell of a row, and of a line of advice.
const CELL_WIDTH: usize = 84;
const LINE_WIDTH: usize = 116;

fn word(effect: Effect) -> &'static str {
    match effect {
        Effect::Error => "ERROR",
        Effect::NotEnforced => "NOT ENFORCED",
        Effect::Differs => "DIFFERS",
        Effect::Ignored => "ignored",
        Effect::Enforced => "enforced",
        Effect::Kept => "kept",
    }
}

/// Keys with the same verdict share a row. `verdicts` are sorted, and the gravest are printed last, next to the prompt.
pub(super) fn as_text(verdicts: &[Verdict], advice: &[String]) -> String {
    let mut rows = vec![["EFFECT", "FILE", "SETTINGS"].map(str::to_owned).to_vec()];
    let effects = verdicts.chunk_by(|a, b| a.effect == b.effect).rev();
    for group in effects.flat_map(|same| same.chunk_by(|a, b| (&a.file, &a.remark) == (&b.file, &b.remark))) {
        let names: Vec<&str> = group.iter().map(|verdict| &verdict.what[..]).collect();
        let parts = [names.join(", "), group[0].remark.clone()];
        let text = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(": ");
        let mut heads = [word(group[0].effect).to_owned(), group[0].file.clone()];
        rows.extend(
            wrapped(&text, CELL_WIDTH).into_iter().map(|line| [&std::mem::take(&mut heads)[..], &[line]].concat()),
        );
    }
    let points: String =
        advice.iter().map(|point| format!("- {}\n", wrapped(point, LINE_WIDTH).join("\n  "))).collect();
    let heading = if points.is_empty() { "" } else { "\nBefore the change-over:\n" };
    format!("{}{heading}{points}", aligned(&rows))
}

pub(super) fn as_json(verdicts: &[Verdict], advice: &[String]) -> String {
    let each = |it: &Verdict| json!({"effect": word(it.effect).to_lowercase(), "file": it.file, "what": it.what, "remark": it.remark});
    format!("{:#}\n", json!({"settings": verdicts.iter().map(each).collect::<Vec<_>>(), "advice": advice}))
}

fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut().filter(|line| line.len() + word.len() < width) {
            Some(line) => *line = format!("{line} {word}"),
            None => lines.push(word.to_owned()),
        }
    }
    lines
}
