//! The query of sinfo: options, then `SINFO_*` variables for options that were not given.

use crate::connect::BlockTitles;
use crate::listing::{Notation, Options, QueryError, words};
use muster_dialect::format::Format;
use muster_dialect::state::{NodeBase, NodeFlags, NodeState, SINFO_STATES};
use muster_fields::Field;
use muster_fields::json::SINFO_FORMAT;
use muster_fields::records::{Line, NODES, Node};
use muster_fields::text::{Listing, Titles, order};

/// Which nodes and partitions, and how they are shown.
pub(super) struct ListQuery {
    /// `--json` or `--yaml`.
    pub(super) notation: Option<Notation>,
    pub(super) partitions: Vec<String>,
    nodes: Vec<String>,
    /// Words of `-t`, known to mean something.
    states: Vec<String>,
    /// `-N`: a line a node.
    pub(super) by_node: bool,
    /// `-R`: nodes with a reason only.
    pub(super) reasons: bool,
    /// `-e`: no `+` for "at least".
    pub(super) exact: bool,
    /// `-r`: nodes that respond; `-d`: nodes that do not.
    responding: Option<bool>,
    /// `-a`: hidden partitions too.
    pub(super) all: bool,
    /// `-F`: nodes in the state FUTURE too.
    future: bool,
    pub(super) listing: Listing<Line>,
    pub(super) iterate_s: Option<u64>,
}

impl ListQuery {
    pub(super) fn read(options: Options<'_>) -> Result<Self, QueryError> {
        let parsed = options.parsed;
        Ok(Self {
            notation: Notation::read(options.parsed)?,
            partitions: options.words("partition", "SINFO_PARTITION"),
            nodes: options.nodes("nodes", "")?,
            states: options.text("states", "").map_or_else(|| Ok(Vec::new()), states)?,
            by_node: parsed.has("Node"),
            reasons: parsed.has("list-reasons"),
            exact: parsed.has("exact"),
            responding: if parsed.has("dead") { Some(false) } else { parsed.has("responding").then_some(true) },
            all: !parsed.has("hide")
                && (parsed.has("all")
                    || rustix::process::getuid().is_root()
                    || options.variables.get("SINFO_ALL").is_some()),
            future: parsed.has("future") || options.variables.get("SINFO_FUTURE").is_some(),
            listing: Listing {
                format: given_format(options).unwrap_or_else(|| NODES.built_in(built_in_format(options))),
                order: options.text("sort", "SINFO_SORT").map_or_else(Vec::new, |keys| order(keys, NODES.fields)),
                titles: if parsed.has("noheader") { Titles::None } else { Titles::Headers },
                dated: parsed.has("long") || parsed.has("iterate"),
            },
            iterate_s: options.iterate_s("Error: invalid entry for ")?,
        })
    }

    /// Prepares the listing for a block of each cluster, and returns the titles of the blocks. Without titles, each line of a
    /// built-in format begins with its cluster.
    pub(super) fn in_blocks(&mut self, options: Options<'_>, are_several: bool) -> BlockTitles {
        if are_several && self.listing.titles == Titles::None && given_format(options).is_none() {
            self.listing.format.pieces.splice(..0, NODES.letters("%8V").pieces);
        }
        options.block_titles(&mut self.listing.dated)
    }

    pub(super) fn takes(&self, node: &Node) -> bool {
        let state = node.state();
        // `a&b`: both; `a,b`: one of them.
        let all_of = |word: &String| word.split('&').all(|part| state.matches_word(part.trim()) == Some(true));
        (self.nodes.is_empty() || self.nodes.contains(&node.row.name))
            && (self.states.is_empty() || self.states.iter().any(all_of))
            && self.responding.is_none_or(|responding| responding != node.row.not_responding)
            && (self.future || state.base != NodeBase::Future)
            && (!self.reasons || !node.row.reason.is_empty())
    }
}

/// The format given, or that of the command. `#` is as wide as the longest text.
/// The options that choose another built-in format.
const OTHER_FORMATS: [&str; 4] = ["summarize", "list-reasons", "Node", "long"];

/// `None`: a built-in format is used.
fn given_format(options: Options<'_>) -> Option<Format<&'static Field<Line>>> {
    if options.parsed.has("json") || options.parsed.has("yaml") {
        return Some(NODES.names(SINFO_FORMAT));
    }
    let plain = !OTHER_FORMATS.iter().any(|name| options.parsed.has(name));
    let variable = || options.variables.get("SINFO_FORMAT").filter(|_| plain).map(|text| NODES.letters(text));
    let all = options.parsed.last("Format").flatten().filter(|names| names.eq_ignore_ascii_case("all"));
    let given = if all.is_some() { Some(NODES.letters("%all")) } else { options.format(&NODES) };
    given.or_else(variable)
}

fn built_in_format(options: Options<'_>) -> &'static str {
    let [summary, reasons, by_node, long] = OTHER_FORMATS.map(|name| options.parsed.has(name));
    match (summary, reasons, by_node, long) {
        (true, ..) => "%#P %.5a %.10l %.16F %N",
        (_, _, true, true) => "%#N %.6D %.#P %.11T %4c %.8z %.6m %.8d %.6w %.8f %20E",
        (_, _, true, _) => "%#N %.6D %.#P %6t",
        (_, true, _, true) => "%20E %12U %19H %6t %N",
        (_, true, ..) => "%20E %9u %19H %N",
        (_, _, _, true) => "%#P %.5a %.10l %.10s %.4r %.8h %.10g %.6D %.11T %11i %N",
        _ => "%#P %.5a %.10l %.6D %.6t %N",
    }
}

fn states(text: &str) -> Result<Vec<String>, QueryError> {
    let any = NodeState::new(NodeBase::Idle, NodeFlags::default());
    // `&` combines several states. Each part must be a state.
    let unknown = text.split([',', '&']).map(str::trim).find(|word| any.matches_word(word).is_none());
    match unknown {
        Some(word) => Err(QueryError::Value(format!("Bad state string: \"{word}\"\nvalid states: {SINFO_STATES}"))),
        None => Ok(words(text)),
    }
}
