//! `JobCompType` and `JobCompLoc`: who gets a record of each job that ends.

use super::Config;

/// By slurm.conf(5).
const DEFAULT_FILE: &str = "/var/log/slurm_jobcomp.log";

/// The receiver of the completion feed. Its place is not checked, and may be empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Feed {
    File(String),
    Program(String),
    Lua,
    Elasticsearch(String),
}

impl Config {
    /// `None`: also for a plug-in that this version does not act on.
    pub fn feed(&self) -> Option<Feed> {
        let place = self.setting("JobCompLoc").map(ToString::to_string).filter(|it| !it.is_empty());
        match self.plugins("JobCompType").first()?.as_str() {
            "filetxt" => Some(Feed::File(place.unwrap_or_else(|| DEFAULT_FILE.to_owned()))),
            "script" => Some(Feed::Program(place.unwrap_or_default())),
            "lua" => Some(Feed::Lua),
            "elasticsearch" => Some(Feed::Elasticsearch(place.unwrap_or_default())),
            _ => None,
        }
    }
}
