//! Reads the root file and what it includes, in order, within stated bounds.

use super::config::Config;
use super::diagnostics::{Findings, Outcome, Place};
use super::extensions::{Extension, ExtensionFile};
use super::lexer::{self, Line, Pair};
use super::sent_scripts::is_script;
use super::source::{Source, Stored, directory_of};

/// Files may include one another this deep.
const INCLUDE_DEPTH_MAX: usize = 8;
/// Includes in one configuration, counting repeated ones. Otherwise nested includes could multiply without a limit.
const INCLUDES_MAX: usize = 256;
/// Bytes of one file.
const FILE_BYTES_MAX: usize = 8 << 20;
/// Bytes of a script that is sent to the nodes. All files of a version must fit into one entry of the log.
const SENT_SCRIPT_BYTES_MAX: usize = 128 << 10;

impl Config {
    /// The lines of an extension in the language of slurm.conf, with its includes inserted.
    pub(super) fn lines_of(
        &self,
        file: &ExtensionFile,
        is_key: &dyn Fn(&str) -> bool,
        findings: &mut Findings,
    ) -> Vec<Vec<Pair>> {
        let source = Stored(&self.extension_includes);
        let mut library = Library::new(&source, &file.path, is_key);
        library.cluster = Some(self.cluster_name.clone());
        library.expand_extension(file, findings)
    }
}

/// The lines of the sister file `name` of a version, and the paths of the files that it includes. `text` is its text.
pub(super) fn read_sister_alone(files: &[(String, String)], name: &str, text: &str) -> (Vec<Vec<Pair>>, Vec<String>) {
    let (source, root) = (Stored(files), files.first().map_or("", |(path, _)| path));
    let mut library = Library::new(&source, root, &super::keys::is_known);
    let mut unreported = Findings::default();
    // An include may need the name of the cluster.
    if !lexer::included_paths(text).is_empty() {
        library.read_root(root, &mut unreported);
        library.files.clear();
    }
    let lines = library.read_sister(name, &mut unreported);
    (lines, library.files.into_iter().skip(1).map(|(path, _)| path).collect())
}

/// Reads files through a [`Source`] and keeps what it read.
pub(super) struct Library<'a> {
    pub(super) source: &'a dyn Source,
    /// Base directory for relative names: that of the root file, as in slurm.conf(5).
    directory: String,
    is_key: &'a dyn Fn(&str) -> bool,
    cluster: Option<String>,
    includes: usize,
    files: Vec<(String, String)>,
}

impl<'a> Library<'a> {
    pub(super) fn new(source: &'a dyn Source, root_path: &str, is_key: &'a dyn Fn(&str) -> bool) -> Self {
        let directory = directory_of(root_path).to_string();
        Library { source, directory, is_key, cluster: None, includes: 0, files: Vec::new() }
    }

    /// The lines of the root file, with its includes inserted. `None`: the root file cannot be read.
    pub(super) fn read_root(&mut self, path: &str, findings: &mut Findings) -> Option<Vec<Vec<Pair>>> {
        let file = findings.open(path);
        let at = Place { file, line: 0, column: 0 };
        let text = self.load(path, at, findings)?;
        let mut lines = Vec::new();
        self.expand(&text, file, &mut vec![path.to_string()], &mut lines, findings);
        Some(lines)
    }

    /// The lines of a sister file (`gres.conf`) in the same directory. The file is optional.
    pub(super) fn read_sister(&mut self, name: &str, findings: &mut Findings) -> Vec<Vec<Pair>> {
        let path = format!("{}{name}", self.directory);
        match self.source.read_if_present(&path) {
            Ok(None) => Vec::new(),
            Ok(Some(text)) => {
                let file = findings.open(&path);
                let mut lines = Vec::new();
                if self.keep(&path, &text, Place { file, line: 0, column: 0 }, findings) {
                    self.expand(&text, file, &mut vec![path], &mut lines, findings);
                }
                lines
            }
            Err(why) => {
                let file = findings.open(&path);
                findings.error(Place { file, line: 0, column: 0 }, format!("cannot read: {why}"));
                Vec::new()
            }
        }
    }

    /// A file that cannot be read is only a warning, because most hosts do not need it. No new version is made without it.
    pub(super) fn read_extension(
        &mut self,
        extension: &'static Extension,
        findings: &mut Findings,
    ) -> Option<ExtensionFile> {
        let path = format!("{}{}", self.directory, extension.name);
        let at = Place { file: findings.open(&path), line: 0, column: 0 };
        let read = self.source.read_if_present(&path);
        let read = read.inspect_err(|why| {
            findings.refuse(Outcome::Kept, at, format!("cannot read: {why}"), "this host does not use it")
        });
        let text = read.ok().flatten()?;
        if !self.keep(&path, &text, at, findings) {
            return None;
        }
        // Older releases have stored these files with their byte order mark.
        let text = text.trim_start_matches('\u{feff}').to_owned();
        Some(ExtensionFile { extension, path, text })
    }

    /// Reads and returns the files that `extensions` include. An extension never makes a version invalid, so faults are
    /// left to [`Config::lines_of`].
    pub(super) fn read_extension_includes(&mut self, extensions: &[ExtensionFile]) -> Vec<(String, String)> {
        let mut library = Library::new(self.source, &self.directory, self.is_key);
        library.cluster.clone_from(&self.cluster);
        let mut unreported = Findings::default();
        for file in extensions.iter().filter(|file| file.has_includes()) {
            library.expand_extension(file, &mut unreported);
        }
        for (path, text) in &library.files {
            self.keep(path, text, Place::default(), &mut unreported);
        }
        library.files
    }

    /// Reads [`Config::sent_scripts`]. One that is missing is no fault: the nodes may have files of their own.
    pub(super) fn read_scripts(&mut self, config: &Config, findings: &mut Findings) {
        for path in config.sent_scripts(&self.directory) {
            let at = Place { file: findings.open(&path), line: 0, column: 0 };
            let why = match self.source.read_if_present(&path) {
                Ok(None) => continue,
                Ok(Some(text)) if is_script(&text) && text.len() <= SENT_SCRIPT_BYTES_MAX => {
                    self.keep(&path, &text, at, findings);
                    continue;
                }
                Ok(Some(_)) => format!("it must begin with #! and have at most {SENT_SCRIPT_BYTES_MAX} bytes"),
                Err(why) => why,
            };
            findings.unsupported(at, format!("sending this program to the nodes is not supported: {why}"));
        }
    }

    /// Every file that was read, once each, in the order of first reading.
    pub(super) fn into_files(self) -> Vec<(String, String)> {
        self.files
    }

    fn expand_extension(&mut self, file: &ExtensionFile, findings: &mut Findings) -> Vec<Vec<Pair>> {
        let index = findings.open(&file.path);
        let mut lines = Vec::new();
        self.expand(&file.text, index, &mut vec![file.path.clone()], &mut lines, findings);
        lines
    }

    fn expand(
        &mut self,
        text: &str,
        file: u32,
        stack: &mut Vec<String>,
        lines: &mut Vec<Vec<Pair>>,
        findings: &mut Findings,
    ) {
        for line in lexer::lex(text, file, self.is_key, findings) {
            match line {
                Line::Pairs(pairs) => {
                    self.learn_cluster(&pairs);
                    lines.push(pairs);
                }
                Line::Include { path, at } => self.include(&path, at, stack, lines, findings),
            }
        }
    }

    /// `%c` in an include is the cluster name, which must be set above it.
    fn learn_cluster(&mut self, pairs: &[Pair]) {
        if let Some(pair) = pairs.iter().find(|pair| pair.key.eq_ignore_ascii_case("ClusterName")) {
            self.cluster = Some(pair.value.to_ascii_lowercase());
        }
    }

    fn include(
        &mut self,
        written: &str,
        at: Place,
        stack: &mut Vec<String>,
        lines: &mut Vec<Vec<Pair>>,
        findings: &mut Findings,
    ) {
        let Some(path) = self.resolve(written, at, findings) else { return };
        if stack.contains(&path) {
            return findings.error(at, format!("{path} includes itself"));
        }
        if stack.len() >= INCLUDE_DEPTH_MAX {
            return findings.error(at, format!("files include one another more than {INCLUDE_DEPTH_MAX} deep"));
        }
        self.includes += 1;
        if self.includes > INCLUDES_MAX {
            return findings.error(at, format!("more than {INCLUDES_MAX} includes"));
        }
        let Some(text) = self.load(&path, at, findings) else { return };
        let file = findings.open(&path);
        stack.push(path);
        self.expand(&text, file, stack, lines, findings);
        stack.pop();
    }

    fn resolve(&self, written: &str, at: Place, findings: &mut Findings) -> Option<String> {
        let mut path = written.to_string();
        if path.contains("%c") {
            let Some(cluster) = &self.cluster else {
                findings.error(at, "%c in an Include needs a ClusterName above it");
                return None;
            };
            path = path.replace("%c", cluster);
        }
        if path.is_empty() {
            findings.error(at, "Include names no file");
            return None;
        }
        Some(if path.starts_with('/') { path } else { format!("{}{path}", self.directory) })
    }

    fn load(&mut self, path: &str, at: Place, findings: &mut Findings) -> Option<String> {
        match self.source.read(path) {
            Ok(text) => self.keep(path, &text, at, findings).then_some(text),
            Err(why) => {
                findings.error(at, format!("cannot read {path}: {why}"));
                None
            }
        }
    }

    fn keep(&mut self, path: &str, text: &str, at: Place, findings: &mut Findings) -> bool {
        if text.len() > FILE_BYTES_MAX {
            findings.error(at, format!("{path} is larger than {FILE_BYTES_MAX} bytes"));
            return false;
        }
        if !self.files.iter().any(|(known, _)| known == path) {
            self.files.push((path.to_string(), text.to_string()));
        }
        true
    }
}
