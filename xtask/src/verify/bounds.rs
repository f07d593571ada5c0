//! The limits for all external input, taken from the code. `cargo xtask bounds` prints them, and each must have a reason.

use std::path::Path;

use anyhow::Result;

use super::files;

/// The crates whose code reads external input.
const FOLDERS: &[(&str, &str)] = &[
    ("model/src", "The replicated state: every controller applies it"),
    ("controller/src", "Controllers"),
    ("crates/channel/src", "Connections and credentials"),
    ("raft-store/src", "The log and the disk"),
    ("noded/src", "Nodes"),
    ("crates/proto/src", "Stored bytes"),
    ("crates/dialect/src", "Slurm's languages"),
];

/// One line for each limit without a comment.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for (folder, _) in FOLDERS {
        for (file, bound) in bounds_in(&root.join(folder))? {
            if bound.what.is_empty() {
                found.push(format!("{folder}/{file}: {} has no comment with its reason", bound.name));
            }
        }
    }
    Ok(found)
}

/// A table in Markdown for each crate.
pub(super) fn text(root: &Path) -> Result<String> {
    let mut text = "# Bounds\n".to_owned();
    for (folder, title) in FOLDERS {
        text += &format!("\n## {title}\n\n| what | bound | in `{folder}` |\n|---|---|---|\n");
        for (file, bound) in bounds_in(&root.join(folder))? {
            text += &bound.row(&file);
        }
    }
    Ok(text)
}

/// Each limit below `folder`, with its file.
fn bounds_in(folder: &Path) -> Result<Vec<(String, Bound)>> {
    let mut found = Vec::new();
    for path in files(folder, "rs")? {
        let shown = path.strip_prefix(folder).unwrap_or(&path).display().to_string();
        if !shown.contains("test") {
            let code = std::fs::read_to_string(&path)?;
            found.extend(bounds(&code).into_iter().map(|bound| (shown.clone(), bound)));
        }
    }
    Ok(found)
}

#[derive(Debug, PartialEq)]
struct Bound {
    what: String,
    name: String,
    value: String,
}

impl Bound {
    fn row(&self, file: &str) -> String {
        let what = self.what.replace('|', "\\|").replace(['[', ']'], "");
        let bound = format!("`{}` {}", self.name, self.value.replace('|', "\\|"));
        format!("| {what} | {} | `{file}` |\n", bound.trim_end())
    }
}

/// Constants whose name contains `_MAX`, and the entries in tables of limits.
fn bounds(code: &str) -> Vec<Bound> {
    let code = code.split("#[cfg(test)]\nmod ").next().unwrap_or_default();
    let (mut found, mut comment) = (Vec::new(), String::new());
    let mut lines = code.lines().map(str::trim);
    while let Some(line) = lines.next() {
        if let Some(text) = line.strip_prefix("///") {
            comment = format!("{comment}{text}").trim().to_owned();
            continue;
        }
        let mut whole = line.to_owned();
        if is_bound(&whole) {
            while !whole.ends_with(';') {
                let Some(next) = lines.next() else { break };
                whole = format!("{whole} {next}");
            }
            found.extend(constant(&whole, &comment));
        }
        found.extend(row_of_table(line));
        comment.clear();
    }
    found
}

fn is_bound(line: &str) -> bool {
    let name = line.split_once("const ").and_then(|(_, rest)| rest.split_once(':')).map(|(name, _)| name);
    name.is_some_and(|name| name.ends_with("_MAX") || name.contains("_MAX_"))
}

fn constant(line: &str, comment: &str) -> Option<Bound> {
    let (name, rest) = line.split_once("const ")?.1.split_once(':')?;
    let value = rest.split_once('=')?.1.trim().trim_end_matches(';');
    Some(Bound { what: comment.to_owned(), name: name.to_owned(), value: value.to_owned() })
}

/// `bound!("comment", NOTE_BYTES_MAX, SHOWN, …)` of the model's tables.
fn row_of_table(line: &str) -> Option<Bound> {
    let rest = line.strip_prefix("bound!(\"")?;
    let (what, rest) = rest.split_once("\", ")?;
    let name = rest.split(',').next()?.to_owned();
    Some(Bound { what: format!("Of a job: {what}."), name, value: String::new() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_bound_has_a_reason() {
        let breaches = breaches(&super::super::root()).expect("the tree can be read");
        assert!(breaches.is_empty(), "{}", breaches.join("\n"));
    }

    #[test]
    fn a_bound_is_found_with_its_comment_and_other_constants_are_not() {
        let code = "/// Jobs of\n/// one user.\npub(super) const JOBS_MAX: usize =\n    5 * 2;\n/// No.\nconst PAUSE: u8 = 1;\n";
        let jobs = Bound { what: "Jobs of one user.".into(), name: "JOBS_MAX".into(), value: "5 * 2".into() };
        assert_eq!(bounds(code), [jobs]);
    }
}
