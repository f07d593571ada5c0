//! Expands the rules of `grammar/` into random text. The README describes their syntax.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

/// Each log multiplies the chance of each rare part by one of these. A log then has few options and uses them often,
/// which combines them more often than equal chances would (swarm testing).
const CHANCE_FACTORS: [u32; 8] = [0, 0, 0, 0, 1, 1, 2, 8];
/// A part with a lower chance than this is rare.
const RARE_PERCENT: u32 = 20;
/// Each log multiplies the weight of each alternative by one of these.
const WEIGHT_FACTORS: [u32; 4] = [1, 1, 2, 5];

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    Rule(String),
    /// A rule that has the same text throughout a log.
    Constant(String),
    Fact(String),
    Choice(Vec<Vec<Part>>),
    Optional {
        percent: u32,
        parts: Vec<Part>,
    },
}

/// The alternatives of each rule, with their weights.
#[derive(Clone, Debug, Default)]
pub(crate) struct Grammar(BTreeMap<String, Vec<(u32, Vec<Part>)>>);

/// What the expansion of a rule needs beside the grammar.
pub(crate) struct Expansion<'a> {
    pub(crate) random: &'a mut StdRng,
    pub(crate) constants: &'a mut BTreeMap<String, String>,
    /// Returns the text for `$name`, or `None` if the state has no such thing now.
    pub(crate) fact: &'a dyn Fn(&str, &mut StdRng) -> Option<String>,
}

impl Grammar {
    /// Reads all files of `grammar/`.
    pub(crate) fn read() -> Result<Self> {
        let mut grammar = Self::default();
        for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/grammar"))? {
            let path = file?.path();
            grammar.add_rules(&std::fs::read_to_string(&path)?).with_context(|| path.display().to_string())?;
        }
        Ok(grammar)
    }

    /// Returns the grammar of one log.
    pub(crate) fn with_random_chances(&self, random: &mut StdRng) -> Self {
        let mut grammar = self.clone();
        for (weight, parts) in grammar.0.values_mut().flatten() {
            *weight *= WEIGHT_FACTORS.choose(random).expect("there are factors");
            vary_chances(parts, random);
        }
        grammar
    }

    /// Returns `None` if the chosen alternative needs a fact that the state lacks.
    pub(crate) fn expand(&self, rule: &str, expansion: &mut Expansion<'_>) -> Option<String> {
        let alternatives = self.0.get(rule).unwrap_or_else(|| panic!("the grammar has no rule @{rule}"));
        let chosen = alternatives.choose_weighted(expansion.random, |(weight, _)| *weight);
        self.expand_parts(&chosen.expect("a rule has an alternative").1, expansion)
    }

    fn expand_parts(&self, parts: &[Part], expansion: &mut Expansion<'_>) -> Option<String> {
        parts.iter().map(|part| self.expand_part(part, expansion)).collect()
    }

    fn expand_part(&self, part: &Part, expansion: &mut Expansion<'_>) -> Option<String> {
        match part {
            Part::Text(text) => Some(text.clone()),
            Part::Rule(rule) => self.expand(rule, expansion),
            Part::Constant(rule) => {
                if !expansion.constants.contains_key(rule) {
                    let text = self.expand(rule, expansion)?;
                    expansion.constants.insert(rule.clone(), text);
                }
                expansion.constants.get(rule).cloned()
            }
            Part::Fact(name) => (expansion.fact)(name, expansion.random),
            Part::Choice(choices) => self.expand_parts(choices.choose(expansion.random)?, expansion),
            Part::Optional { percent, parts } => {
                if expansion.random.random_range(0..100) >= *percent {
                    return Some(String::new());
                }
                Some(self.expand_parts(parts, expansion).unwrap_or_default())
            }
        }
    }

    fn add_rules(&mut self, text: &str) -> Result<()> {
        let joined = text.replace("\n    ", " ");
        let mut rule = "";
        for line in joined.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let (weight, mut body) = if let Some(alternative) = line.strip_prefix("  ") {
                alternative.split_once(' ').unwrap_or((alternative, ""))
            } else {
                let (name, body) = line.split_once(':').with_context(|| format!("no rule: {line}"))?;
                if self.0.contains_key(name) {
                    bail!("the rule {name} is defined twice");
                }
                rule = name;
                let Some(body) = body.strip_prefix(' ') else { continue };
                ("1", body)
            };
            let weight = weight.parse().with_context(|| format!("no weight: {line}"))?;
            let parts = parse_parts(&mut body).with_context(|| line.to_owned())?;
            if !body.is_empty() {
                bail!("no < stands before this: {body}");
            }
            self.0.entry(rule.to_owned()).or_default().push((weight, parts));
        }
        Ok(())
    }
}

fn vary_chances(parts: &mut [Part], random: &mut StdRng) {
    for part in parts {
        match part {
            Part::Optional { percent, parts } => {
                if *percent < RARE_PERCENT {
                    *percent *= CHANCE_FACTORS.choose(random).expect("there are factors");
                }
                vary_chances(parts, random);
            }
            Part::Choice(choices) => {
                for choice in choices {
                    vary_chances(choice, random);
                }
            }
            Part::Text(_) | Part::Rule(_) | Part::Constant(_) | Part::Fact(_) => {}
        }
    }
}

/// Reads up to the end of the text, or up to the `|` or `>` of the enclosing choice.
fn parse_parts(text: &mut &str) -> Result<Vec<Part>> {
    let is_name = |character: char| character.is_ascii_lowercase() || character == '_';
    let mut parts = Vec::new();
    while !text.is_empty() && !text.starts_with(['|', '>']) {
        parts.push(if skip(text, "@@") {
            Part::Constant(take_while(text, is_name))
        } else if skip(text, "@") {
            Part::Rule(take_while(text, is_name))
        } else if skip(text, "$") {
            Part::Fact(take_while(text, is_name))
        } else if skip(text, "<") {
            parse_choice(text)?
        } else {
            Part::Text(take_while(text, |character| !"@$<|>".contains(character)))
        });
    }
    Ok(parts)
}

fn parse_choice(text: &mut &str) -> Result<Part> {
    let mut percent = 100;
    if let Some((number, rest)) = text.split_once("% ")
        && let Ok(number) = number.parse()
    {
        percent = number;
        *text = rest;
    }
    let mut choices = vec![parse_parts(text)?];
    while skip(text, "|") {
        choices.push(parse_parts(text)?);
    }
    if !skip(text, ">") {
        bail!("a > is missing");
    }
    let choice = Part::Choice(choices);
    Ok(if percent == 100 { choice } else { Part::Optional { percent, parts: vec![choice] } })
}

fn skip(text: &mut &str, prefix: &str) -> bool {
    let Some(rest) = text.strip_prefix(prefix) else { return false };
    *text = rest;
    true
}

fn take_while(text: &mut &str, belongs: impl Fn(char) -> bool) -> String {
    let (taken, rest) = text.split_at(text.find(|character| !belongs(character)).unwrap_or(text.len()));
    *text = rest;
    taken.to_owned()
}
