//! Options that squeue, sinfo and sacct share. A variable replaces an option that was not given.

use muster_dialect::format::Format;
use muster_dialect::hostlist;
use muster_dialect::memory::SizeUnit;
use muster_dialect::options::Parsed;
use muster_dialect::state::Reason;
use muster_fields::text::{Durations, FieldPrinter, Listing, Sizes, Titles};
use muster_fields::{Columns, Field, Record};

use super::query_error::QueryError;
use crate::connect::{BlockTitles, Variables, time_format, user_id, wanted_clusters, zone};

/// A uid that no user has.
const UNKNOWN_UID: u32 = u32::MAX;

/// The options of a command line, and the variables that replace missing ones.
#[derive(Clone, Copy)]
pub(crate) struct Options<'a> {
    pub(crate) parsed: &'a Parsed,
    pub(crate) variables: &'a Variables,
}

impl<'a> Options<'a> {
    /// An empty value counts as not set.
    pub(crate) fn text(&self, option: &str, variable: &str) -> Option<&'a str> {
        let given = self.parsed.last(option).flatten().or_else(|| self.variables.get(variable));
        given.filter(|text| !text.is_empty())
    }

    /// The words of a list: `a,b`, without empty ones.
    pub(crate) fn words(&self, option: &str, variable: &str) -> Vec<String> {
        self.text(option, variable).map_or_else(Vec::new, words)
    }

    /// The lists of an option that may be given several times, as one text.
    pub(crate) fn joined(&self, option: &str) -> String {
        let given = self.parsed.options.iter().filter(|found| found.means() == option);
        given.filter_map(|found| found.value.as_deref()).collect::<Vec<_>>().join(",")
    }

    /// The uids of `--user`. Unknown user names are added to `unknown`, and select no job.
    pub(crate) fn users(&self, variable: &str, unknown: &mut Vec<String>) -> Vec<u32> {
        let uid = |name: String| {
            user_id(&name).unwrap_or_else(|_| {
                unknown.push(name);
                UNKNOWN_UID
            })
        };
        self.words("user", variable).into_iter().map(uid).collect()
    }

    /// The names of a host list.
    pub(crate) fn nodes(&self, option: &str, variable: &str) -> Result<Vec<String>, QueryError> {
        let Some(text) = self.text(option, variable) else { return Ok(Vec::new()) };
        hostlist::parse(text).map_err(|error| QueryError::Value(format!("Invalid node name {text}: {error}")))
    }

    /// The output of `--helpformat` and similar options, four names on a line: fields, states or reasons.
    pub(crate) fn help<R: Record>(&self, fields: &[Field<R>], states: &str) -> Option<String> {
        let has = |option| self.parsed.has(option);
        let letter = |field: &Field<R>| field.letter.map(|letter| format!("%{letter}={}", field.name));
        let words: Vec<String> = match () {
            () if has("helpformat") && fields.iter().any(|field| field.letter.is_some()) => {
                fields.iter().filter_map(letter).collect()
            }
            () if has("helpformat") || has("helpFormat") => fields.iter().map(|field| field.name.to_owned()).collect(),
            () if has("helpstate") => words(states),
            () if has("helpreason") => Reason::ALL.iter().map(ToString::to_string).collect(),
            () => return None,
        };
        let line = |words: &[String]| words.iter().map(|word| format!("{word:<19} ")).collect::<String>();
        Some(words.chunks(4).map(|words| line(words).trim_end().to_owned() + "\n").collect())
    }

    /// `-i`: seconds between two listings. `invalid` is printed before an invalid value.
    pub(crate) fn iterate_s(&self, invalid: &str) -> Result<Option<u64>, QueryError> {
        let Some(text) = self.text("iterate", "") else { return Ok(None) };
        let seconds = text.parse().ok().filter(|seconds| *seconds > 0);
        seconds.map(Some).ok_or_else(|| QueryError::Value(format!("{invalid}--iterate={text}")))
    }

    /// The titles of the blocks of `--clusters` in squeue and sinfo. If the listing `is_dated`, the first title takes the date over.
    pub(crate) fn block_titles(&self, is_dated: &mut bool) -> BlockTitles {
        let is_bare = ["noheader", "json", "yaml"].iter().any(|option| self.parsed.has(option));
        if is_bare || wanted_clusters(self.parsed, "clusters").is_none() {
            BlockTitles::None
        } else if std::mem::take(is_dated) {
            BlockTitles::DatedNames
        } else {
            BlockTitles::Names
        }
    }

    /// The last of `-o` and `-O`.
    pub(crate) fn format<R: Record>(&self, columns: &Columns<R>) -> Option<Format<&'static Field<R>>> {
        let found = self.parsed.options.iter().rev().find(|found| matches!(found.means(), "format" | "Format"))?;
        let text = found.value.as_deref().unwrap_or_default();
        Some(if found.means() == "format" { columns.letters(text) } else { columns.names(text) })
    }

    /// A listing in the form of sacct and sstat, by `-n`, `-p` and `-P`.
    pub(crate) fn table<R: Record>(&self, mut format: Format<&'static Field<R>>) -> Result<Listing<R>, QueryError> {
        let parsed = self.parsed;
        let [header, ended, separated] = [!parsed.has("noheader"), parsed.has("parsable"), parsed.has("parsable2")];
        if let Some(name) = format.unknown.first() {
            if let Some(kind) =
                ["Req", "Alloc"].into_iter().find(|kind| name.eq_ignore_ascii_case(&format!("{kind}GRES")))
            {
                return Err(QueryError::Fatal(format!("{kind}GRES has been removed, please use {kind}TRES")));
            }
            return Err(QueryError::Value(format!("Invalid field requested: \"{name}\"")));
        }
        if ended || separated {
            format = format.separated(self.text("delimiter", "").unwrap_or("|"), !separated);
        }
        let titles = match (header, ended || separated) {
            (false, _) => Titles::None,
            (true, true) => Titles::Names,
            (true, false) => Titles::Underlined,
        };
        Ok(Listing { format, order: Vec::new(), titles, dated: false })
    }

    /// Prints values as `SLURM_TIME_FORMAT` asks.
    pub(crate) fn printer(&self, now_ms: u64, durations: Durations) -> FieldPrinter {
        let sizes = match self.text("units", "").and_then(SizeUnit::parse) {
            Some(unit) => Sizes::In(unit),
            None if self.parsed.has("noconvert") => Sizes::Plain,
            None => Sizes::Exact,
        };
        FieldPrinter { now_ms, zone: zone(), times: time_format(), durations, sizes }
    }
}

/// The words of a list: `a,b`, without empty ones.
pub(crate) fn words(text: &str) -> Vec<String> {
    text.split(',').map(str::trim).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}
