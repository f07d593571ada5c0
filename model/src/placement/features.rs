//! Expressions over the features of one node: names joined by `&` (or `,`) and `|`, with round brackets.
//!
//! As in Slurm, operators are applied from left to right: `a|b&c` is `(a|b)&c`.

use thiserror::Error;

/// Maximum nesting of brackets.
const DEPTH_MAX: usize = 16;

/// An expression over feature names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Features {
    /// No constraint: every node matches.
    Any,
    /// The node has this feature.
    Has(String),
    /// The first operand, and each further one with its operator.
    Chain(Box<Features>, Vec<(Operator, Features)>),
}

/// Joins an operand to everything before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    /// `&` or `,`
    And,
    /// `|`
    Or,
}

/// The syntax is not valid.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("invalid feature expression at byte {0}")]
pub struct FeatureError(usize);

impl Features {
    /// From the text of `--constraint`.
    pub fn parse(text: &str) -> Result<Self, FeatureError> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(Features::Any);
        }
        let mut reader = Reader { text, at: 0 };
        let parsed = reader.chain(0)?;
        if reader.at < text.len() {
            return Err(FeatureError(reader.at));
        }
        Ok(parsed)
    }

    /// Whether a node with the features `has` matches.
    pub fn matches(&self, has: &[String]) -> bool {
        match self {
            Features::Any => true,
            Features::Has(name) => has.iter().any(|h| h == name),
            Features::Chain(first, rest) => {
                rest.iter().fold(first.matches(has), |holds, (operator, next)| match operator {
                    Operator::And => holds && next.matches(has),
                    Operator::Or => holds || next.matches(has),
                })
            }
        }
    }

    /// All names in the expression, in their order.
    pub fn names(&self) -> Vec<&str> {
        match self {
            Features::Any => Vec::new(),
            Features::Has(name) => vec![name],
            Features::Chain(first, rest) => {
                first.names().into_iter().chain(rest.iter().flat_map(|(_, it)| it.names())).collect()
            }
        }
    }
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
}

impl Reader<'_> {
    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn chain(&mut self, depth: usize) -> Result<Features, FeatureError> {
        let (first, mut rest) = (self.atom(depth)?, Vec::new());
        while let Some(sign @ (b'&' | b',' | b'|')) = self.peek() {
            self.at += 1;
            rest.push((if sign == b'|' { Operator::Or } else { Operator::And }, self.atom(depth)?));
        }
        Ok(if rest.is_empty() { first } else { Features::Chain(Box::new(first), rest) })
    }

    fn atom(&mut self, depth: usize) -> Result<Features, FeatureError> {
        if self.peek() == Some(b'(') {
            if depth >= DEPTH_MAX {
                return Err(FeatureError(self.at));
            }
            self.at += 1;
            let inner = self.chain(depth + 1)?;
            if self.peek() != Some(b')') {
                return Err(FeatureError(self.at));
            }
            self.at += 1;
            return Ok(inner);
        }
        let rest = &self.text[self.at..];
        let end = rest.find(['&', '|', ',', '(', ')', '[', ']', '*']).unwrap_or(rest.len());
        let name = rest[..end].trim();
        if name.is_empty() {
            return Err(FeatureError(self.at));
        }
        self.at += end;
        Ok(Features::Has(name.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matches(expression: &str, has: &str) -> bool {
        let has: Vec<String> = has.split(',').map(String::from).collect();
        Features::parse(expression).unwrap().matches(&has)
    }

    #[test]
    fn operators_are_applied_from_left_to_right() {
        assert!(matches("slow|fast&intel", "fast,intel"));
        assert!(!matches("slow|fast&intel", "slow"));
        assert!(matches("slow|(fast&intel)", "slow"));
        assert!(!matches("(slow|fast)&intel", "slow,amd"));
        assert!(matches("", "slow"));
        assert!(!matches("fast,new", "fast"));
    }

    #[test]
    fn errors_say_where() {
        assert_eq!(Features::parse("a&"), Err(FeatureError(2)));
        assert_eq!(Features::parse("a)"), Err(FeatureError(1)));
        assert!(Features::parse(&"(".repeat(100)).is_err());
    }
}
