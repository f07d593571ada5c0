//! The lines of a flat file: `User - 'alice':Fairshare=3:MaxJobs=4`.

use super::super::parse::word::Word;
use super::super::stop::Stop;

/// What a line is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Title {
    Qos,
    Cluster,
    Parent,
    Account,
    User,
}

/// A line that is not a comment.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Line {
    /// From 1.
    pub(super) number: usize,
    pub(super) title: Title,
    pub(super) name: String,
    pub(super) options: Vec<Word>,
}

const TITLES: [(Title, &str); 5] = [
    (Title::Qos, "qos"),
    (Title::Cluster, "cluster"),
    (Title::Parent, "parent"),
    (Title::Account, "account"),
    (Title::User, "user"),
];

const CURLY_QUOTES: [char; 4] = ['‘', '’', '“', '”'];

/// # Errors
/// A line has another form.
pub(super) fn lines(text: &str) -> Result<Vec<Line>, Stop> {
    let numbered = text.lines().zip(1..).map(|(line, number)| (line.trim(), number));
    let is_text = |(line, _): &(&str, usize)| !line.is_empty() && !line.starts_with('#');
    let read = |(line, number): (&str, usize)| match line
        .split([':', '-', '='])
        .any(|part| part.trim().starts_with(CURLY_QUOTES))
    {
        true => Err(Stop::error(format!(" line({number}) has curly quotes, where ' is meant: {line}"))),
        false => parse(line, number).ok_or_else(|| misformed(line, number)),
    };
    numbered.filter(is_text).map(read).collect()
}

/// The [comment rule](muster_dialect::text::CommentRule) of a flat file: a further character would be in no part.
pub(super) fn is_in_comment(before: &str) -> bool {
    parts(before).is_some_and(|own| parts(&format!("{before}x")) == Some(own))
}

fn misformed(line: &str, number: usize) -> Stop {
    Stop::error(format!(" Misformatted line({number}): {line}"))
}

fn parse(line: &str, number: usize) -> Option<Line> {
    let (title, rest) = line.split_once('-')?;
    let (title, _) = TITLES.iter().find(|(_, name)| name.eq_ignore_ascii_case(title.trim()))?;
    let mut parts = parts(rest.trim())?.into_iter();
    let name = parts.next().filter(|name| !name.is_empty())?.to_lowercase();
    let options = parts.filter(|part| !part.is_empty()).map(|part| Word::parse(&part)).collect();
    Some(Line { number, title: *title, name, options })
}

/// Parts between colons, up to a comment. Quotes keep colons, and are left out. `None`: a quote is not closed.
///
/// A quote ends only at the end of its part, so a text may have an apostrophe. In a list of resources, the colon before a
/// type needs no quotes.
fn parts(text: &str) -> Option<Vec<String>> {
    let (mut parts, mut part, mut quote) = (Vec::new(), String::new(), None);
    for (at, letter) in text.char_indices() {
        let ends_part = || text[at + 1..].trim_start().chars().next().is_none_or(|next| matches!(next, ':' | '#'));
        let is_in_gres = || {
            part.rsplit([',', '=']).next().is_some_and(|it| it.to_lowercase().starts_with("gres/") && !it.contains(':'))
        };
        match (quote, letter) {
            (None, '\'' | '"') => quote = Some(letter),
            (Some(open), letter) if letter == open && ends_part() => quote = None,
            (None, '#') => break,
            (None, ':') if !is_in_gres() => parts.push(std::mem::take(&mut part).trim_end().to_owned()),
            (_, letter) => part.push(letter),
        }
    }
    parts.push(part.trim_end().to_owned());
    quote.is_none().then_some(parts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_keep_colons() {
        let text = "# a comment\n\nAccount - 'Cs':Description='A: B':GrpTRES='gres/gpu:a100=2'\nUser - bob:\n";
        let lines = lines(text).unwrap_or_default();
        let [account, user] = &lines[..] else { panic!("{lines:?}") };
        assert_eq!((account.title, &account.name[..], account.number), (Title::Account, "cs", 3));
        let options: Vec<&str> = account.options.iter().map(Word::value).collect();
        assert_eq!(options, ["A: B", "gres/gpu:a100=2"]);
        assert_eq!((user.title, &user.name[..], user.options.len()), (Title::User, "bob", 0));
    }

    #[test]
    fn a_hash_between_quotes_begins_no_comment() {
        let lines = ["# it's", "User - 'a' # b", "User - a#", "User - a", "Account - a:Description='b # c"];
        assert_eq!(lines.map(is_in_comment), [true, true, true, false, false]);
    }

    #[test]
    fn other_lines_are_refused() {
        assert!(lines("Cluster - 'c'\nfoo\n").is_err() && lines("Thing - 'x'").is_err());
    }
}
