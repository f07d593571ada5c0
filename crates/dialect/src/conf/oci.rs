//! `oci.conf`: the commands that run a task in a container.

use super::diagnostics::Findings;
use super::fields::Fields;
use super::keys::{Key, Support};
use super::lexer::Pair;
use super::value::Kind::{self, Bool, Choice, List, Text};

/// The settings in oci.conf. Texts are patterns of oci.conf(5); empty: not set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OciConf {
    /// If it is empty, `create`, `query` and `start` are not.
    pub run: String,
    pub create: String,
    pub query: String,
    pub start: String,
    pub kill: String,
    pub delete: String,
    pub container_path: String,
    pub mount_spool_dir: String,
    /// Kinds of hooks, such as `prestart`.
    pub disabled_hooks: Vec<String>,
    /// What ends each variable in the file of `CreateEnvFile`; `None`: there is no such file.
    pub variable_end: Option<char>,
    pub ignores_config_json: bool,
    /// This and the next: extended regular expressions for the `NAME=value` that containers and the runtime do not get.
    pub env_exclude: String,
    pub runtime_env_exclude: String,
}

const fn key(name: &'static str, kind: Kind, support: Support) -> Key {
    Key { name, kind, default: "", support }
}

pub(super) const OCI: &[Key] = &[
    key("ContainerPath", Text, Support::Acted),
    key("CreateEnvFile", Choice(&["disabled", "false", "newline", "null", "true"]), Support::Acted),
    key("DebugFlags", List, Support::Inert),
    key("DisableCleanup", Bool, Support::Inert),
    key("DisableHooks", List, Support::Acted),
    key("EnvExclude", Text, Support::Acted),
    key("FileDebug", Text, Support::Inert),
    key("IgnoreFileConfigJson", Bool, Support::Acted),
    key("MountSpoolDir", Text, Support::Acted),
    key("RunTimeCreate", Text, Support::Acted),
    key("RunTimeDelete", Text, Support::Acted),
    key("RunTimeEnvExclude", Text, Support::Acted),
    key("RunTimeKill", Text, Support::Acted),
    key("RunTimeQuery", Text, Support::Acted),
    key("RunTimeRun", Text, Support::Acted),
    key("RunTimeStart", Text, Support::Acted),
    key("SrunArgs", Text, Support::Inert),
    key("SrunPath", Text, Support::Inert),
    key("StdIODebug", Text, Support::Inert),
    key("SyslogDebug", Text, Support::Inert),
];

/// `None` if the file is missing or empty.
pub(super) fn read(lines: &[Vec<Pair>], findings: &mut Findings) -> Option<OciConf> {
    let pairs = lines.concat();
    let top = pairs.first()?.key_at;
    let fields = Fields::read("oci.conf", &pairs, OCI, findings);
    if !fields.has("RunTimeRun") && !["RunTimeCreate", "RunTimeQuery", "RunTimeStart"].iter().all(|key| fields.has(key))
    {
        findings.error(top, "oci.conf needs RunTimeRun, or RunTimeCreate, RunTimeQuery and RunTimeStart");
    }
    let text = |key| fields.text(key).unwrap_or_default().to_owned();
    Some(OciConf {
        run: text("RunTimeRun"),
        create: text("RunTimeCreate"),
        query: text("RunTimeQuery"),
        start: text("RunTimeStart"),
        kill: text("RunTimeKill"),
        delete: text("RunTimeDelete"),
        container_path: text("ContainerPath"),
        mount_spool_dir: text("MountSpoolDir"),
        disabled_hooks: fields.list("DisableHooks").unwrap_or_default(),
        env_exclude: text("EnvExclude"),
        runtime_env_exclude: text("RunTimeEnvExclude"),
        variable_end: match fields.text("CreateEnvFile") {
            Some("newline" | "true") => Some('\n'),
            Some("null") => Some('\0'),
            _ => None,
        },
        ignores_config_json: fields.boolean("IgnoreFileConfigJson").unwrap_or(false),
    })
}
