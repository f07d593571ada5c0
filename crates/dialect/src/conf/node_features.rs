//! helpers.conf(5): the features that programs of the site report and change.
//!
//! Apply reads this file, so a change in what is accepted needs a feature level.

use std::collections::BTreeSet;

use super::Config;
use super::diagnostics::{Findings, Place};
use super::extensions::{ExtensionFile, FEATURE_HELPERS};
use super::lexer::Pair;
use crate::hostlist;

/// Different features in helpers.conf. The row of each node has its own.
const HELPER_FEATURES_MAX: usize = 256;
/// The name of a feature in helpers.conf, bytes.
const FEATURE_BYTES_MAX: usize = 128;
pub(super) const KEYS: [&str; 8] =
    ["AllowUserBoot", "BootTime", "ExecTime", "Feature", "Flags", "Helper", "MutuallyExclusive", "NodeName"];

/// The whole file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureHelpers {
    lines: Vec<FeatureLine>,
    /// The features of all lines.
    pub changeable: BTreeSet<String>,
    exclusive: Vec<BTreeSet<String>>,
    /// `AllowUserBoot`: names or numbers. Empty: everybody.
    users: Vec<String>,
    pub boot_time_s: u32,
    pub exec_time_s: u32,
}

/// A line with `Feature`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeatureLine {
    /// `None`: all nodes.
    nodes: Option<BTreeSet<String>>,
    pub features: Vec<String>,
    pub helper: String,
    pub is_rebootless: bool,
}

impl Config {
    /// `None`: the plug-in is off, or its file is missing or has errors.
    pub fn feature_helpers(&self) -> Option<FeatureHelpers> {
        FeatureHelpers::parse(self.extension(&FEATURE_HELPERS)?, self).ok()
    }
}

impl Default for FeatureHelpers {
    fn default() -> Self {
        let (lines, changeable, exclusive, users) = Default::default();
        Self { lines, changeable, exclusive, users, boot_time_s: 300, exec_time_s: 10 }
    }
}

impl FeatureHelpers {
    /// `Err`: a line for each error, with its position.
    pub fn parse(file: &ExtensionFile, config: &Config) -> Result<Self, String> {
        let mut all = Self::default();
        let mut findings = Findings::default();
        for pairs in config.lines_of(file, &|name| key(name).is_some(), &mut findings) {
            all.read_line(&pairs).unwrap_or_else(|(at, why)| findings.error(at, why));
        }
        if !findings.has_errors() {
            return Ok(all);
        }
        Err(findings.into_list().iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
    }

    /// Each feature of a node once, with the first line that has it.
    pub fn of_node(&self, node: &str) -> Vec<(&String, &FeatureLine)> {
        let lines = self.lines.iter().filter(|line| line.nodes.as_ref().is_none_or(|nodes| nodes.contains(node)));
        let mut seen = BTreeSet::new();
        let all = lines.flat_map(|line| line.features.iter().map(move |feature| (feature, line)));
        all.filter(|(feature, _)| seen.insert(*feature)).collect()
    }

    /// Whether jobs of this user may change features. As in Slurm, root has to be listed too.
    pub fn allows(&self, uid: u32, name: &str) -> bool {
        self.users.is_empty() || self.users.iter().any(|user| user == name || user.parse() == Ok(uid))
    }

    /// Whether no `MutuallyExclusive` list has two of these features.
    pub fn are_compatible(&self, features: &[String]) -> bool {
        self.exclusive.iter().all(|list| list.iter().filter(|feature| features.contains(feature)).count() < 2)
    }

    fn read_line(&mut self, pairs: &[Pair]) -> Result<(), (Place, String)> {
        let mut line = FeatureLine::default();
        for pair in pairs {
            self.read_pair(pair, &mut line).map_err(|why| (pair.key_at, format!("{}: {why}", pair.key)))?;
        }
        let Some(first) = pairs.first().filter(|_| line != FeatureLine::default()) else { return Ok(()) };
        if line.features.is_empty() || line.helper.is_empty() {
            return Err((first.key_at, "this line needs both Feature and Helper".to_owned()));
        }
        self.changeable.extend(line.features.iter().cloned());
        if self.changeable.len() > HELPER_FEATURES_MAX {
            return Err((first.key_at, format!("more than {HELPER_FEATURES_MAX} features")));
        }
        self.lines.push(line);
        Ok(())
    }

    fn read_pair(&mut self, pair: &Pair, line: &mut FeatureLine) -> Result<(), String> {
        let value = pair.value.as_str();
        let seconds = || value.parse::<u32>().ok().filter(|it| *it != 0).ok_or("must be a positive number of seconds");
        match key(&pair.key) {
            Some(_) if value.is_empty() => return Err("needs a value".to_owned()),
            Some("AllowUserBoot") => self.users.extend(value.split_terminator(',').map(str::to_owned)),
            Some("BootTime") => self.boot_time_s = seconds()?,
            Some("ExecTime") => self.exec_time_s = seconds()?,
            Some("Feature") => line.features.extend(features(value)?),
            Some("Flags") if value.eq_ignore_ascii_case("rebootless") => line.is_rebootless = true,
            Some("Flags") => return Err("the only flag is rebootless".to_owned()),
            Some("Helper") if value.starts_with('/') => value.clone_into(&mut line.helper),
            Some("Helper") => return Err("must be an absolute path".to_owned()),
            Some("MutuallyExclusive") => self.exclusive.push(features(value)?.into_iter().collect()),
            Some("NodeName") => {
                line.nodes = Some(hostlist::parse(value).map_err(|why| why.to_string())?.into_iter().collect());
            }
            _ => return Err("unknown key".to_owned()),
        }
        Ok(())
    }
}

fn key(name: &str) -> Option<&'static str> {
    KEYS.into_iter().find(|key| key.eq_ignore_ascii_case(name))
}

fn features(list: &str) -> Result<Vec<String>, String> {
    let is_sign = |letter: char| letter.is_whitespace() || letter.is_control() || "&|()[]*".contains(letter);
    let checked = |name: &str| match (1..=FEATURE_BYTES_MAX).contains(&name.len()) && !name.contains(is_sign) {
        true => Ok(name.to_owned()),
        false => Err(format!("a feature has 1 to {FEATURE_BYTES_MAX} bytes, without blanks and &|()[]*")),
    };
    list.split_terminator(',').map(checked).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<FeatureHelpers, String> {
        let config = crate::conf::tests::site_with("", &[]).config.unwrap();
        FeatureHelpers::parse(
            &ExtensionFile { extension: &FEATURE_HELPERS, path: "h".into(), text: text.into() },
            &config,
        )
    }

    #[test]
    fn the_first_line_of_a_nodes_feature_counts() {
        let text = "nodename=n[1-2] Feature=mig=on Helper=/a\r\nFeature=b,mig=on Helper=/b\r\nAllowUserBoot=ann,7";
        let all = parse(text).unwrap();
        let of =
            |node| all.of_node(node).iter().map(|(name, line)| format!("{name}{} ", line.helper)).collect::<String>();
        assert_eq!([of("n2"), of("n3")], ["mig=on/a b/b ", "b/b mig=on/b "]);
        assert_eq!([all.allows(1, "ann"), all.allows(7, "bo"), all.allows(0, "root")], [true, true, false]);
    }

    #[test]
    fn an_error_names_its_line() {
        let lines =
            ["Feature=a", "Feature=a Helper=b", "Feature=a|b Helper=/c", "Flags=x", "BootTime=0", "X=1", "Include a"];
        for line in lines {
            assert!(parse(&format!("ExecTime=1\n{line}")).unwrap_err().starts_with("h:2:"), "{line}");
        }
    }
}
