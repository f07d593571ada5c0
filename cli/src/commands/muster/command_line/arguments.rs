//! Reads the words after `muster`.
//!
//! Options may stand anywhere after the first word. They cannot be shortened, so that a new option breaks no script.
//! No error repeats a value or an operand of a known subcommand, because it may be a join token.

use muster_dialect::job_conditions::is_blank;
use muster_dialect::options::{Opt, Takes};

use super::{JSON, Subcommand};
use crate::request::command_line::check_condition;

/// Options whose value is free text, and selects nothing. No other value may be empty.
const FREE_TEXTS: [&str; 6] = ["power", "sacctmgr", "via", "web", "why", "with"];
/// Options that select what is changed, and of which only one value can act.
const SELECTORS: [&str; 7] = ["cluster", "feature", "name", "nodes", "partition", "rack", "uid"];

/// A subcommand with what it was given. The number of operands fits, and required options are there.
pub(in super::super) struct Arguments<'a> {
    pub(in super::super) subcommand: &'static Subcommand,
    /// The words that are neither the name nor options.
    pub(in super::super) operands: Vec<&'a str>,
    /// Names and values, in their order. The value of a flag is empty.
    options: Vec<(&'static str, &'a str)>,
}

impl<'a> Arguments<'a> {
    /// `words` begin with the name of a group. The error is a message for the user.
    pub(in super::super) fn read(words: &[&'a str]) -> Result<Self, String> {
        let first = words.first().copied().unwrap_or_default();
        let group: Vec<&Subcommand> = Subcommand::all().filter(|it| it.group() == first).collect();
        if group.is_empty() {
            return Err(format!("no such command: {first}\nTry \"muster --help\" for more information"));
        }
        let passes = group.iter().any(|it| it.passes_options && after_name(it, words).is_some());
        let (plain, options) = if passes { (words.to_vec(), Vec::new()) } else { split(&group, words)? };
        let named = || group.iter().filter_map(|it| Some((*it, after_name(it, &plain)?)));
        let fitting = named().filter(|(it, operands)| it.takes_operands(operands.len()));
        let Some((subcommand, operands)) = fitting.min_by_key(|(_, operands)| operands.len()) else {
            let meant = named().map(|(it, _)| it).filter(|it| it.is_listed()).max_by_key(|it| it.name.len());
            return Err(usage(&meant.map_or_else(|| group.clone(), |it| vec![it])));
        };
        let arguments = Self { subcommand, operands: operands.to_vec(), options };
        arguments.check_options()?;
        arguments.check_conditions()?;
        Ok(arguments)
    }

    /// Puts `--` before the command that a subcommand runs, so that its options are not taken for those of `muster`.
    pub(in super::super) fn end_options_at_command(words: &mut Vec<&str>) {
        let Some(subcommand) = Subcommand::all().find(|it| it.runs_command && after_name(it, words).is_some()) else {
            return;
        };
        let mut at = subcommand.name.split(' ').count();
        while at < words.len() && words[at] != "--" {
            if !words[at].starts_with('-') {
                return words.insert(at, "--");
            }
            let has_value = find(&[subcommand], words[at]).is_some_and(|opt| opt.takes == Takes::Required);
            at += if has_value { 2 } else { 1 };
        }
    }

    /// The first operand; empty if there is none.
    pub(in super::super) fn operand(&self) -> &'a str {
        self.operands.first().copied().unwrap_or_default()
    }

    pub(in super::super) fn has(&self, long: &str) -> bool {
        self.value(long).is_some()
    }

    pub(in super::super) fn json(&self) -> bool {
        self.has(JSON.long)
    }

    /// The last value of an option.
    pub(in super::super) fn value(&self, long: &str) -> Option<&'a str> {
        self.values(long).last()
    }

    /// All values of an option that may be repeated.
    pub(in super::super) fn values(&self, long: &str) -> impl Iterator<Item = &'a str> {
        debug_assert!(self.is_known(long), "muster {} has no option --{long}", self.subcommand.name);
        self.options.iter().filter(move |(name, _)| *name == long).map(|(_, value)| *value)
    }

    /// Whether the subcommand takes this option.
    pub(in super::super) fn is_known(&self, long: &str) -> bool {
        self.subcommand.options.iter().any(|opt| opt.long == long)
    }

    /// Many subcommands take a missing value for "all" or "any", so an empty variable must not look like one.
    fn check_conditions(&self) -> Result<(), String> {
        let checked = if self.subcommand.runs_command { &self.operands[..1] } else { &self.operands[..] };
        if !self.subcommand.passes_options && checked.iter().any(|word| is_blank(word)) {
            return Err(format!("an argument is empty\n{}", usage(&[self.subcommand])));
        }
        for (long, value) in &self.options {
            let has_value = self.subcommand.options.iter().any(|opt| opt.long == *long && opt.takes == Takes::Required);
            if has_value && SELECTORS.contains(long) {
                check_condition(&format!("--{long}"), self.values(long))?;
            } else if has_value && !FREE_TEXTS.contains(long) {
                check_condition(&format!("--{long}"), [*value])?;
            }
        }
        Ok(())
    }

    fn check_options(&self) -> Result<(), String> {
        if let Some((long, _)) = self.options.iter().find(|(long, _)| !self.is_known(long)) {
            return Err(format!("muster {} has no option --{long}", self.subcommand.name));
        }
        match self.subcommand.required.iter().find(|long| !self.has(long)) {
            Some(long) => Err(format!("--{long} is missing\n{}", usage(&[self.subcommand]))),
            None => Ok(()),
        }
    }
}

/// The words after the name of the subcommand, if they begin with it.
fn after_name<'w, 'a>(subcommand: &Subcommand, words: &'w [&'a str]) -> Option<&'w [&'a str]> {
    let (name, rest) = words.split_at_checked(subcommand.name.split(' ').count())?;
    subcommand.name.split(' ').eq(name.iter().copied()).then_some(rest)
}

/// The plain words, and the options with their values.
type Split<'a> = (Vec<&'a str>, Vec<(&'static str, &'a str)>);

/// Takes the options of the whole group, because they may stand before the second word of the name.
fn split<'a>(group: &[&'static Subcommand], words: &[&'a str]) -> Result<Split<'a>, String> {
    let (mut plain, mut options, mut words) = (Vec::new(), Vec::new(), words.iter().copied());
    while let Some(word) = words.next() {
        if word == "--" {
            plain.extend(words.by_ref());
        } else if word == "-" || !word.starts_with('-') {
            plain.push(word);
        } else {
            let (name, joined) = name_and_value(group, word);
            let opt = find(group, name).ok_or_else(|| format!("no such option: {name}"))?;
            let value = match (opt.takes, joined) {
                (Takes::No, Some(_)) => return Err(format!("{name} takes no value")),
                (Takes::Required, None) => words.next().ok_or_else(|| format!("{name} needs a value"))?,
                (Takes::No | Takes::Required | Takes::Optional, _) => joined.unwrap_or_default(),
            };
            options.push((opt.long, value));
        }
    }
    Ok((plain, options))
}

/// Splits `--clusters=a` and `-Ma`.
fn name_and_value<'a>(group: &[&'static Subcommand], word: &'a str) -> (&'a str, Option<&'a str>) {
    match word.split_at_checked(2) {
        Some((letter, value)) if !value.is_empty() && find(group, letter).is_some() => (letter, Some(value)),
        _ => word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value))),
    }
}

fn find(group: &[&'static Subcommand], name: &str) -> Option<&'static Opt> {
    let mut options = group.iter().flat_map(|it| it.options).chain([&JSON]);
    match name.strip_prefix("--") {
        Some(long) => options.find(|opt| opt.long == long),
        None => options.find(|opt| opt.short.is_some_and(|letter| name == format!("-{letter}"))),
    }
}

fn usage(subcommands: &[&Subcommand]) -> String {
    let listed = subcommands.iter().filter(|it| it.is_listed());
    listed.map(|it| format!("usage: muster {}", it.synopsis())).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The name, the operands and the options; or the error.
    fn read(line: &str) -> String {
        let words: Vec<&str> = line.split(' ').collect();
        Arguments::read(&words)
            .map_or_else(|why| why, |it| format!("{} {:?} {:?}", it.subcommand.name, it.operands, it.options))
    }

    #[test]
    fn each_option_takes_its_value_in_both_spellings() {
        for subcommand in Subcommand::all().filter(|it| !it.passes_options) {
            let operands = subcommand.operands.split_whitespace().map(|_| " x").collect::<String>();
            let required = subcommand.required.iter().map(|long| format!(" --{long} x")).collect::<String>();
            for opt in subcommand.options.iter().filter(|opt| opt.takes == Takes::Required) {
                let with =
                    |joint: char| read(&format!("{}{operands}{required} --{}{joint}1:00", subcommand.name, opt.long));
                assert_eq!(with('='), with(' '));
                assert!(with('=').ends_with(&format!("({:?}, \"1:00\")]", opt.long)), "{}", with('='));
            }
        }
    }

    #[test]
    fn no_subcommand_takes_an_empty_operand_or_condition() {
        for subcommand in Subcommand::all().filter(|it| !it.passes_options) {
            let count = subcommand.operands.split_whitespace().count();
            let required = subcommand.required.iter().map(|long| format!(" --{long} x")).collect::<String>();
            for blank in ["", ",", "\t"] {
                for at in 0..count {
                    let mut operands = vec!["x"; count];
                    operands[at] = blank;
                    let line = format!("{} {}{required}", subcommand.name, operands.join(" "));
                    assert!(read(&line).starts_with("an argument is empty"), "{line}");
                }
                for opt in subcommand.options.iter().filter(|opt| opt.takes == Takes::Required) {
                    let line = format!("{}{}{required} --{}={blank}", subcommand.name, " x".repeat(count), opt.long);
                    assert_eq!(read(&line).contains("the value is empty"), !FREE_TEXTS.contains(&opt.long), "{line}");
                }
            }
        }
    }

    #[test]
    fn an_option_takes_a_value_in_all_subcommands_of_its_group_or_in_none() {
        for (one, other) in Subcommand::all().flat_map(|one| Subcommand::all().map(move |other| (one, other))) {
            let clash =
                one.options.iter().find(|a| other.options.iter().any(|b| a.long == b.long && a.takes != b.takes));
            assert!(one.group() != other.group() || clash.is_none(), "{} {clash:?}", one.name);
        }
    }

    #[test]
    fn the_longest_name_with_fitting_operands_is_meant() {
        assert_eq!(read("fence list"), "fence list [] []");
        assert_eq!(read("fence --why=x cancel n1"), r#"fence cancel ["n1"] [("why", "x")]"#);
        assert_eq!(read("fence --force n1"), r#"fence ["n1"] [("force", "")]"#);
        assert_eq!(read("pki --dir d issue node a b"), r#"pki issue ["node", "a", "b"] [("dir", "d")]"#);
        assert_eq!(read("simulate -"), r#"simulate ["-"] []"#);
        assert_eq!(read("links -- -x"), r#"links ["-x"] []"#);
        assert_eq!(read("snapshot restore f -N c1"), r#"snapshot restore ["f", "-N", "c1"] []"#);
    }

    #[test]
    fn an_error_names_its_cause_and_repeats_no_value() {
        assert_eq!(read("join --token=secret"), "no such option: --token");
        assert_eq!(
            read("join secret secret"),
            "usage: muster join [TOKEN] [--token-file FILE] [--name NAME] [--no-start]"
        );
        assert_eq!(read("drain n1 --why"), "--why needs a value");
        assert_eq!(read("drain n1 --wait=1"), "--wait takes no value");
        assert_eq!(read("drain n1 --json"), "muster drain has no option --json");
        assert_eq!(read("config show --force"), "muster config show has no option --force");
        assert_eq!(read("node confirm-dead n1"), "--why is missing\nusage: muster node confirm-dead NODES --why TEXT");
        assert_eq!(read("replica add"), "usage: muster replica add NAME");
        assert_eq!(read("replica fly").lines().count(), 5);
        assert!(read("fly").starts_with("no such command: fly\n"));
    }
}
