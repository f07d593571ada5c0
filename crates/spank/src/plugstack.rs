//! Reads `plugstack.conf` and the files that it includes.

use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};

use muster_dialect::conf::Config;
use muster_dialect::text::{NOT_TEXT, decode_unchecked, has_bad_byte};

use crate::stack::Failure;

const FILE_BYTES_MAX: u64 = 1 << 20;
/// Includes inside each other. It also ends a circle.
const DEPTH_MAX: usize = 8;
/// Without `PluginDir`: where packages and `make install` put plug-ins.
const DIRECTORIES: &str = "/usr/lib/slurm:/usr/lib64/slurm:/usr/local/lib/slurm";

/// Where the plug-ins of this host are listed and stored.
#[derive(Clone, Debug, Default)]
pub struct Plugstack {
    /// `PlugStackConfig`.
    pub path: String,
    /// `PluginDir`, separated by colons.
    pub directories: String,
    /// The text at `path`, for a command that has fetched its configuration and has no file.
    pub fetched: Option<String>,
}

/// The line of one plug-in.
#[derive(Debug, PartialEq, Eq)]
pub struct Entry {
    pub is_required: bool,
    /// As it was written.
    pub path: String,
    pub(crate) arguments: Vec<String>,
    /// `FILE:LINE`.
    pub(crate) place: String,
}

impl Plugstack {
    pub fn of(config: &Config, slurm_conf: &Path) -> Self {
        let setting = |key, default: &str| {
            config.setting(key).map(ToString::to_string).filter(|it| !it.is_empty()).unwrap_or_else(|| default.into())
        };
        let path = slurm_conf.with_file_name(setting("PlugStackConfig", "plugstack.conf"));
        Self {
            path: path.to_string_lossy().into_owned(),
            directories: setting("PluginDir", DIRECTORIES),
            fetched: None,
        }
    }

    /// A file that does not exist has none. One that cannot be read is an error, because it may require a plug-in.
    pub fn entries(&self, on_bad_line: &mut dyn FnMut(String)) -> Result<Vec<Entry>, Failure> {
        entries(Path::new(&self.path), self.fetched.clone(), 0, on_bad_line)
    }

    pub fn is_empty(&self) -> bool {
        self.entries(&mut drop).is_ok_and(|entries| entries.is_empty())
    }

    /// The file of a plug-in. It never depends on the working directory.
    pub fn find(&self, entry: &Entry) -> Option<PathBuf> {
        let mut paths = self.directories.split(':').map(|directory| Path::new(directory).join(&entry.path));
        paths.find(|path| path.is_absolute() && path.exists())
    }
}

fn entries(
    path: &Path,
    text: Option<String>,
    depth: usize,
    on_bad_line: &mut dyn FnMut(String),
) -> Result<Vec<Entry>, Failure> {
    let unreadable = |why: String| Failure::Unreadable { path: path.display().to_string(), why };
    if depth > DEPTH_MAX {
        return Err(unreadable(format!("more than {DEPTH_MAX} levels of include")));
    }
    let (text, mut found) = (text.map_or_else(|| read(path), Ok).map_err(unreadable)?, Vec::new());
    for (number, line) in (1..).zip(text.lines()) {
        let place = format!("{}:{number}", path.display());
        let words: Vec<_> = line.split('#').next().unwrap_or_default().split_whitespace().map(str::to_owned).collect();
        let Some((keyword, rest)) = words.split_first() else { continue };
        let is_damaged = rest.iter().any(|word| has_bad_byte(word));
        match (keyword.to_ascii_lowercase().as_str(), rest) {
            ("optional", _) if is_damaged => on_bad_line(format!("spank: {place}: the line {NOT_TEXT}. Ignoring.")),
            ("required" | "include", _) if is_damaged => return Err(unreadable(format!("line {number} {NOT_TEXT}"))),
            (kind @ ("required" | "optional"), [path, arguments @ ..]) => {
                let is_required = kind == "required";
                found.push(Entry { is_required, path: path.clone(), arguments: arguments.to_vec(), place });
            }
            ("include", [pattern]) => {
                for included in matching(&path.with_file_name(pattern)).map_err(unreadable)? {
                    found.extend(entries(&included, None, depth + 1, on_bad_line)?);
                }
            }
            _ => on_bad_line(format!("spank: {place}: Invalid line. Ignoring.")),
        }
    }
    Ok(found)
}

fn read(path: &Path) -> Result<String, String> {
    let mut bytes = Vec::new();
    match File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)) {
        Err(e) if e.kind() != ErrorKind::NotFound => Err(e.to_string()),
        Ok(size) if size as u64 > FILE_BYTES_MAX => Err(format!("it has more than {FILE_BYTES_MAX} bytes")),
        _ => Ok(decode_unchecked(&bytes).into_owned()),
    }
}

/// The files, sorted by name. Hidden ones, such as those of editors, do not match a `*`.
fn matching(pattern: &Path) -> Result<Vec<PathBuf>, String> {
    let options = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
    let paths = glob::glob_with(&pattern.to_string_lossy(), options).map_err(|e| e.to_string())?;
    let files = paths.filter(|path| !path.as_ref().is_ok_and(|path| path.is_dir()));
    files.map(|path| path.map_err(|e| e.to_string())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The entries of the first file, and the number of bad lines.
    fn read_all(files: &[(&str, &str)]) -> Result<(Vec<String>, usize), Failure> {
        let (dir, mut bad) = (tempfile::tempdir().unwrap(), 0);
        files.iter().for_each(|(name, text)| std::fs::write(dir.path().join(name), text).unwrap());
        let found = entries(&dir.path().join(files[0].0), None, 0, &mut |_| bad += 1)?;
        Ok((found.iter().map(|it| format!("{} {} {:?}", it.is_required, it.path, it.arguments)).collect(), bad))
    }

    #[test]
    fn includes_are_read_in_place_and_bad_lines_are_passed_over() {
        let main = "\u{feff}required a x=1 # y\r\nneeded z\r\nrequired\r\ninclude *.d\r\ninclude none\r\noptional d";
        let files = [("main", main), ("2.d", "optional c"), ("1.d", "required b"), (".3.d", "required hidden")];
        let (found, bad) = read_all(&files).unwrap();
        assert_eq!(found, ["true a [\"x=1\"]", "true b []", "false c []", "false d []"]);
        assert_eq!(bad, 2);
    }

    #[test]
    fn a_plug_in_never_gets_an_argument_that_was_no_text() {
        assert_eq!(read_all(&[("main", "# \u{fffd}\noptional a b=\u{fffd}")]).unwrap(), (Vec::new(), 1));
        let why = read_all(&[("main", "\nrequired a b=\u{fffd}")]).unwrap_err().to_string();
        assert!(why.contains("line 2 has a byte that is not UTF-8"), "{why}");
    }

    #[test]
    fn a_file_that_includes_itself_is_an_error() {
        assert!(read_all(&[("main", "include *")]).unwrap_err().to_string().ends_with("8 levels of include"));
    }
}
