//! `gres.conf`: the devices of a node's generic resources.

use super::diagnostics::Findings;
use super::fields::Fields;
use super::hosts;
use super::keys::{Key, Support};
use super::lexer::Pair;
use super::node_gres;
use super::nodes::Nodes;
use super::spelling;
use super::value::Kind::{self, Choice, List, Text};
use crate::hostlist;
use crate::tres::is_part_of_gpu;

/// One line of gres.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GresConf {
    /// The nodes it holds for; empty for all.
    pub nodes: Vec<String>,
    /// `None` on a line that only sets `AutoDetect`.
    pub name: Option<String>,
    pub kind: Option<String>,
    /// How many there are: as given, else one for each file, else one.
    pub count: u64,
    /// Device files, `File=/dev/nvidia[0-3]` written out.
    pub files: Vec<String>,
    /// The files that together make one device (`MultipleFiles`).
    pub multiple_files: Vec<String>,
    /// Ranges of the cores close to the device, first and last.
    pub cores: Vec<(u16, u16)>,
    /// `Links`: connections to each device; 0 also for the device itself.
    pub links: Vec<u32>,
    /// In lower case.
    pub flags: Vec<String>,
    /// off, nvml, rsmi …
    pub auto_detect: Option<String>,
}

/// The flags that select each of [`VISIBLE_GPUS`](crate::variables::VISIBLE_GPUS).
const VARIABLE_FLAGS: [&str; 4] = ["nvidia_gpu_env", "opencl_env", "amd_gpu_env", "intel_gpu_env"];
/// `CountOnly` always holds, because there are no plug-ins.
const OTHER_FLAGS: [&str; 6] = ["no_gpu_env", "env_uuid", "countonly", "explicit", "one_sharing", "all_sharing"];

impl GresConf {
    /// `flag` is in lower case.
    #[must_use]
    pub fn has_flag(&self, flag: &str) -> bool {
        self.flags.iter().any(|own| own == flag)
    }

    /// A bit set over [`VISIBLE_GPUS`](crate::variables::VISIBLE_GPUS). `None`: no flag says which are set.
    #[must_use]
    pub fn variables(&self) -> Option<u32> {
        let bits = (0..).zip(VARIABLE_FLAGS).filter(|(_, flag)| self.has_flag(flag)).map(|(bit, _)| 1_u32 << bit).sum();
        (bits != 0 || self.has_flag("no_gpu_env")).then_some(bits)
    }
}

/// A line describes at most this many device files.
const FILES_MAX: usize = 1_024;

const fn key(name: &'static str, kind: Kind, support: Support) -> Key {
    Key { name, kind, default: "", support }
}

const AUTO_DETECT: &[&str] = &["off", "nvml", "nvidia", "rsmi", "oneapi", "nrt", "full"];

pub(super) const GRES: &[Key] = &[
    key("NodeName", Text, Support::Acted),
    key("Name", Text, Support::Acted),
    key("Type", Text, Support::Acted),
    key("Count", Text, Support::Acted),
    key("File", Text, Support::Acted),
    key("MultipleFiles", Text, Support::Acted),
    key("Cores", Text, Support::Acted),
    // The old name of Cores.
    key("CPUs", Text, Support::Acted),
    key("Links", Text, Support::Acted),
    key("Flags", List, Support::Acted),
    key("AutoDetect", Choice(AUTO_DETECT), Support::Acted),
];

/// Reads all lines of gres.conf. Nodes and names that slurm.conf does not know give a warning.
pub(super) fn read(lines: &[Vec<Pair>], nodes: &Nodes, types: &[String], findings: &mut Findings) -> Vec<GresConf> {
    let mut list = Vec::new();
    for pairs in lines {
        let fields = Fields::read("gres.conf", pairs, GRES, findings);
        let line = read_line(&fields, pairs, findings);
        nodes.warn_of_unknown(&line.nodes, fields.place("NodeName"), findings);
        if let Some(name) = line.name.as_ref().filter(|name| !types.contains(name)) {
            let hint = spelling::hint(name, types.iter().map(String::as_str));
            findings.warn(fields.place("Name"), format!("GresTypes of slurm.conf does not name \"{name}\"{hint}"));
        }
        check(&line, &fields, findings);
        list.push(line);
    }
    list
}

fn read_line(fields: &Fields, pairs: &[Pair], findings: &mut Findings) -> GresConf {
    let nodes = fields.text("NodeName").and_then(|text| hosts::expand(text, fields.place("NodeName"), findings));
    let files = paths(fields, "File", findings);
    let multiple_files = paths(fields, "MultipleFiles", findings);
    let place = pairs.first().map(|pair| pair.key_at).unwrap_or_default();
    if fields.has("File") && fields.has("MultipleFiles") {
        findings.error(fields.place("MultipleFiles"), "File and MultipleFiles are mutually exclusive");
    }
    if !fields.has("Name") && !fields.has("AutoDetect") {
        findings.error(place, "a line of gres.conf needs a Name");
    }
    let listed = u64::try_from(files.len()).unwrap_or(u64::MAX).max(1);
    let count = match fields.text("Count") {
        Some(text) => node_gres::count(text).unwrap_or_else(|| {
            findings.error(fields.place("Count"), format!("Count value ({text}) is not a valid number"));
            listed
        }),
        None => listed,
    };
    let text = |key: &str| fields.text(key).map(str::to_string);
    GresConf {
        nodes: nodes.unwrap_or_default(),
        name: text("Name"),
        kind: text("Type"),
        count,
        files,
        multiple_files,
        cores: items(fields, if fields.has("Cores") { "Cores" } else { "CPUs" }, findings, core_range),
        links: items(fields, "Links", findings, |item| if item == "-1" { Some(0) } else { item.parse().ok() }),
        flags: fields.list("Flags").unwrap_or_default().iter().map(|flag| flag.to_ascii_lowercase()).collect(),
        auto_detect: text("AutoDetect"),
    }
}

/// Values that contradict each other or have no effect.
fn check(line: &GresConf, fields: &Fields, findings: &mut Findings) {
    let files = line.files.len() as u64;
    if files != 0 && line.count != files && !line.name.as_deref().is_some_and(is_part_of_gpu) {
        findings.error(fields.place("Count"), format!("Count={} does not match the {files} files", line.count));
    }
    let is_known = |flag: &str| VARIABLE_FLAGS.contains(&flag) || OTHER_FLAGS.contains(&flag);
    for flag in line.flags.iter().filter(|flag| !is_known(flag)) {
        findings.ignored(fields.place("Flags"), format!("the flag {flag} has no effect in this version"));
    }
    if line.has_flag("no_gpu_env") && line.variables() != Some(0) {
        findings.error(fields.place("Flags"), "no_gpu_env and other flags for variables are mutually exclusive");
    }
    if let Some(kind @ ("oneapi" | "nrt")) = line.auto_detect.as_deref() {
        let message = format!("AutoDetect={kind} is not supported by this version: name devices with File=");
        findings.unsupported(fields.place("AutoDetect"), message);
    }
}

/// A list with commas, perhaps in square brackets.
fn items<T>(fields: &Fields, key: &str, findings: &mut Findings, item: impl Fn(&str) -> Option<T>) -> Vec<T> {
    let text = fields.text(key).unwrap_or_default();
    let words = text.trim_matches(['[', ']']).split(',').filter(|word| !word.is_empty());
    words.map(item).collect::<Option<_>>().unwrap_or_else(|| {
        findings.error(fields.place(key), format!("{key} \"{text}\" is not a list of numbers"));
        Vec::new()
    })
}

fn core_range(text: &str) -> Option<(u16, u16)> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    first.parse().ok().zip(last.parse().ok()).filter(|(first, last)| first <= last)
}

fn paths(fields: &Fields, key: &str, findings: &mut Findings) -> Vec<String> {
    let Some(text) = fields.text(key) else { return Vec::new() };
    match hostlist::parse(text) {
        Ok(paths) if paths.len() <= FILES_MAX => paths,
        Ok(_) => {
            findings.error(fields.place(key), format!("{key} names more than {FILES_MAX} files"));
            Vec::new()
        }
        Err(why) => {
            findings.error(fields.place(key), format!("{key} \"{text}\" cannot be read: {why}"));
            Vec::new()
        }
    }
}
