//! Texts for a POSIX shell.

/// `text` as one word, whatever it contains.
#[must_use]
pub fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

const SHELLS: [&str; 5] = ["sh", "bash", "dash", "ksh", "zsh"];
/// A script for bash may do nothing if it finds that it is sourced. So a new shell runs it, with the profile's functions,
/// such as `module` and `conda`, and with the same options.
const RUN_IN_BASH: &str = r#"export -f $(compgen -A function) >/dev/null 2>&1 || :; exec "$BASH" $([[ -o pipefail ]] && echo -o pipefail) -${-//[^aefuvxC]/} "$0" "$@""#;
const RUN_IN_OTHERS: &str = r#". "$0""#;

/// The first line of a script, as Linux reads it.
#[derive(Debug, PartialEq, Eq)]
pub struct Shebang {
    pub interpreter: String,
    /// The rest of the line is one argument.
    argument: Option<String>,
}

impl Shebang {
    /// Linux reads only so many bytes.
    pub const BYTES_MAX: usize = 256;

    /// `head`: the beginning of the file.
    #[must_use]
    pub fn parse(head: &[u8]) -> Option<Self> {
        let text = String::from_utf8_lossy(head);
        let line = text.strip_prefix("#!")?.lines().next()?.trim();
        let (interpreter, rest) = line.split_once([' ', '\t']).unwrap_or((line, ""));
        let argument = Some(rest.trim().to_owned()).filter(|rest| !rest.is_empty());
        (!interpreter.is_empty()).then(|| Self { interpreter: interpreter.to_owned(), argument })
    }

    /// The words that stand before the path of the script when it runs.
    #[must_use]
    pub fn words(&self) -> Vec<String> {
        [&self.interpreter].into_iter().chain(&self.argument).cloned().collect()
    }

    /// For a login shell, the words with which it reads its profile, then returns to the private cluster in `folder`, and then
    /// runs the script. A profile usually sets `PATH` anew, which would select the commands of the outer system.
    #[must_use]
    pub fn words_inside(&self, folder: &str) -> Option<Vec<String>> {
        let line = self.words().join(" ");
        let name = |word: &str| word.rsplit('/').next().unwrap_or(word).to_owned();
        let is_login =
            |word: &str| word == "--login" || (word.starts_with('-') && !word.starts_with("--") && word.contains('l'));
        let mut words = line.split_whitespace();
        let shell = words.by_ref().map(name).find(|name| SHELLS.contains(&name.as_str()))?;
        words.find(|word| is_login(word))?;
        let (folder, run) = (quoted(folder), if shell == "bash" { RUN_IN_BASH } else { RUN_IN_OTHERS });
        let command = format!("export PATH={folder}/bin:\"$PATH\" SLURM_CONF={folder}/slurm.conf; {run}");
        Some([self.words(), vec!["-c".to_owned(), command]].concat())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_login_shell_gets_other_words() {
        let is_changed = |line: &str| Shebang::parse(line.as_bytes()).unwrap().words_inside("/f").is_some();
        for line in ["#!/bin/bash -l\n", "#! /bin/zsh -el ", "#!/usr/bin/env -S bash --login"] {
            assert!(is_changed(line), "{line}");
        }
        for line in ["#!/bin/bash\n-l", "#!/usr/bin/perl -l", "#!/bin/bash --noprofile", "#!/bin/tcsh -l"] {
            assert!(!is_changed(line), "{line}");
        }
    }
}
