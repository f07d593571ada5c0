//! Checks a configuration with the real parser. The parser gets only the texts of the request, never a file of this host.

use muster_dialect::conf::{self, Diagnostic, MAIN_FILE, Stored};
use muster_dialect::hostlist;
use muster_fields::Problem;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use super::configuration::{self, ConfigFile};
use crate::rest::answer::Answer;
use crate::rest::call::RestCall;
use crate::rest::query::wrong;

/// The files of a configuration that is checked by REST, together.
const FILES_BYTES_MAX: usize = 256 << 10;
/// Names after `NodeName=` in a configuration that is checked by REST.
const NODES_MAX: usize = 50_000;

/// One check runs at a time, because a short text can name many nodes.
static TURN: Mutex<()> = Mutex::const_new(());

/// A configuration of 256 KiB and 50,000 nodes at most.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Draft {
    /// The text of slurm.conf.
    text: String,
    /// The files beside it, such as gres.conf, and those that it includes.
    #[serde(default)]
    files: Vec<ConfigFile>,
}

/// The result of the parser.
#[derive(Serialize, JsonSchema)]
pub(super) struct Checked {
    /// Whether no diagnostic is an error.
    valid: bool,
    /// How many nodes a valid configuration has.
    nodes: Option<usize>,
    /// How many partitions a valid configuration has.
    partitions: Option<usize>,
    diagnostics: Vec<Finding>,
}

/// A remark about a place in a file.
#[derive(Serialize, JsonSchema)]
struct Finding {
    /// "error", "warning" or "note".
    severity: &'static str,
    file: String,
    line: u32,
    column: u32,
    message: String,
}

/// It needs the right to read the versions of the configuration.
pub(super) async fn check(call: &mut RestCall) -> Result<Answer, Problem> {
    configuration::ask(call, 0).await?;
    let Draft { text, files } = call.own_body()?;
    let others = files.into_iter().map(|file| (file.path, file.text));
    let files: Vec<_> = [(MAIN_FILE.to_owned(), text)].into_iter().chain(others).collect();
    if files.iter().map(|(path, text)| path.len() + text.len()).sum::<usize>() > FILES_BYTES_MAX {
        return Err(wrong("text", format!("Expected at most {FILES_BYTES_MAX} bytes in all files")));
    }
    let _turn = TURN.lock().await;
    Ok(Answer::own(&call.in_background(move || parse(&files)).await??))
}

fn parse(files: &[(String, String)]) -> Result<Checked, Problem> {
    if names_too_many_nodes(files) {
        return Err(wrong("text", format!("Expected at most {NODES_MAX} nodes")));
    }
    let parsed = conf::parse(&Stored(files), MAIN_FILE).proposed(None, muster_lua::check_script);
    let (nodes, partitions) = parsed.config.map(|config| (config.nodes.len(), config.partitions.len())).unzip();
    let finding = |Diagnostic { severity, file, line, column, message, .. }| Finding {
        severity: severity.as_str(),
        file,
        line,
        column,
        message,
    };
    Ok(Checked {
        valid: nodes.is_some(),
        nodes,
        partitions,
        diagnostics: parsed.diagnostics.into_iter().map(finding).collect(),
    })
}

/// Counts before the parser makes a record for each node.
fn names_too_many_nodes(files: &[(String, String)]) -> bool {
    let words = files.iter().flat_map(|(_, text)| text.split([' ', '\t', '\r', '\n', '=', '"', '#', '\\']));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let mut lists = words.windows(2).filter(|pair| pair[0].eq_ignore_ascii_case("NodeName"));
    lists
        .try_fold(NODES_MAX, |left, pair| left.checked_sub(hostlist::parse(pair[1]).map_or(0, |names| names.len())))
        .is_none()
}
