//! The form of fence.conf that users and nodes get.
//!
//! Any parameter of an agent may be a secret, and so may a comment. Nodes need the rest to derive their lease. So the public
//! form is written anew from the settings, with those of included files in their place.

use super::fence::FenceConf;
use super::include::read_sister_alone;
use super::lexer::Pair;
use super::secrets::HIDDEN_PASSWORD;
use super::source::directory_of;

pub(super) const FILE: &str = "fence.conf";
const HEADER: &str =
    "# Only the controllers have the parameters of the agents: \"muster config edit fence.conf\" changes them.\n";
const PARAMETERS: &str = "Parameters";

/// The fence.conf of a version.
pub(super) struct FenceFile<'a> {
    pub(super) path: &'a str,
    text: &'a str,
    lines: Vec<Vec<Pair>>,
    /// The paths of the files that it includes, at any depth.
    pub(super) includes: Vec<String>,
}

impl<'a> FenceFile<'a> {
    /// `files`: path and text, slurm.conf first. `None`: they have no fence.conf.
    pub(super) fn of(files: &'a [(String, String)]) -> Option<Self> {
        let directory = directory_of(&files.first()?.0);
        let (path, text) = files.iter().find(|(path, _)| path.strip_prefix(directory) == Some(FILE))?;
        let (lines, includes) = read_sister_alone(files, FILE, text);
        Some(Self { path, text, lines, includes })
    }

    /// `None`: the file is about no agent, so it is public as it is.
    pub(super) fn public_text(&self) -> Option<String> {
        let has_agents = self.lines.iter().flatten().any(|pair| pair.key.eq_ignore_ascii_case("NodeName"));
        let mentions_parameters = self.text.to_ascii_lowercase().contains("parameters");
        if !has_agents && !mentions_parameters && self.includes.is_empty() {
            return None;
        }
        // 0.6.0 accepts only `name=value`.
        let hidden = format!("hidden={HIDDEN_PASSWORD}");
        let public = |pair: &Pair| {
            let is_secret = pair.key.eq_ignore_ascii_case(PARAMETERS) && !pair.value.trim().is_empty();
            written(&pair.key, if is_secret { &hidden } else { &pair.value })
        };
        Some(format!("{HEADER}{}", self.write(public)))
    }

    fn write(&self, word_of: impl Fn(&Pair) -> String) -> String {
        self.lines.iter().map(|pairs| Vec::from_iter(pairs.iter().map(&word_of)).join(" ") + "\n").collect()
    }
}

/// The complete text of fence.conf in `version`, if `text` is its public form. It needs no included file.
pub fn complete_fence_text(text: &str, version: &[(String, String)]) -> Option<String> {
    if !is_public_form(text) {
        return None;
    }
    let file = FenceFile::of(version)?;
    if file.public_text()? != text {
        return None;
    }
    Some(if file.includes.is_empty() { file.text.to_owned() } else { file.write(|it| written(&it.key, &it.value)) })
}

pub(super) fn is_public_form(text: &str) -> bool {
    text.starts_with(HEADER)
}

impl FenceConf {
    /// Refuses settings that come from the public form, because no agent would work with them.
    pub fn check_complete(&self) -> Result<(), String> {
        let mut parameters = self.devices.iter().flat_map(|device| &device.parameters);
        if parameters.any(|(_, value)| value == HIDDEN_PASSWORD) {
            return Err(format!(
                "{FILE} has {HIDDEN_PASSWORD} in place of the parameters of its agents: use the complete file, \
                 or change it with \"muster config edit {FILE}\""
            ));
        }
        Ok(())
    }
}

fn written(key: &str, value: &str) -> String {
    let escaped = value.replace('\\', "\\\\").replace('#', "\\#").replace('"', "\\\"");
    if value.is_empty() || value.contains(char::is_whitespace) {
        format!("{key}=\"{escaped}\"")
    } else {
        format!("{key}={escaped}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf::tests::site_with;
    use crate::conf::{MAIN_FILE, Parsed, Stored, fingerprints, parse, public_files};

    const AGENTS: &str = "FenceDelay=7 # hush1\n#NodeName=n1 Agent=a Parameters=\"community=hush2\"\n\
                          NodeName=n1 Agent=\"/a b\\#\" parameters = \"ip=pdu \\\n community=hush3\" Timeout=9\n";

    fn with_includes() -> Parsed {
        let (rack, more) = ("Include more # hush4", "NodeName=n2 Level=2 Agent=b Parameters=key=hush5");
        site_with("", &[(FILE, &format!("{AGENTS}Include %c.rack")), ("c.rack", rack), ("more", more)])
    }

    fn fence_of(files: &[(String, String)]) -> FenceConf {
        parse(&Stored(files), "/e/slurm.conf").config.unwrap().fence
    }

    fn without_parameters(mut conf: FenceConf) -> FenceConf {
        conf.devices.iter_mut().for_each(|device| device.parameters.clear());
        conf
    }

    #[test]
    fn the_public_form_has_all_settings_but_no_parameter_and_no_comment() {
        let files = with_includes().files;
        let public = public_files(&files);
        assert!(!format!("{public:?}").contains("hush"), "{public:?}");
        assert_eq!(without_parameters(fence_of(&public)), without_parameters(fence_of(&files)));
        assert_eq!(public_files(&public), public);
        assert!(fence_of(&files).check_complete().is_ok() && fence_of(&public).check_complete().is_err());
    }

    #[test]
    fn a_file_without_agents_and_the_parameters_of_nodes_stay_as_they_are() {
        let files = site_with("NodeName=x Parameters=numa_node_as_socket", &[(FILE, "ProofOfDeath=lease # why")]).files;
        assert_eq!(public_files(&files), files);
    }

    #[test]
    fn only_the_unchanged_public_form_stands_for_the_complete_file() {
        let public = |files| FenceFile::of(files).unwrap().public_text().unwrap();
        let (plain, nested) = (site_with("", &[(FILE, AGENTS)]).files, with_includes().files);
        assert_eq!(complete_fence_text(&public(&plain), &plain).as_deref(), Some(AGENTS));
        assert_eq!(complete_fence_text(&public(&plain).replace('7', "8"), &plain), None);
        assert_eq!(complete_fence_text(&public(&nested), &plain), None);
        let flat = complete_fence_text(&public(&nested), &nested).unwrap();
        assert_eq!(fence_of(&site_with("", &[(FILE, &flat)]).files), fence_of(&nested));
    }

    #[test]
    fn a_public_copy_is_no_drift_and_a_changed_parameter_is() {
        let hashes = |files: &[(String, String)]| fingerprints(files.iter().map(|(path, text)| (&**path, &**text)));
        let files = with_includes().files;
        let (complete, public) = (hashes(&files), hashes(&public_files(&files)));
        assert_eq!(Vec::from_iter(public), [(MAIN_FILE.to_owned(), complete[MAIN_FILE])]);
        let changed = Vec::from_iter(files.into_iter().map(|(path, text)| (path, text.replace("hush5", "other"))));
        assert_ne!(hashes(&changed)[FILE], complete[FILE]);
    }
}
