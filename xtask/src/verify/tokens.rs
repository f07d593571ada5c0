//! Splits Rust code into tokens, without comments and tests. Enough to find paths and fields. It is not a parser.
//!
//! The lexer is that of `syn`. Its trees are not used: the rules also read the arguments of macros, and `.proto` files.

use proc_macro2::{Span, TokenStream, TokenTree};

/// A name, a number, a string or a mark, with its line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Token<'a> {
    pub(super) text: &'a str,
    pub(super) line: usize,
}

/// Marks of several characters. The longest come first.
const MARKS: [&str; 21] = [
    "..=", "...", "<<=", ">>=", "::", "->", "=>", "==", "!=", "<=", ">=", "&&", "||", "+=", "-=", "*=", "/=", "|=",
    "&=", "^=", "..",
];

/// The tokens of `code`, without tests.
pub(super) fn product_tokens(code: &str) -> Vec<Token<'_>> {
    without_tests(&tokens(code))
}

fn tokens(code: &str) -> Vec<Token<'_>> {
    let mut spans = Vec::new();
    flatten(code.parse().expect("the code compiles, so it has sound tokens"), &mut spans);
    let mut found = Vec::new();
    let mut end = 0;
    for span in spans {
        let range = span.byte_range();
        let rest = &code[range.start..];
        // A comment for rustdoc becomes an attribute, whose tokens all lie within the comment.
        if range.start < end || rest.starts_with("//") || rest.starts_with("/*") {
            end = end.max(range.end);
            continue;
        }
        let text = MARKS.into_iter().find(|mark| rest.starts_with(mark)).unwrap_or(&rest[..range.len()]);
        end = range.start + text.len();
        let raw_name = text.strip_prefix("r#").filter(|name| name.starts_with(is_name));
        found.push(Token { text: raw_name.unwrap_or(text), line: span.start().line });
    }
    found
}

/// Adds the place of each token, and of each bracket. A lifetime is one token.
fn flatten(stream: TokenStream, spans: &mut Vec<Span>) {
    let mut trees = stream.into_iter();
    while let Some(tree) = trees.next() {
        match tree {
            TokenTree::Group(group) => {
                spans.push(group.span_open());
                flatten(group.stream(), spans);
                spans.push(group.span_close());
            }
            TokenTree::Punct(mark) if mark.as_char() == '\'' => {
                spans.extend(trees.next().and_then(|name| mark.span().join(name.span())));
            }
            other => spans.push(other.span()),
        }
    }
}

pub(super) fn is_name(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

const TEST: [&str; 7] = ["#", "[", "cfg", "(", "test", ")", "]"];

/// Removes items with `#[cfg(test)]`.
fn without_tests<'a>(tokens: &[Token<'a>]) -> Vec<Token<'a>> {
    let (mut kept, mut at) = (Vec::new(), 0);
    while at < tokens.len() {
        if tokens[at].text == TEST[0] && tokens[at..].iter().map(|token| token.text).take(TEST.len()).eq(TEST) {
            at += TEST.len() + item_length(&tokens[at + TEST.len()..]);
        } else {
            kept.push(tokens[at]);
            at += 1;
        }
    }
    kept
}

/// Length up to the `;` or `}` that ends the item, including its other attributes.
pub(super) fn item_length(tokens: &[Token<'_>]) -> usize {
    let mut depth = 0;
    for (at, token) in tokens.iter().enumerate() {
        match token.text {
            "{" | "(" | "[" => depth += 1,
            "}" | ")" | "]" => depth -= 1,
            _ => {}
        }
        if depth == 0 && matches!(token.text, "}" | ";") {
            return at + 1;
        }
    }
    tokens.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(code: &str) -> Vec<&str> {
        product_tokens(code).iter().map(|token| token.text).collect()
    }

    #[test]
    fn strings_characters_lifetimes_and_comments_are_told_apart() {
        let code =
            r###"fn f<'a>(x: &'a str) { x == "// \" no" && r#"" {"# != b"{" /* { */ && '\'' as u8 == b'{' } // {"###;
        let expected = [
            "fn",
            "f",
            "<",
            "'a",
            ">",
            "(",
            "x",
            ":",
            "&",
            "'a",
            "str",
            ")",
            "{",
            "x",
            "==",
            r#""// \" no""#,
            "&&",
            r##"r#"" {"#"##,
            "!=",
            r#"b"{""#,
            "&&",
            r"'\''",
            "as",
            "u8",
            "==",
            "b'{'",
            "}",
        ];
        assert_eq!(texts(code), expected);
    }

    #[test]
    fn tests_are_left_out_and_lines_are_counted() {
        let code = "a::r#b; /// ä\n#[cfg(test)]\n#[x]\nmod tests {\n  fn f() { g(); }\n}\n#[cfg(test)]\nuse c;\nd";
        assert_eq!(texts(code), ["a", "::", "b", ";", "d"]);
        assert_eq!(product_tokens(code).last().unwrap().line, 9);
    }
}
