//! Findings and lines of the log mix Muster's sentences with the site's text, such as a reason or the output of an agent.
//! Muster's sentences stand in its programs, which are public. So a word is shown only if it stands there too, beside
//! one of its neighbours.

use std::collections::BTreeSet;
use std::path::PathBuf;

use muster_dialect::conf::global_keys;
use muster_dialect::hostlist;

use super::HIDDEN;

/// The words of one text that are shown. Each costs a search of the programs.
const WORDS_MAX: usize = 48;
/// The digits of a number that is shown. A longer one could be a PIN.
const DIGITS_MAX: usize = 3;
/// Linux's numbers of errors end below this one.
const ERRNO_END: i32 = 134;
/// Words that stand between two values, and so have no neighbour in a program.
const LONE_WORDS: [&str; 4] = ["s", "ms", "MiB", "for"];
const PUNCTUATION: [char; 6] = [':', ',', ';', '(', ')', '"'];

pub(super) struct OwnWords {
    programs: Vec<Vec<u8>>,
    hosts: BTreeSet<String>,
}

impl OwnWords {
    /// The messages of a program that cannot be read are hidden.
    pub(super) fn read(programs: impl Iterator<Item = PathBuf>, hosts: BTreeSet<String>) -> Self {
        let errors: String = (1..ERRNO_END).map(|code| std::io::Error::from_raw_os_error(code).to_string()).collect();
        let programs = programs.filter_map(|path| std::fs::read(path).ok());
        Self { programs: programs.chain([errors.into_bytes()]).collect(), hosts }
    }

    pub(super) fn filter(&self, text: &str) -> String {
        if self.has(text) {
            return text.to_owned();
        }
        let words: Vec<&str> = text.split_whitespace().take(WORDS_MAX).collect();
        let own_pairs: Vec<bool> = words.windows(2).map(|pair| self.has_pair(pair)).collect();
        let mut shown = Vec::new();
        for (at, word) in words.into_iter().enumerate() {
            let is_own = own_pairs.get(at) == Some(&true) || own_pairs[..at].last() == Some(&true);
            shown.push(if is_own || self.is_public(word.trim_matches(PUNCTUATION)) { word } else { HIDDEN });
        }
        shown.dedup_by(|one, other| *one == HIDDEN && *other == HIDDEN);
        shown.join(" ")
    }

    fn has_pair(&self, pair: &[&str]) -> bool {
        let are_words = pair.iter().all(|word| word.contains(char::is_alphabetic));
        are_words && self.has(pair.join(" ").trim_matches(PUNCTUATION))
    }

    fn is_public(&self, word: &str) -> bool {
        let is_small_number = word.len() <= DIGITS_MAX && word.parse::<u16>().is_ok();
        let is_key = global_keys().iter().any(|key| key.name == word);
        let is_host = hostlist::parse(word).is_ok_and(|names| names.iter().all(|name| self.hosts.contains(name)));
        is_small_number || is_key || is_host || LONE_WORDS.contains(&word)
    }

    fn has(&self, phrase: &str) -> bool {
        self.programs.iter().any(|bytes| {
            // SAFETY: both pointers and lengths are those of live slices.
            let found =
                unsafe { nix::libc::memmem(bytes.as_ptr().cast(), bytes.len(), phrase.as_ptr().cast(), phrase.len()) };
            !found.is_null()
        })
    }
}
