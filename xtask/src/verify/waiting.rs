//! The daemons make no call that can wait for a file system, a program, a library or a name service, except in a lane of
//! `muster_channel::outside`.
//!
//! An exception names its reason, in one of three marks:
//!
//! | mark | where | meaning |
//! |---|---|---|
//! | `//! May wait: REASON` | at the head of a file or module | it never runs on a thread that keeps the cluster alive |
//! | `// May wait: REASON` | above a statement | the same for this statement |
//! | `/// Blocks: REASON` | above a function | it may wait, and each call of it is checked in turn |
//!
//! The check reads tokens and knows no types. So it follows a function with a common name, such as `read`, only in its
//! own file and where a call names its module or type.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::Result;

use super::files;
use super::purity::is_test;
use super::tokens::{Token, is_name, item_length, product_tokens};

const FOLDERS: [&str; 3] = ["crates/channel/src", "controller/src", "noded/src"];
const MODULE_MARK: &str = "//! May wait: ";
const STATEMENT_MARK: &str = "// May wait: ";
const FUNCTION_MARK: &str = "/// Blocks: ";

/// Calls that can wait, as `OWNER::NAME(`. `*` stands for any name.
const PATHS: &[(&str, &str)] = &[
    ("fs", "*"),
    ("File", "open"),
    ("File", "create"),
    ("File", "create_new"),
    ("File", "options"),
    ("OpenOptions", "new"),
    ("DirBuilder", "new"),
    ("Library", "new"),
    ("User", "from_name"),
    ("User", "from_uid"),
    ("Group", "from_name"),
    ("Group", "from_gid"),
    ("thread", "sleep"),
    // The modules of a node's spool.
    ("exit_record", "*"),
    ("lease_file", "*"),
    ("room", "*"),
    ("step_directory", "*"),
    ("step_socket", "*"),
];
/// Methods that can wait, as `.NAME()`.
const METHODS: &[&str] = &[
    "canonicalize",
    "exists",
    "is_dir",
    "is_file",
    "output",
    "read_dir",
    "read_link",
    "spawn",
    "symlink_metadata",
    "sync_all",
    "sync_data",
    "to_socket_addrs",
    "try_exists",
];
/// Functions and macros that can wait, or that take threads without a limit for one subject.
const FUNCTIONS: &[&str] = &["eprintln", "getgrouplist", "lookup_host", "println", "spawn_blocking"];

/// One line for each call that can wait outside a lane, with file and line.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let mut texts = Vec::new();
    for folder in FOLDERS {
        for path in files(&root.join(folder), "rs")? {
            let shown = path.strip_prefix(root).unwrap_or(&path).to_owned();
            if !is_test(&shown.display().to_string()) {
                texts.push((shown, std::fs::read_to_string(&path)?));
            }
        }
    }
    Ok(breaches_in(&texts))
}

fn breaches_in(texts: &[(PathBuf, String)]) -> Vec<String> {
    let sources: Vec<Source<'_>> = texts.iter().map(|(path, text)| Source::new(path, text)).collect();
    let blocking = blocking_functions(&sources);
    let exempt: Vec<PathBuf> = sources.iter().filter(|it| it.has_module_mark()).map(Source::module).collect();
    let mut found = Vec::new();
    for source in &sources {
        if exempt.iter().any(|module| source.module().starts_with(module)) {
            continue;
        }
        let allowed = source.allowed_ranges();
        for (at, token) in source.tokens.iter().enumerate() {
            if source.can_wait(at, &blocking) && !allowed.iter().any(|range| range.contains(&at)) {
                let place = format!("{}:{}", source.path.display(), token.line);
                found.push(format!("{place}: {:?} can wait: call it in a lane, or name a reason", token.text));
            }
        }
    }
    found
}

/// A function with the mark `Blocks`.
struct Blocking<'a> {
    name: &'a str,
    source: &'a Source<'a>,
    /// Its name alone does not identify it.
    is_common: bool,
}

fn blocking_functions<'a>(sources: &'a [Source<'a>]) -> Vec<Blocking<'a>> {
    let mut harmless = BTreeSet::new();
    let mut blocking = Vec::new();
    for source in sources {
        let marked = source.marked_functions();
        for at in (0..source.tokens.len()).filter(|at| source.text(*at) == "fn") {
            let name = source.text(at + 1);
            if marked.contains(&at) {
                blocking.push(Blocking { name, source, is_common: false });
            } else {
                harmless.insert(name);
            }
        }
    }
    for function in &mut blocking {
        function.is_common = harmless.contains(function.name) || !function.name.contains('_');
    }
    blocking
}

struct Source<'a> {
    path: &'a Path,
    code: &'a str,
    tokens: Vec<Token<'a>>,
}

impl<'a> Source<'a> {
    fn new(path: &'a Path, code: &'a str) -> Self {
        Self { path, code, tokens: product_tokens(code) }
    }

    /// `a/b` for both `a/b.rs` and `a/b/mod.rs`.
    fn module(&self) -> PathBuf {
        match self.path.parent() {
            Some(folder) if self.path.ends_with("mod.rs") => folder.to_owned(),
            _ => self.path.with_extension(""),
        }
    }

    fn has_module_mark(&self) -> bool {
        self.code.lines().any(|line| line.starts_with(MODULE_MARK))
    }

    /// Empty outside the file.
    fn text(&self, at: usize) -> &'a str {
        self.tokens.get(at).map_or("", |token| token.text)
    }

    fn text_before(&self, at: usize, distance: usize) -> &'a str {
        at.checked_sub(distance).map_or("", |at| self.text(at))
    }

    fn can_wait(&self, at: usize, blocking: &[Blocking<'_>]) -> bool {
        let name = self.text(at);
        let before = self.text_before(at, 1);
        if !matches!(self.text(at + 1), "(" | "!") || before == "fn" {
            return false;
        }
        let owner = if before == "::" { self.text_before(at, 2) } else { "" };
        let is_path = PATHS.iter().any(|path| path.0 == owner && (path.1 == "*" || path.1 == name));
        let is_method = before == "." && METHODS.contains(&name) && self.text(at + 2) == ")";
        let is_marked = blocking.iter().any(|function| function.name == name && self.means(function, at, owner));
        is_path || is_method || is_marked || FUNCTIONS.contains(&name)
    }

    /// Whether the call at `at`, which has the name of `function`, is a call of it.
    fn means(&self, function: &Blocking<'_>, at: usize, owner: &str) -> bool {
        if !function.is_common {
            return true;
        }
        let is_own_file = function.source.path == self.path;
        match self.text_before(at, 1) {
            "." => is_own_file && self.text_before(at, 2) == "self",
            "::" if owner == "Self" => is_own_file,
            "::" => function.source.module().ends_with(owner) || function.source.defines_type(owner),
            _ => is_own_file,
        }
    }

    fn defines_type(&self, name: &str) -> bool {
        self.tokens.windows(2).any(|pair| matches!(pair[0].text, "struct" | "enum") && pair[1].text == name)
    }

    /// The tokens that may wait.
    fn allowed_ranges(&self) -> Vec<Range<usize>> {
        let mut ranges = Vec::new();
        for at in self.marked_functions() {
            ranges.push(at..at + item_length(&self.tokens[at..]));
        }
        for at in self.tokens_after(STATEMENT_MARK) {
            ranges.push(at..self.statement_end(at));
        }
        for at in (0..self.tokens.len()).filter(|at| self.is_lane_call(*at)) {
            let end = self.group_end(at + 1);
            ranges.push(at..end);
            ranges.extend(self.closure_named(end));
        }
        ranges
    }

    /// A lane is a `static`, or a variable or field with the name `lane`. `spool_thread` is the resident lane of a node.
    fn is_lane_call(&self, at: usize) -> bool {
        let receiver = self.text_before(at, 2);
        let is_static = receiver.starts_with(char::is_uppercase) && !receiver.contains(char::is_lowercase);
        let is_lane = is_static || matches!(receiver, "lane" | "spool_thread");
        matches!(self.text(at), "call" | "io") && self.text_before(at, 1) == "." && is_lane
    }

    /// The statement `let NAME = …`, if the argument that ends at `end` is only a name.
    fn closure_named(&self, end: usize) -> Option<Range<usize>> {
        let name = Some(self.text_before(end, 1)).filter(|name| name.starts_with(is_name))?;
        let start = (0..end).rev().find(|at| self.text(*at) == "let" && self.text(at + 1) == name)?;
        Some(start..self.statement_end(start))
    }

    /// The positions of the word `fn` of the functions with the mark.
    fn marked_functions(&self) -> Vec<usize> {
        let next_function = |from: usize| (from..self.tokens.len()).find(|at| self.text(*at) == "fn");
        self.tokens_after(FUNCTION_MARK).into_iter().filter_map(next_function).collect()
    }

    /// The position of the first token after each line with `mark`.
    fn tokens_after(&self, mark: &str) -> Vec<usize> {
        let marked = (1..).zip(self.code.lines()).filter(|(_, line)| line.trim_start().starts_with(mark));
        marked.map(|(line, _)| self.tokens.partition_point(|token| token.line < line)).collect()
    }

    /// The position of the bracket that closes the one at `open`.
    fn group_end(&self, open: usize) -> usize {
        let mut at = open + 1;
        while !matches!(self.text(at), ")" | "]" | "}" | "") {
            at = self.after_group(at);
        }
        at
    }

    /// A statement ends at its `;`, at the end of its block, or after a block that the next statement follows.
    fn statement_end(&self, start: usize) -> usize {
        let mut at = start;
        while !matches!(self.text(at), ";" | ")" | "]" | "}" | "") {
            let is_block = self.text(at) == "{";
            at = self.after_group(at);
            if is_block && self.text(at) != "else" && self.text(at).starts_with(is_name) {
                break;
            }
        }
        at
    }

    /// The position after the token at `at`, or after its whole group if it opens one.
    fn after_group(&self, at: usize) -> usize {
        if matches!(self.text(at), "(" | "[" | "{") { self.group_end(at) + 1 } else { at + 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The places of the breaches in these files.
    fn places(files: &[(&str, &str)]) -> Vec<String> {
        let texts: Vec<_> = files.iter().map(|(path, code)| (PathBuf::from(path), (*code).to_owned())).collect();
        breaches_in(&texts).iter().map(|line| line.split(": ").next().unwrap().to_owned()).collect()
    }

    #[test]
    fn the_daemons_wait_only_in_lanes() {
        let breaches = breaches(&super::super::root()).expect("the tree can be read");
        assert!(breaches.is_empty(), "{}", breaches.join("\n"));
    }

    #[test]
    fn a_call_is_allowed_in_a_lane_and_below_a_mark_and_nowhere_else() {
        let code = "async fn f() {
            fs::read(a);
            LANE.io(a, LIMIT, move || fs::read(a)).await;
            let work = move || File::open(a);
            LANE.call(a, LIMIT, work).await;
            // May wait: it is in /proc.
            if a.exists() { b(); }
            command.spawn();
            tokio::spawn(task);
        }";
        assert_eq!(places(&[("a.rs", code)]), ["a.rs:2", "a.rs:8"]);
    }

    #[test]
    fn the_callers_of_a_function_that_blocks_are_checked() {
        let callee = "/// Blocks: a file.\nfn load_all() { fs::read(a); }\n/// Blocks: a file.\nfn read() {}";
        let caller = "fn f() {\nload_all();\nlock.read();\nkeys::read();\n}";
        assert_eq!(places(&[("keys.rs", callee), ("b.rs", caller)]), ["b.rs:2", "b.rs:4"]);
    }

    #[test]
    fn the_mark_of_a_module_covers_its_folder() {
        let read = "fn f() { fs::read(a); }";
        let files = [("s/mod.rs", "//! May wait: it is another process."), ("s/a.rs", read), ("s2.rs", read)];
        assert_eq!(places(&files), ["s2.rs:1"]);
    }
}
