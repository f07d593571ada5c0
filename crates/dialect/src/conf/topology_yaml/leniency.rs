//! Slurm converts a value of another type, and passes over keys that it does not know. This gives a file the strict form.

use std::collections::BTreeMap;

use super::KEYS;
use crate::loose::Loose::{self, Flag, List, Members, Text};
use crate::loose::Number;

/// Changes the entries of a file in place, and returns the keys that it has removed.
pub(super) fn make_strict(file: &mut Loose) -> Vec<String> {
    let mut unknown = Vec::new();
    for entry in objects(file) {
        convert_members(entry, "", &mut unknown);
        let has_members = |key: &&str| matches!(entry.get(*key), Some(Members(members)) if !members.is_empty());
        let has_kind = ["tree", "block", "ring", "torus3d", "flat"].iter().any(has_members);
        if !has_kind && matches!(entry.get("flat"), Some(Members(_))) {
            entry.insert("flat".to_owned(), Flag(true));
        }
    }
    unknown
}

/// Those of a list.
fn objects(value: &mut Loose) -> impl Iterator<Item = &mut BTreeMap<String, Loose>> {
    let items = if let List(items) = value { &mut items[..] } else { &mut [] };
    items.iter_mut().filter_map(|item| if let Members(members) = item { Some(members) } else { None })
}

/// `above`: the path of the object, as in [`KEYS`].
fn convert_members(members: &mut BTreeMap<String, Loose>, above: &str, unknown: &mut Vec<String>) {
    members.retain(|key, value| {
        let path = format!("{above}{key}");
        let is_known = KEYS.contains(&path.as_str()) || super::REFUSED_KEYS.contains(&path.as_str());
        if is_known {
            convert(value, &path, unknown)
        } else {
            unknown.push(path)
        }
        is_known
    });
}

fn convert(value: &mut Loose, path: &str, unknown: &mut Vec<String>) {
    match (path, &mut *value) {
        ("tree" | "block", Members(members)) => convert_members(members, &format!("{path}."), unknown),
        ("tree.switches" | "block.blocks", _) => {
            objects(value).for_each(|members| convert_members(members, &format!("{path}[]."), unknown))
        }
        ("block.block_sizes", List(sizes)) => sizes.iter_mut().for_each(make_number),
        ("block.block_sizes", Loose::Number(_) | Text(_)) => {
            make_number(value);
            *value = List(vec![std::mem::take(value)]);
        }
        ("cluster_default" | "flat", Loose::Number(_) | Text(_)) => make_flag(value),
        _ => {}
    }
}

fn make_number(value: &mut Loose) {
    if let Text(text) = value
        && let Ok(number) = text.trim().parse::<u32>()
    {
        *value = Loose::Number(Number(number.into()));
    }
}

fn make_flag(value: &mut Loose) {
    match value.to_string().trim_matches('\'').to_ascii_lowercase().as_str() {
        "true" | "yes" | "1" => *value = Flag(true),
        "false" | "no" | "0" => *value = Flag(false),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::super::parse;

    #[test]
    fn what_slurm_converts_gives_the_same_topology() {
        let strict =
            "[{topology: t, cluster_default: true, block: {block_sizes: [2], blocks: [{block: '7', nodes: n1}]}}]";
        let forms = [
            ("[2]", "['2']"),
            ("[2]", "2"),
            ("true", "'true'"),
            ("nodes", "rack: 4, nodes"),
            ("topology", "note: a, topology"),
        ];
        for (from, to) in forms {
            let read = parse(&strict.replace(from, to)).unwrap();
            assert_eq!(read.list, parse(strict).unwrap().list, "{to}");
        }
        assert_eq!(parse(&strict.replace("nodes", "rack: 4, nodes")).unwrap().unknown_keys, ["block.blocks[].rack"]);
        assert_eq!(
            parse("[{topology: t, flat: {}}]").unwrap().list,
            parse("[{topology: t, flat: true}]").unwrap().list
        );
    }
}
