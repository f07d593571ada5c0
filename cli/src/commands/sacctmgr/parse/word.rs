//! The words of a command: `alice`, `account=physics`, `qos+=fast`. Keywords may be cut.

use muster_dialect::hostlist;

use super::super::stop::Stop;

/// How a value changes a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in super::super) enum Sign {
    /// `=`
    Replace,
    /// `+=`
    Add,
    /// `-=`
    Remove,
}

/// A keyword with its value, or a word alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in super::super) struct Word {
    /// As it was written.
    pub(in super::super) text: String,
    /// In lower case.
    key: String,
    pub(in super::super) sign: Sign,
    /// `None`: there is no `=`.
    value: Option<String>,
}

impl Word {
    pub(in super::super) fn parse(text: &str) -> Self {
        let (key, value) = match text.split_once('=') {
            Some((key, value)) => (key, Some(unquoted(value))),
            None => (text, None),
        };
        let (key, sign) = match (key.strip_suffix('+'), key.strip_suffix('-')) {
            (Some(key), _) if value.is_some() => (key, Sign::Add),
            (_, Some(key)) if value.is_some() => (key, Sign::Remove),
            _ => (key, Sign::Replace),
        };
        Self { text: text.to_owned(), key: unquoted(key).to_lowercase(), sign, value }
    }

    /// Whether it is `name=…`. At least so many letters of the name must be there.
    /// A word with `+=` or `-=` never is, so a caller that does not read the operator cannot ignore it.
    pub(in super::super) fn is(&self, name: &str, letters: usize) -> bool {
        self.sign == Sign::Replace && self.is_list(name, letters)
    }

    /// Whether it is `name=…`, `name+=…` or `name-=…`. The caller must read `sign`.
    pub(in super::super) fn is_list(&self, name: &str, letters: usize) -> bool {
        self.value.is_some() && is_short_for(&self.key, name, letters)
    }

    /// Whether it is the word `name`, without a value.
    pub(in super::super) fn is_flag(&self, name: &str, letters: usize) -> bool {
        self.value.is_none() && is_short_for(&self.key, name, letters)
    }

    /// Whether it has no keyword.
    pub(in super::super) fn is_bare(&self) -> bool {
        self.value.is_none()
    }

    /// The value; of a bare word, the word itself.
    pub(in super::super) fn value(&self) -> &str {
        self.value.as_deref().unwrap_or(&self.key)
    }

    /// The value as a list of names: `a,b[1-3]`. They are in lower case, as accounting keeps them.
    pub(in super::super) fn names(&self) -> Vec<String> {
        names(self.value())
    }

    /// Returns the names, and refuses a word that has none.
    pub(in super::super) fn required_names(&self) -> Result<Vec<String>, Stop> {
        let names = self.names();
        if names.is_empty() { Err(self.empty()) } else { Ok(names) }
    }

    /// The error for a missing value, which usually comes from an empty variable in a script.
    pub(in super::super) fn empty(&self) -> Stop {
        Stop::error(format!("sacctmgr: error: '{}' is empty, so nothing was changed. Give it a value", self.text))
    }

    /// The error for a word after `set` that the entity does not take.
    pub(in super::super) fn unknown_option(&self) -> Stop {
        self.refused(format!(" Unknown option: {}\n Use keyword 'where' to modify condition", self.text))
    }

    /// The error for a word before `set` that the entity does not take.
    pub(in super::super) fn unknown_condition(&self) -> Stop {
        self.refused(format!(" Unknown condition: {}\n Use keyword 'set' to modify value", self.text))
    }

    fn refused(&self, unknown: String) -> Stop {
        Stop::error(match self.sign {
            Sign::Replace => unknown,
            Sign::Add => format!(" Invalid operator '+=' in {}", self.text),
            Sign::Remove => format!(" Invalid operator '-=' in {}", self.text),
        })
    }

    /// The value as a list of names, as they were written.
    pub(in super::super) fn exact_names(&self) -> Vec<String> {
        self.value().split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
    }
}

/// The names of a list, in lower case and in their order.
fn names(list: &str) -> Vec<String> {
    let list = list.to_lowercase();
    let expanded = if list.contains('[') { hostlist::parse(&list).ok() } else { None };
    let words = || list.split(',').map(|name| unquoted(name.trim())).filter(|name| !name.is_empty()).collect();
    let mut names: Vec<String> = Vec::new();
    for name in expanded.unwrap_or_else(words) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Whether `word` is `name`, or its beginning with at least so many letters. In any case.
pub(in super::super) fn is_short_for(word: &str, name: &str, letters: usize) -> bool {
    word.len() >= letters.max(1) && name.get(..word.len()).is_some_and(|head| head.eq_ignore_ascii_case(word))
}

fn unquoted(text: &str) -> String {
    let quoted = |quote: char| text.strip_prefix(quote).and_then(|rest| rest.strip_suffix(quote));
    quoted('"').or_else(|| quoted('\'')).unwrap_or(text).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keywords_may_be_cut_and_lists_changed() {
        let word = Word::parse("QOS+='Fast,slow'");
        assert!(word.is_list("qoslevel", 1) && !word.is_list("qoslevel", 4) && !word.is_list("preempt", 1));
        assert!(!word.is("qoslevel", 1));
        assert_eq!((word.sign, word.names()), (Sign::Add, vec!["fast".to_owned(), "slow".to_owned()]));
        assert_eq!(Word::parse("grptres=cpu=4").value(), "cpu=4");
        assert!(Word::parse("withas").is_flag("withassoc", 5) && !Word::parse("with").is_flag("withassoc", 5));
        assert_eq!(Word::parse("u[1-3],x,x").names(), ["u1", "u2", "u3", "x"]);
    }
}
