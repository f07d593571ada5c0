//! Moves the files of a configuration into one directory, for hosts that have no files of their own.

use super::extensions::{PLUGSTACK, of_path};

/// The files of a version with relative paths: `slurm.conf` first, then the others. Files from outside the directory of
/// slurm.conf go below `included/`, and the `Include` lines that name them are changed. No path leaves the directory.
pub fn relocate<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>, cluster: &str) -> Vec<(String, String)> {
    let files: Vec<_> = files.into_iter().collect();
    let Some((root, _)) = files.first() else { return Vec::new() };
    let directory = root.rfind('/').map_or("", |slash| &root[..=slash]);
    let place = |at: usize, path: &str| match path.strip_prefix(directory) {
        _ if at == 0 => ROOT.to_owned(),
        Some(relative) if is_plain(relative) => relative.to_owned(),
        _ => format!("{INCLUDED}{at}.conf"),
    };
    let moved = |file: &str, line: &str| {
        let written = included(line)?.replace("%c", cluster);
        let path = if written.starts_with('/') { written.clone() } else { format!("{directory}{written}") };
        if of_path(file, root) == Some(&PLUGSTACK) {
            // Packages install these files on each host, so they are not copied.
            return Some(format!("include {path}\n"));
        }
        let new = place(files.iter().position(|(known, _)| *known == path)?, &path);
        (new != written).then(|| format!("Include {new}\n"))
    };
    let rewritten = |file: &str, text: &str| {
        text.split_inclusive('\n').map(|line| moved(file, line).unwrap_or(line.into())).collect()
    };
    files.iter().enumerate().map(|(at, (path, text))| (place(at, path), rewritten(path, text))).collect()
}

const ROOT: &str = "slurm.conf";
const INCLUDED: &str = "included/";

fn is_plain(relative: &str) -> bool {
    let is_name = |part: &str| !matches!(part, "" | "." | "..");
    relative != ROOT && !relative.starts_with(INCLUDED) && relative.split('/').all(is_name)
}

/// The path of an `Include` line, as it is written.
pub(super) fn included(line: &str) -> Option<&str> {
    let (word, rest) = line.split('#').next()?.trim().split_once([' ', '\t'])?;
    word.eq_ignore_ascii_case("include").then(|| rest.trim().trim_matches('"'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf::{Stored, fingerprints, parse};

    fn pairs(files: &[(String, String)]) -> impl Iterator<Item = (&str, &str)> {
        files.iter().map(|(path, text)| (&path[..], &text[..]))
    }

    #[test]
    fn a_copy_of_plugstack_conf_includes_the_same_files() {
        let copy =
            relocate([("/e/slurm.conf", ""), ("/e/plugstack.conf", "include d/*\ninclude /p/*\noptional a")], "c");
        assert_eq!(copy[1].1, "include /e/d/*\ninclude /p/*\noptional a");
    }

    #[test]
    fn a_copy_says_the_same_and_stays_in_its_directory() {
        let root = "ClusterName=c\nSlurmctldHost=h\ninclude /etc/slurm/%c.conf # nodes\nInclude \"/srv/p.conf\"\n\
                    Include ../up.conf\nInclude d/e.conf";
        let files = [
            ("/etc/slurm/site.conf", root),
            ("/etc/slurm/c.conf", "NodeName=n[1-2]\n"),
            ("/srv/p.conf", "PartitionName=p Nodes=ALL\n"),
            ("/etc/slurm/../up.conf", "KillWait=7\n"),
            ("/etc/slurm/d/e.conf", "MinJobAge=9\n"),
            ("/etc/slurm/cgroup.conf", "ConstrainCores=yes\n"),
        ];
        let copy = relocate(files, "c");
        let paths: Vec<&str> = pairs(&copy).map(|(path, _)| path).collect();
        assert_eq!(paths, ["slurm.conf", "c.conf", "included/2.conf", "included/3.conf", "d/e.conf", "cgroup.conf"]);
        let stored: Vec<_> = pairs(&copy).map(|(path, text)| (format!("/copy/{path}"), text.to_owned())).collect();
        let parsed = parse(&Stored(&stored), "/copy/slurm.conf");
        assert_eq!(parsed.files, stored);
        assert_eq!(parsed.config.map(|config| (config.nodes.len(), config.kill_wait_s)), Some((2, 7)));
        assert_eq!(fingerprints(pairs(&stored)), fingerprints(files));
    }
}
