//! `clusters.conf`: the other clusters of a site, one on each line. It is read from its [extension](super::extensions).
//!
//! ```text
//! ClusterName=beta Controllers=b1(10.0.1.1),b2(10.0.1.2),b3(10.0.1.3) Port=6817 Authority=MIIB… Web=https://beta.example.org
//! ```

use core::net::Ipv6Addr;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::choices::ControlHost;
use super::controllers::control_host;
use super::diagnostics::{Findings, Severity};
use super::extensions::CLUSTERS;
use super::fields::Fields;
use super::keys::{self, Key, Support};
use super::lexer::{self, Line, Pair};
use super::value::Kind::{self, Count, Text};

/// A command asks all of them at once, each with a connection of its own.
const CLUSTERS_MAX: usize = 64;
/// The default of `SlurmctldPort`.
pub const PORT_DEFAULT: u16 = 6817;

const KEYS: &[Key] = &[
    key("ClusterName", Text),
    key("Controllers", Text),
    key("Port", Count(u16::MAX as u64)),
    key("Authority", Text),
    key("Web", Text),
];

/// One line of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListedCluster {
    /// In lower case.
    pub name: String,
    pub controllers: Vec<ControlHost>,
    pub port: u16,
    /// The certificates of its authority, each in Base64. Empty: its commands use no TLS.
    pub authorities: Vec<String>,
    /// The address of its web page. Empty: it has none.
    pub web: String,
}

/// The clusters of a file.
///
/// # Errors
/// The first error, with its line.
pub fn parse(text: &str) -> Result<Vec<ListedCluster>, String> {
    Ok(read(text)?.into_iter().map(|(cluster, _)| cluster).collect())
}

/// The check of a new version. [`parse`] accepts more, so that a stored file with a bad port still gives its clusters.
///
/// # Errors
/// As [`parse`], or a controller has a port that cannot be used.
pub fn check(text: &str) -> Result<(), String> {
    for (cluster, lines) in read(text)? {
        let mut parts = cluster.controllers.iter().flat_map(|host| [&host.name, &host.addr]);
        if let Some(part) = parts.find(|part| part.contains(':') && !is_ipv6(part)) {
            return Err(format!("{}:{}: {}", CLUSTERS.name, lines.start(), unusable_port(part)));
        }
    }
    Ok(())
}

/// Splits `HOST` or `HOST:PORT`. An address of IPv6 needs brackets before a port.
pub fn host_and_port(text: &str) -> Option<(&str, Option<u16>)> {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            (host, Some(port.parse().ok().filter(|it| *it != 0)?))
        }
        _ => (text, None),
    };
    let host = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host);
    if host.is_empty() { None } else { Some((host, port)) }
}

/// The file without the cluster `name`, and with `added` at its end. Comments on other lines stay.
///
/// # Errors
/// The file has an error, or would have one.
pub fn replace(text: &str, name: &str, added: Option<&ListedCluster>) -> Result<String, String> {
    let old = read(text)?.into_iter().find(|(cluster, _)| cluster.name == name);
    let mut kept = String::new();
    let mut is_continued = false;
    for (line, number) in text.lines().zip(1..) {
        let is_old = is_continued || old.as_ref().is_some_and(|(_, lines)| lines.contains(&number));
        is_continued = is_old && !line.contains('#') && line.trim_end().ends_with('\\');
        if !is_old {
            kept += line;
            kept.push('\n');
        }
    }
    let Some(added) = added else { return Ok(kept) };
    kept += &added.line();
    if !parse(&kept)?.contains(added) {
        return Err(format!("{} cannot hold these values: {}", CLUSTERS.name, added.line().trim_end()));
    }
    Ok(kept)
}

/// Whether a cluster may have this name in the file. `all` means every cluster in `--clusters`.
pub fn is_valid_name(name: &str) -> bool {
    !matches!(name, "" | "all") && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "_-.".contains(letter))
}

impl ListedCluster {
    /// The value of `Controllers`.
    pub fn controllers_text(&self) -> String {
        let text = |host: &ControlHost| {
            if host.name == host.addr { host.name.clone() } else { format!("{}({})", host.name, host.addr) }
        };
        self.controllers.iter().map(text).collect::<Vec<_>>().join(",")
    }

    fn line(&self) -> String {
        let mut line = format!("ClusterName={} Controllers={} Port={}", self.name, self.controllers_text(), self.port);
        if !self.web.is_empty() {
            line += &format!(" Web={}", self.web);
        }
        if !self.authorities.is_empty() {
            line += &format!(" Authority={}", self.authorities.join(","));
        }
        line + "\n"
    }
}

/// Each cluster with the numbers of the lines on which its keys begin.
fn read(text: &str) -> Result<Vec<(ListedCluster, RangeInclusive<u32>)>, String> {
    let mut findings = Findings::default();
    let file = findings.open(CLUSTERS.name);
    let is_key = |name: &str| keys::find(KEYS, name).is_some();
    let mut all: Vec<(ListedCluster, RangeInclusive<u32>)> = Vec::new();
    for line in lexer::lex(text, file, &is_key, &mut findings) {
        let pairs = match line {
            Line::Pairs(pairs) => pairs,
            Line::Include { at, .. } => {
                findings.error(at, "Include is not supported in this file");
                continue;
            }
        };
        let Some((first, last)) = pairs.first().zip(pairs.last()) else { continue };
        match cluster(&pairs, &mut findings) {
            Ok(new) if all.iter().any(|(known, _)| known.name == new.name) => {
                findings.error(first.key_at, format!("cluster {} is listed twice", new.name));
            }
            Ok(_) if all.len() == CLUSTERS_MAX => {
                findings.error(first.key_at, format!("there may be at most {CLUSTERS_MAX} clusters"));
            }
            Ok(new) => all.push((new, first.key_at.line..=last.value_at.line)),
            Err(why) => findings.error(first.key_at, why),
        }
    }
    let error = findings.into_list().into_iter().find(|it| it.severity == Severity::Error);
    error.map_or(Ok(all), |it| Err(format!("{}:{}: {}", it.file, it.line, it.message)))
}

fn cluster(pairs: &[Pair], findings: &mut Findings) -> Result<ListedCluster, String> {
    let fields = Fields::read(CLUSTERS.name, pairs, KEYS, findings);
    let items = |key| fields.text(key).unwrap_or_default().split(',').filter(|item| !item.is_empty());
    let name = fields.text("ClusterName").ok_or("a line needs a ClusterName")?.to_ascii_lowercase();
    if !is_valid_name(&name) {
        return Err(format!("\"{name}\" cannot be the name of a cluster"));
    }
    let port = fields.number("Port").and_then(|port| u16::try_from(port).ok());
    let (controllers, port) = controllers(&Vec::from_iter(items("Controllers")), port)?;
    if controllers.is_empty() {
        return Err(format!("cluster {name} needs Controllers"));
    }
    if port == 0 {
        return Err("Port must be from 1 to 65535".to_owned());
    }
    let authorities: Vec<String> = items("Authority").map(str::to_owned).collect();
    if !authorities.concat().chars().all(|letter| letter.is_ascii_alphanumeric() || "+/=".contains(letter)) {
        return Err("Authority must be certificates in Base64, as \"muster cluster add\" writes them".to_owned());
    }
    // The web page makes it a link.
    let web = fields.text("Web").unwrap_or_default().to_owned();
    if !web.is_empty() && !web.starts_with("https://") && !web.starts_with("http://") {
        return Err("Web must begin with https:// or http://".to_owned());
    }
    Ok(ListedCluster { name, controllers, port, authorities, web })
}

/// The controllers, and the port that they share. If the ports disagree, the items stay whole, and [`check`] objects.
fn controllers(items: &[&str], port: Option<u16>) -> Result<(Vec<ControlHost>, u16), String> {
    let usual = port.unwrap_or(PORT_DEFAULT);
    let mut ports = BTreeSet::from_iter(port);
    let mut hosts = Vec::new();
    for item in items {
        let (host, own) = without_port(item).unwrap_or_else(|| ((*item).to_owned(), None));
        hosts.push(control_host(&host).ok_or(format!("Controllers: {item} is not a host or host(address)"))?);
        ports.insert(own.unwrap_or(usual));
    }
    if ports.len() <= 1 {
        return Ok((hosts, ports.pop_first().unwrap_or(usual)));
    }
    let as_written = items.iter().map(|item| control_host(item).ok_or_else(|| unusable_port(item)));
    Ok((as_written.collect::<Result<_, _>>()?, usual))
}

/// Takes the port out of `host:port`, `name(address:port)` or `name(address):port`.
fn without_port(item: &str) -> Option<(String, Option<u16>)> {
    let Some((name, rest)) = item.split_once('(') else {
        return host_and_port(item).map(|(host, port)| (host.to_owned(), port));
    };
    let (inside, behind) = rest.split_once(')')?;
    let (address, port) = match behind {
        "" => host_and_port(inside)?,
        _ => (inside, Some(behind.strip_prefix(':')?.parse().ok()?)),
    };
    Some((format!("{name}({address})"), port))
}

/// A link-local address has its interface behind `%`.
fn is_ipv6(text: &str) -> bool {
    text.split('%').next().is_some_and(|address| address.parse::<Ipv6Addr>().is_ok())
}

fn unusable_port(item: &str) -> String {
    format!(
        "Controllers: the port of {item} cannot be used: all controllers have one port, so give it once, with Port="
    )
}

const fn key(name: &'static str, kind: Kind) -> Key {
    Key { name, kind, default: "", support: Support::Acted }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str =
        "# ours\nClusterName=Beta \\\n Controllers=b1(10.0.0.1),\\\nb2\nClusterName=gamma Controllers=g Port=7\n";

    #[test]
    fn a_file_as_an_editor_saves_it_gives_the_same_clusters() {
        let clean = parse(FILE).unwrap();
        let shown: Vec<_> = clean.iter().map(|it| (&it.name[..], it.controllers_text(), it.port)).collect();
        assert_eq!(shown, [("beta", "b1(10.0.0.1),b2".to_owned(), 6817), ("gamma", "g".to_owned(), 7)]);
        assert_eq!(parse(FILE.replace('\n', "\r\n").trim_end()), Ok(clean));
    }

    #[test]
    fn a_cluster_is_replaced_with_all_its_lines_and_the_rest_stays() {
        let rest = "# ours\nClusterName=gamma Controllers=g Port=7\n";
        assert_eq!(replace(FILE, "beta", None).unwrap(), rest);
        let new = ListedCluster { authorities: vec!["QQ==".into()], ..parse(FILE).unwrap().remove(0) };
        let line = "ClusterName=beta Controllers=b1(10.0.0.1),b2 Port=6817 Authority=QQ==\n";
        assert_eq!(replace(FILE, "beta", Some(&new)).unwrap(), format!("{rest}{line}"));
        let cut = ListedCluster { web: "https://b/#x".into(), ..new };
        assert!(replace(FILE, "beta", Some(&cut)).unwrap_err().contains("cannot hold"));
    }

    #[test]
    fn a_port_is_told_from_the_parts_of_an_address() {
        for (text, meant) in [
            ("b1", Some(("b1", None))),
            ("b1:7000", Some(("b1", Some(7000)))),
            ("fd00::1", Some(("fd00::1", None))),
            ("[fd00::1]:7000", Some(("fd00::1", Some(7000)))),
            ("b1:x", None),
            (":7000", None),
        ] {
            assert_eq!(host_and_port(text), meant, "{text}");
        }
    }

    #[test]
    fn controllers_may_have_their_port_as_the_list_of_clusters_prints_it() {
        for (keys, controllers, port) in [
            ("127.0.1.1:7817,127.0.1.2:7817", "127.0.1.1,127.0.1.2", 7817),
            ("a:7817,b Port=7817", "a,b", 7817),
            ("[fd00::1]:7817", "fd00::1", 7817),
            ("a(10.0.0.1:7817),b([fd00::2]:7817),c(fd00::3):7817", "a(10.0.0.1),b(fd00::2),c(fd00::3)", 7817),
            ("fd00::1:7817,a([fd00::2]),fe80::1%eth0", "fd00::1:7817,a(fd00::2),fe80::1%eth0", 6817),
        ] {
            let text = format!("ClusterName=x Controllers={keys}");
            let cluster = parse(&text).unwrap().remove(0);
            assert_eq!((cluster.controllers_text().as_str(), cluster.port), (controllers, port));
            assert_eq!(check(&text), Ok(()));
        }
    }

    #[test]
    fn a_port_that_cannot_be_used_is_refused_only_in_a_new_version() {
        for keys in ["a:1,b:2", "a:1,b", "a:1 Port=2", "a:x", "a:0", "a:70000", "a:1(b)", "fd00::1:17817"] {
            let text = format!("ClusterName=x Controllers=a\nClusterName=y Controllers={keys}");
            assert_eq!(parse(&text).map(|all| all.len()), Ok(2), "{keys}");
            assert!(check(&text).unwrap_err().starts_with("clusters.conf:2: Controllers: the port of "), "{keys}");
        }
    }

    #[test]
    fn each_mistake_is_named_with_its_line() {
        for (line, why) in [
            ("Controllers=a", "a line needs a ClusterName"),
            ("ClusterName=all Controllers=a", "\"all\" cannot be the name of a cluster"),
            ("ClusterName=x Controllers=a", "cluster x is listed twice"),
            ("ClusterName=y", "cluster y needs Controllers"),
            ("ClusterName=y Controllers=a(b", "Controllers: a(b is not a host or host(address)"),
            ("ClusterName=y Controllers=a Port=0", "Port must be from 1 to 65535"),
            ("ClusterName=y Controllers=a Web=javascript:x", "Web must begin with https:// or http://"),
            ("Include more", "Include is not supported in this file"),
        ] {
            assert_eq!(parse(&format!("ClusterName=x Controllers=a\n{line}")), Err(format!("clusters.conf:2: {why}")));
        }
    }
}
