//! "Did you mean": finds the known word that is closest to a misspelled one.

/// Longer words are never compared: no known key comes near it, and the cost is quadratic.
const WORD_CHARS_MAX: usize = 64;

/// The candidate with the smallest edit distance, if it is close enough to be a likely slip of the hand.
pub(super) fn nearest<'a>(word: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let length = word.chars().count();
    if length > WORD_CHARS_MAX {
        return None;
    }
    let word = word.to_ascii_lowercase();
    let allowed = (length / 4).clamp(1, 3);
    known
        .map(|candidate| (strsim::levenshtein(&word, &candidate.to_ascii_lowercase()), candidate))
        .filter(|(distance, _)| *distance <= allowed)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// `; did you mean "X"?`; empty: no known word is close.
pub(super) fn hint<'a>(word: &str, known: impl Iterator<Item = &'a str>) -> String {
    nearest(word, known).map(|near| format!("; did you mean \"{near}\"?")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_is_corrected_and_a_foreign_word_is_not() {
        let known = ["SlurmctldPort", "SlurmdPort", "KillWait"];
        assert_eq!(nearest("SlurmctlPort", known.into_iter()), Some("SlurmctldPort"));
        assert_eq!(nearest("killwiat", known.into_iter()), Some("KillWait"));
        assert_eq!(nearest("Colour", known.into_iter()), None);
    }
}
