//! Finds the calls of Slurm's commands in a site's script. On a node that has moved, Slurm's own programs fail.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use super::startable::PATH;

const COMMANDS: [&str; 11] =
    ["sacct", "sacctmgr", "salloc", "sbatch", "sbcast", "scancel", "scontrol", "sinfo", "squeue", "srun", "sstat"];
/// A longer file is searched only so far.
const SCRIPT_BYTES_MAX: u64 = 1 << 20;

/// The words of a script outside its lines of comment.
pub struct Script(Vec<String>);

impl Script {
    /// A file that is no script, or cannot be read, has no words.
    ///
    /// Blocks: it reads the file.
    #[must_use]
    pub fn read(path: &Path) -> Self {
        let mut bytes = Vec::new();
        if path.is_file() {
            let _ = File::open(path).and_then(|file| file.take(SCRIPT_BYTES_MAX).read_to_end(&mut bytes));
        }
        if bytes.contains(&0) { Self(Vec::new()) } else { Self::parse(&String::from_utf8_lossy(&bytes)) }
    }

    fn parse(text: &str) -> Self {
        let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        let ends_word = |letter: char| !letter.is_alphanumeric() && !"/._-+".contains(letter);
        // The dash is that of `${SQUEUE:-squeue}`.
        Self(lines.flat_map(|line| line.split(ends_word)).map(|word| word.trim_start_matches('-').to_owned()).collect())
    }

    /// The commands of Slurm that it names.
    #[must_use]
    pub fn commands(&self) -> BTreeSet<&str> {
        self.0.iter().filter_map(|word| command_in(word)).collect()
    }

    /// The files that these calls lead to on this host, unless they are Muster's. A bare name is searched for in the folders
    /// that the script names, and then in the usual ones.
    ///
    /// Blocks: it looks for the files.
    #[must_use]
    pub fn foreign_commands(&self) -> BTreeSet<PathBuf> {
        let folders = self.0.iter().map(String::as_str).filter(|word| word.starts_with('/')).chain(PATH.split(':'));
        let find = |word: &String| {
            let name = command_in(word)?;
            let named = Some(PathBuf::from(word)).filter(|path| path.is_absolute());
            named
                .into_iter()
                .chain(folders.clone().map(|folder| Path::new(folder).join(name)))
                .find(|path| path.is_file())
        };
        let is_foreign = |path: &PathBuf| path.canonicalize().is_ok_and(|program| !program.ends_with("muster"));
        self.0.iter().filter_map(find).filter(is_foreign).collect()
    }
}

fn command_in(word: &str) -> Option<&str> {
    word.rsplit('/').next().filter(|name| COMMANDS.contains(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_counts_if_it_leads_to_a_program_that_is_not_musters() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        for name in ["muster", "squeue", "sinfo", "sacct"] {
            File::create(at(name)).unwrap();
        }
        std::os::unix::fs::symlink("muster", at("scontrol")).unwrap();
        let bin = folder.path().display();
        let script =
            Script::parse(&format!("# sacct\nPATH={bin}:$PATH\nx=$({bin}/squeue -h)\n${{S:-sinfo}}; scontrol ping"));
        assert_eq!(script.commands(), ["scontrol", "sinfo", "squeue"].into());
        assert_eq!(script.foreign_commands(), [at("sinfo"), at("squeue")].into());
    }
}
