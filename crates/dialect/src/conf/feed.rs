//! `JobCompType` and `JobCompLoc`: who gets a record of each job that ends.

use super::Config;

/// By slurm.conf(5).
const DEFAULT_FILE: &str = "/var/log/slurm_jobcomp.log";

/// The receiver of the completion feed. A stored version may have any place, also an empty one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Feed {
    File(String),
    Program(String),
    Lua,
    Elasticsearch(String),
}

impl Feed {
    /// Whether `JobCompLoc` has the form that its plug-in needs. The error lacks the value, which may hold a password.
    pub fn check(&self) -> Result<(), String> {
        match self {
            Self::File(path) | Self::Program(path) if !path.starts_with('/') => {
                Err("JobCompLoc must be an absolute path".to_owned())
            }
            Self::Elasticsearch(url) if !is_url(url) => {
                Err("JobCompLoc must be a URL such as http://host:9200/slurm/_doc".to_owned())
            }
            Self::File(_) | Self::Program(_) | Self::Lua | Self::Elasticsearch(_) => Ok(()),
        }
    }
}

/// The form of RFC 3986. Without a scheme, it is `http`.
fn is_url(url: &str) -> bool {
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let (login, address) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (host, port) = match address.rsplit_once(':') {
        Some((host, port)) if !address.ends_with(']') => (host, Some(port)),
        _ => (address, None),
    };
    let has_only = |text: &str, marks: &str| text.chars().all(|it| it.is_ascii_alphanumeric() || marks.contains(it));
    let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(ip) => !ip.is_empty() && has_only(ip, ":.%"),
        None => !host.is_empty() && has_only(host, "-._~"),
    };
    ["http", "https"].iter().any(|known| known.eq_ignore_ascii_case(scheme))
        && has_only(login, "-._~!$&'()*+,;=:%@")
        && is_host
        && port.is_none_or(|port| port.parse::<u16>().is_ok())
        && !rest.contains(|it: char| it.is_whitespace() || it.is_control() || "<>`".contains(it))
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
