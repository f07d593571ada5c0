//! `burst_buffer.conf`. Only the leader reads it.

use super::diagnostics::Findings;
use super::keys::Support;
use super::lexer::{Line, Pair, lex};

/// The longest time limit of a function of `burst_buffer.lua`, by burst_buffer.conf(5).
const TIMEOUT_S_MAX: u32 = 2_073_600;
const FLAGS: [&str; 5] = ["DisablePersistent", "EmulateCray", "EnablePersistent", "PrivateData", "TeardownFailure"];
pub(super) const KEYS: &[(&str, Support)] = &[
    ("AllowUsers", Support::Acted),
    ("DefaultPool", Support::Inert),
    ("DenyUsers", Support::Acted),
    ("Directive", Support::Acted),
    ("Flags", Support::ActedWords(&["PrivateData", "TeardownFailure"])),
    ("GetSysState", Support::Inert),
    ("GetSysStatus", Support::Inert),
    ("OtherTimeout", Support::Acted),
    ("PollInterval", Support::Acted),
    ("PrivateData", Support::Acted),
    ("StageInTimeout", Support::Acted),
    ("StageOutTimeout", Support::Acted),
    ("ValidateTimeout", Support::Inert),
];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BufferConf {
    /// With its `#`.
    pub directive: String,
    /// Names or uids.
    pub allow_users: Vec<String>,
    pub deny_users: Vec<String>,
    pub flags: Vec<&'static str>,
    pub poll_s: u32,
    pub stage_in_s: u32,
    pub stage_out_s: u32,
    pub other_s: u32,
    /// It is only shown, as in Slurm.
    pub validate_s: u32,
}

impl BufferConf {
    /// The error has the path and the line.
    pub fn parse(path: &str, text: &str) -> Result<Self, String> {
        let mut conf = Self { directive: "#BB_LUA".to_owned(), poll_s: 15, ..Self::default() };
        (conf.stage_in_s, conf.stage_out_s, conf.other_s, conf.validate_s) = (86_400, 86_400, 300, 5);
        let mut findings = Findings::default();
        let file = findings.open(path);
        for line in lex(text, file, &|_| false, &mut findings) {
            match line {
                Line::Include { at, .. } => findings.error(at, "Include is not supported in this file"),
                Line::Pairs(pairs) => pairs.iter().for_each(|pair| {
                    conf.set(pair).unwrap_or_else(|why| findings.error(pair.key_at, format!("{}: {why}", pair.key)));
                }),
            }
        }
        match findings.has_errors() {
            true => Err(Vec::from_iter(findings.into_list().iter().map(ToString::to_string)).join("\n")),
            false => Ok(conf),
        }
    }

    /// Why this user gets no buffer.
    pub fn denial(&self, uid: u32, name: &str) -> Option<&'static str> {
        let has = |users: &[String]| users.iter().any(|user| user == name || user.parse() == Ok(uid));
        match () {
            () if uid == 0 => Some("User root can not allocate burst buffers"),
            () if has(&self.deny_users) => Some("User found in DenyUsers"),
            () if !self.allow_users.is_empty() && !has(&self.allow_users) => Some("User not found in AllowUsers"),
            () => None,
        }
    }

    fn set(&mut self, Pair { key, value, .. }: &Pair) -> Result<(), String> {
        let words = || value.split([',', ':']).map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned);
        let seconds = value.parse().ok().filter(|it| (1..=TIMEOUT_S_MAX).contains(it));
        let seconds = seconds.ok_or_else(|| format!("expected 1 to {TIMEOUT_S_MAX} seconds"));
        let is_one_of = |all: [&str; 3]| all.iter().any(|it| it.eq_ignore_ascii_case(value));
        match key.to_ascii_lowercase().as_str() {
            _ if value.is_empty() => return Err("it has no value".to_owned()),
            _ if !KEYS.iter().any(|(name, _)| name.eq_ignore_ascii_case(key)) => return Err("unknown key".to_owned()),
            "allowusers" if self.deny_users.is_empty() => self.allow_users = words().collect(),
            "denyusers" if self.allow_users.is_empty() => self.deny_users = words().collect(),
            "allowusers" | "denyusers" => return Err("give either AllowUsers or DenyUsers".to_owned()),
            "directive" => self.directive = format!("#{value}"),
            "flags" => words().try_for_each(|word| self.add_flag(&word))?,
            "privatedata" if is_one_of(["true", "yes", "1"]) => self.add_flag("PrivateData")?,
            "privatedata" if is_one_of(["false", "no", "0"]) => {}
            "privatedata" => return Err("expected true or false".to_owned()),
            "pollinterval" => self.poll_s = seconds?,
            "stageintimeout" => self.stage_in_s = seconds?,
            "stageouttimeout" => self.stage_out_s = seconds?,
            "othertimeout" => self.other_s = seconds?,
            "validatetimeout" => self.validate_s = seconds?,
            // Only DataWarp uses the others.
            _ => {}
        }
        Ok(())
    }

    fn add_flag(&mut self, word: &str) -> Result<(), String> {
        let flag = FLAGS.into_iter().find(|it| it.eq_ignore_ascii_case(word));
        self.flags.push(flag.ok_or_else(|| format!("unknown flag {word}"))?);
        Ok(())
    }
}
