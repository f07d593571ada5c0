//! Words that may be shortened. `Com[ment]` stands for `Com`, `Comm` and so on up to `Comment`, in any case.

/// Whether `word` is the pattern's whole word, or long enough a beginning of it.
#[must_use]
pub fn matches(pattern: &str, word: &str) -> bool {
    let least = pattern.find('[').unwrap_or(pattern.len());
    word.len() >= least && whole(pattern).get(..word.len()).is_some_and(|head| head.eq_ignore_ascii_case(word))
}

/// The word without its brackets.
#[must_use]
pub fn whole(pattern: &str) -> String {
    pattern.replace(['[', ']'], "")
}

/// The whole word that `word` means. One that is spelt out wins, then the first that matches.
#[must_use]
pub fn complete<'a>(patterns: impl IntoIterator<Item = &'a str> + Clone, word: &str) -> Option<String> {
    let exact = patterns.clone().into_iter().map(whole).find(|whole| whole.eq_ignore_ascii_case(word));
    exact.or_else(|| patterns.into_iter().find(|pattern| matches(pattern, word)).map(whole))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_needs_its_least_letters_and_a_whole_word_wins() {
        let meant = |word| complete(["Pri[orityTier]", "Priority", "Nodes"], word);
        assert_eq!(["pr", "node", "prioritytiers", "prä"].map(meant), [None, None, None, None]);
        assert_eq!(
            ["PRI", "priority", "nodes"].map(|word| meant(word).unwrap()),
            ["PriorityTier", "Priority", "Nodes"]
        );
    }
}
