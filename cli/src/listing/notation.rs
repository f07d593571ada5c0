//! The document around the records, and its two notations.

use muster_dialect::SLURM_VERSION;
use muster_dialect::options::Parsed;
use serde_json::{Value as Json, json};

use crate::connect::now_ms;
use crate::listing::QueryError;

/// The versions whose shapes are those of this module, the default first.
const PARSERS: [&str; 4] = ["v0.0.44", "v0.0.43", "v0.0.42", "v0.0.41"];

/// `--json[=VERSION]` or `--yaml[=VERSION]`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Notation {
    is_yaml: bool,
    parser: &'static str,
}

impl Notation {
    /// `None`: the listing is text.
    pub(crate) fn read(parsed: &Parsed) -> Result<Option<Self>, QueryError> {
        let Some(found) = parsed.options.iter().rfind(|found| matches!(found.means(), "json" | "yaml")) else {
            return Ok(None);
        };
        let (option, asked) = (found.means(), found.value.as_deref().unwrap_or("latest"));
        let parser = PARSERS.into_iter().find(|parser| asked == *parser || asked == "latest").ok_or_else(|| {
            QueryError::Value(format!(
                "--{option}={asked}: not supported by this version, which has {}",
                PARSERS.join(", ")
            ))
        })?;
        Ok(Some(Self { is_yaml: option == "yaml", parser }))
    }

    /// A document with the list `name`. Each record becomes text at once: there may be a million.
    pub(crate) fn print(self, name: &str, records: impl IntoIterator<Item = Json>, cluster: &str) -> String {
        let mut out = String::new();
        for record in records {
            if self.is_yaml {
                yaml(&Json::Array(vec![record]), 2, &mut out);
            } else {
                let comma = if out.is_empty() { "" } else { "," };
                out += &format!("{comma}\n{record:#}").replace('\n', "\n    ");
            }
        }
        let rest = self.rest(cluster);
        if !self.is_yaml {
            return format!("{{\n  \"{name}\": [{out}\n  ],{}\n", &format!("{rest:#}")[1..]);
        }
        let none = if out.is_empty() { " []" } else { "" };
        yaml(&rest, 0, &mut out);
        format!("---\n{name}:{none}{out}\n")
    }

    fn rest(self, cluster: &str) -> Json {
        let version: Json = ["major", "minor", "micro"].into_iter().zip(SLURM_VERSION.split('.')).collect();
        let slurm = json!({ "version": version, "release": SLURM_VERSION, "cluster": cluster });
        json!({
            "last_update": muster_fields::json::optional(i64::try_from(now_ms() / 1_000).ok(), false),
            "meta": { "plugin": { "data_parser": format!("data_parser/{}", self.parser) }, "slurm": slurm },
            "errors": [],
            "warnings": [],
        })
    }
}

/// Block style. Scalars and empty collections are written as in JSON, which is valid YAML.
fn yaml(value: &Json, indent: usize, out: &mut String) {
    let mut item = |key: &str, mark: char, value: &Json| {
        *out += &format!("\n{:indent$}{key}{mark}", "");
        yaml(value, indent + 2, out);
    };
    match value {
        Json::Object(map) if !map.is_empty() => map.iter().for_each(|(key, value)| item(key, ':', value)),
        Json::Array(list) if !list.is_empty() => list.iter().for_each(|value| item("", '-', value)),
        scalar => *out += &format!(" {scalar}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_notations_have_the_records_and_their_odd_texts() {
        let record = json!({ "a": ["x\n\"y"], "b": [] });
        let print =
            |is_yaml, count| Notation { is_yaml, parser: PARSERS[0] }.print("jobs", vec![record.clone(); count], "c");
        for count in 0..3 {
            let read: Json = serde_json::from_str(&print(false, count)).unwrap();
            assert_eq!(read["jobs"], json!(vec![&record; count]));
        }
        assert!(print(true, 0).starts_with("---\njobs: []\n"));
        assert!(print(true, 1).starts_with("---\njobs:\n  -\n    a:\n      - \"x\\n\\\"y\"\n    b: []\n"));
    }
}
