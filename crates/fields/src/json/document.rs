//! The document around the records, and the versions of its shapes.

use std::fmt;
use std::io::{self, Write};

use muster_dialect::SLURM_VERSION;
use serde_json::{Value as Json, json};

use super::selection::Selection;
use super::writer::{Notation, Writer};
use crate::note::{Note, Problem};

/// The last number of a version of Slurm's data parser.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(pub(super) u8);

/// The versions of Slurm 26.05, the default first. Versions are never removed.
pub const VERSIONS: [Version; 4] = [Version::NEWEST, Version(44), Version(43), Version(42)];
/// It is accepted, and has the shapes of v0.0.42.
const OLDEST: Version = Version(41);

impl Version {
    pub const NEWEST: Self = Self(45);

    /// The 44 of v0.0.44.
    pub fn number(self) -> u8 {
        self.0
    }

    /// `v0.0.44`, `data_parser/v0.0.44` or `latest`.
    pub fn parse(text: &str) -> Option<Self> {
        let name = text.strip_prefix("data_parser/").unwrap_or(text);
        VERSIONS.into_iter().chain([OLDEST]).find(|version| name == "latest" || name == version.to_string())
    }
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "v0.0.{}", self.0)
    }
}

/// Who has asked, for `meta`.
#[derive(Clone, Debug, Default)]
pub struct Origin {
    pub user: String,
    pub group: String,
    pub command: Vec<String>,
    /// This and the next: only in the REST API. The part of the API, such as `slurmctld`.
    pub service: &'static str,
    pub address: String,
}

/// Everything about a document but its records.
#[derive(Clone, Debug)]
pub struct Document {
    pub notation: Notation,
    pub version: Version,
    pub origin: Origin,
    pub cluster: String,
    /// Whether the site has accounts.
    pub accounting: bool,
    /// `AccountingStorageTRES`, with the resources that every site has first.
    pub tres: Vec<String>,
    pub errors: Vec<Problem>,
    pub warnings: Vec<Note>,
}

impl Document {
    /// `members` writes those before `meta`.
    pub fn write(&self, out: &mut dyn Write, members: impl FnOnce(&mut Writer<'_>)) -> io::Result<()> {
        self.write_selected(out, None, members)
    }

    /// Only `members`, without `meta` and the like.
    pub fn write_bare(&self, out: &mut dyn Write, members: impl FnOnce(&mut Writer<'_>)) -> io::Result<()> {
        let mut out = Writer::new(out, self.notation, self.version, &self.tres);
        out.object(|out| members(out));
        out.finish()
    }

    /// With a selection, its list has only the selected records, and `page` follows.
    pub fn write_selected(
        &self,
        out: &mut dyn Write,
        selection: Option<&Selection>,
        members: impl FnOnce(&mut Writer<'_>),
    ) -> io::Result<()> {
        let mut out = Writer::new(out, self.notation, self.version, &self.tres);
        out.selection = selection;
        out.object(|out| {
            members(out);
            if let Some(page) = out.page.take() {
                out.key("page").tree(&page);
            }
            out.key("meta").tree(&self.meta());
            out.key("errors").list(&self.errors, |out, Problem { error, note }| {
                let (description, source) = (&note.description, &note.source);
                out.tree(&json!({ "description": description, "error_number": error.code, "error": error.text(), "source": source }));
            });
            let placeholders = std::mem::take(&mut out.placeholders).into_iter().filter(|_| self.version.0 >= 43);
            let warnings = self.warnings.iter().map(|it| (&*it.description, &*it.source));
            out.key("warnings").list(warnings.chain(placeholders.map(|text| (text, ""))), |out, (description, source)| {
                out.tree(&json!({ "description": description, "source": source }));
            });
        });
        out.finish()
    }

    fn meta(&self) -> Json {
        let version: Json = ["major", "minor", "micro"].into_iter().zip(SLURM_VERSION.split('.')).collect();
        let storage = if self.accounting { "accounting_storage/slurmdbd" } else { "" };
        let parser = format!("data_parser/{}", self.version);
        let service = |start: &str| {
            if self.origin.service.is_empty() { String::new() } else { [start, self.origin.service].concat() }
        };
        json!({
            "plugin": { "type": service("openapi/"), "name": service("Slurm OpenAPI "), "data_parser": parser, "accounting_storage": storage },
            "client": { "source": self.origin.address, "user": self.origin.user, "group": self.origin.group },
            "command": self.origin.command,
            "slurm": { "version": version, "release": SLURM_VERSION, "cluster": self.cluster },
        })
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// The document as a reader gets it.
    pub(in crate::json) fn read(version: u8, members: impl FnOnce(&mut Writer<'_>)) -> Json {
        read_selected(version, None, members)
    }

    pub(in crate::json) fn read_selected(
        version: u8,
        selection: Option<&Selection>,
        members: impl FnOnce(&mut Writer<'_>),
    ) -> Json {
        let tres = ["cpu", "mem", "energy", "node", "billing", "fs/disk", "vmem", "pages", "gres/gpu"];
        let document = Document {
            notation: Notation::Json,
            version: Version(version),
            origin: Origin::default(),
            cluster: "site".into(),
            accounting: true,
            tres: tres.map(str::to_owned).to_vec(),
            errors: Vec::new(),
            warnings: Vec::new(),
        };
        let mut text = Vec::new();
        document.write_selected(&mut text, selection, members).unwrap();
        serde_json::from_slice(&text).unwrap()
    }

    #[test]
    fn every_released_version_is_still_taken() {
        let parsed = ["latest", "v0.0.45", "data_parser/v0.0.42", "v0.0.41", "v0.0.40", ""].map(Version::parse);
        assert_eq!(parsed.map(|it| it.map(|version| version.0)), [Some(45), Some(45), Some(42), Some(41), None, None]);
        assert_eq!(read(43, |_| {})["meta"]["plugin"]["data_parser"], "data_parser/v0.0.43");
    }
}
