//! `modify … where … set …`.

use super::word::Word;

/// The words of `modify`, before and after `set`.
#[derive(Debug, Default)]
pub(in super::super) struct Statement {
    pub(in super::super) conditions: Vec<Word>,
    pub(in super::super) settings: Vec<Word>,
}

impl Statement {
    /// `where` and `set` may come in any order. Words before both are conditions.
    pub(in super::super) fn read(words: &[Word]) -> Self {
        let (mut statement, mut is_setting) = (Self::default(), false);
        for word in words {
            match word {
                word if word.is_flag("where", 5) => is_setting = false,
                word if word.is_flag("set", 3) => is_setting = true,
                word if word.is_flag("and", 3) => {}
                word if is_setting => statement.settings.push(word.clone()),
                word => statement.conditions.push(word.clone()),
            }
        }
        statement
    }
}
