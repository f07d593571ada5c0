//! `--json[=VERSION]` and `--yaml[=VERSION]`.

use muster_dialect::options::Parsed;
use muster_fields::json::{self, Document, Origin, VERSIONS, Version, Writer};

use crate::connect::{Reach, own_group_name, own_name};
use crate::listing::QueryError;

/// How a listing is printed that is not text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Notation {
    notation: json::Notation,
    /// `None`: the site decides.
    version: Option<Version>,
}

impl Notation {
    /// `None`: the listing is text.
    pub(crate) fn read(parsed: &Parsed) -> Result<Option<Self>, QueryError> {
        let Some(found) = parsed.options.iter().rfind(|found| matches!(found.means(), "json" | "yaml")) else {
            return Ok(None);
        };
        let option = found.means();
        let version = found.value.as_deref().map(|asked| version(option, asked)).transpose()?;
        let notation = match option {
            "yaml" => json::Notation::Yaml,
            _ if std::env::var_os("SLURM_JSON").is_some_and(|form| form == "compact") => json::Notation::Compact,
            _ => json::Notation::Json,
        };
        Ok(Some(Self { notation, version }))
    }

    /// Prints a document while `members` writes it. Returns the exit code.
    pub(crate) fn print(self, reach: &Reach, members: impl FnOnce(&mut Writer<'_>)) -> u8 {
        let mut command: Vec<String> = std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect();
        if let Some(program) = command.first_mut() {
            program.drain(..program.rfind('/').map_or(0, |slash| slash + 1));
        }
        let document = Document {
            notation: self.notation,
            version: self.version.unwrap_or(reach.data_parser),
            origin: Origin { user: own_name(), group: own_group_name(), command, ..Origin::default() },
            cluster: reach.cluster.clone(),
            accounting: reach.has_accounts,
            tres: reach.tracked_tres.iter().map(ToString::to_string).collect(),
            errors: Vec::new(),
            warnings: Vec::new(),
        };
        u8::from(document.write(&mut std::io::stdout().lock(), members).is_err())
    }
}

fn version(option: &str, asked: &str) -> Result<Version, QueryError> {
    let names = VERSIONS.map(|version| version.to_string());
    Version::parse(asked).ok_or_else(|| match asked {
        "list" => QueryError::Choices {
            title: "Possible data_parser plugins:",
            lines: names.iter().map(|name| format!("data_parser/{name}\n")).collect(),
        },
        _ => QueryError::Value(format!(
            "--{option}={asked}: not supported by this version, which has {}",
            names.join(", ")
        )),
    })
}
