//! What `muster init` and `muster join` store for a host: `/var/lib/muster`, or the folder that `MUSTER_HOME` names.
//!
//! ```text
//! format                           the version of all this
//! cluster.name                     ClusterName of the cluster that this host has joined
//! conf/slurm.conf, …               copy of the configuration in force
//! pki/ca_cert.pem                  the cluster's authority
//! pki/node/cert.pem, cert_key.pem  of SlurmdUser
//! pki/replica/…                    the same of SlurmUser, and the authority with its key
//! pki/replica/next/                the key of an authority that is prepared, and does not sign yet
//! pki/replica/jwt.key              signs JSON web tokens
//! pki/has_jwt_key                  empty; on every host of a cluster that has such a key
//! adopted                          the slurm.conf that `muster adopt` has taken, and what the operator has accepted of it
//! controller.state                 where the state of this host's controller is, once it is a member
//! controller.root                  the settings that this host's controller acts on as root
//! moved                            the name of this node, after `muster node move-in`
//! moving                           the same, from the start of that command until it has succeeded
//! had_tls                          sackd has run with TLS
//! ```
//!
//! May wait: daemons use this folder before they serve, or in a lane.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, lchown};
use std::path::{Component, Path, PathBuf};

use muster_proto::format::{self, FORMAT, FORMAT_FILE};

use crate::peers::identity::Role;
use crate::replace::{about, replace_file};

const HOME: &str = "/var/lib/muster";
/// The slurm.conf of a site that keeps its own files.
pub const SITE_CONF: &str = "/etc/slurm/slurm.conf";

/// The variable with which `muster inside` names its private folder to its daemons.
pub const INSIDE_VARIABLE: &str = "MUSTER_INSIDE";

/// Returns the private folder of the cluster, if this daemon or supervisor runs for `muster inside`.
pub fn inside_folder() -> Option<PathBuf> {
    std::env::var_os(INSIDE_VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Home(PathBuf);

impl Home {
    /// That of this host.
    pub fn of_host() -> Self {
        let named = std::env::var_os("MUSTER_HOME").filter(|path| !path.is_empty());
        Self(named.and_then(|path| std::path::absolute(path).ok()).unwrap_or_else(|| HOME.into()))
    }

    /// One in another place.
    pub fn at(path: &Path) -> Self {
        Self(path.to_owned())
    }

    /// The folder itself.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// The cluster that this host has joined.
    pub fn cluster(&self) -> Option<String> {
        fs::read_to_string(self.0.join("cluster.name")).ok().map(|name| name.trim_end().to_owned())
    }

    /// Whether this host has joined `cluster`. The files here say nothing about other clusters, such as a demo.
    pub fn belongs_to(&self, cluster: &str) -> bool {
        self.cluster().is_some_and(|joined| joined == cluster)
    }

    /// Whether this host has joined `cluster`, and that has an authority of its own.
    pub fn has_authority_of(&self, cluster: &str) -> bool {
        self.belongs_to(cluster) && self.authority(Role::Client).exists()
    }

    /// The slurm.conf of a program without `-f` and `SLURM_CONF`: the site's own, else the copy. On a node that has moved
    /// in, the site's own is Slurm's.
    pub fn slurm_conf(&self) -> PathBuf {
        let is_absent = fs::symlink_metadata(SITE_CONF).is_err() || self.moved().exists();
        if is_absent && self.conf_copy().exists() { self.conf_copy() } else { SITE_CONF.into() }
    }

    /// The file that says that this node has come from Slurm.
    pub fn moved(&self) -> PathBuf {
        self.0.join("moved")
    }

    /// The file that says that a move from Slurm has begun, and has not finished.
    pub fn moving(&self) -> PathBuf {
        self.0.join("moving")
    }

    /// The record of `muster adopt`.
    pub fn adopted(&self) -> PathBuf {
        self.0.join("adopted")
    }

    /// slurm.conf of the copy.
    pub fn conf_copy(&self) -> PathBuf {
        self.0.join("conf/slurm.conf")
    }

    /// The authority's certificate. A controller has a file of its own, which it renews.
    pub fn authority(&self, role: Role) -> PathBuf {
        let folder = if role == Role::Replica { self.folder(role) } else { self.0.join("pki") };
        folder.join("ca_cert.pem")
    }

    /// The authority's key. Only controllers have it.
    pub fn authority_key(&self) -> PathBuf {
        self.folder(Role::Replica).join("ca_cert_key.pem")
    }

    /// The folder for keys of authorities that do not sign yet.
    pub(crate) fn next_authority_keys(&self) -> PathBuf {
        self.folder(Role::Replica).join("next")
    }

    /// The key for JSON web tokens that `muster init` has made. Only controllers have it.
    pub fn token_key(&self) -> PathBuf {
        self.folder(Role::Replica).join("jwt.key")
    }

    /// Whether this host has joined `cluster`, and that has such a key.
    pub fn has_token_key_of(&self, cluster: &str) -> bool {
        self.belongs_to(cluster) && self.token_key_marker().exists()
    }

    pub(crate) fn token_key_marker(&self) -> PathBuf {
        self.0.join("pki/has_jwt_key")
    }

    /// Certificate and key of this host's controller or node.
    pub fn pair(&self, role: Role) -> (PathBuf, PathBuf) {
        (self.folder(role).join("cert.pem"), self.folder(role).join("cert_key.pem"))
    }

    /// The record of where the controller's state is.
    pub fn state_record(&self) -> PathBuf {
        self.0.join("controller.state")
    }

    /// The record of the settings that the controller acts on as root.
    pub fn root_settings(&self) -> PathBuf {
        self.0.join("controller.root")
    }

    /// Who may own the files of a role: root, this user, and the user that root gave the folder to.
    pub fn owners(&self, role: Role) -> Vec<u32> {
        let given = fs::symlink_metadata(self.folder(role)).map(|folder| folder.uid());
        [0, rustix::process::geteuid().as_raw()].into_iter().chain(given).collect()
    }

    fn folder(&self, role: Role) -> PathBuf {
        self.0.join("pki").join(role.word())
    }

    /// Fails if a program with this slurm.conf and cluster would use the folder, and it has another format.
    ///
    /// # Errors
    /// The message says which format it has, and what to do.
    pub fn check_format_for(&self, slurm_conf: &Path, cluster: &str) -> io::Result<()> {
        if slurm_conf == self.conf_copy() || self.belongs_to(cluster) { self.check_format() } else { Ok(()) }
    }

    /// A folder without the file has format 2, because format 1 has no such folder.
    fn check_format(&self) -> io::Result<()> {
        let path = self.0.join(FORMAT_FILE);
        let found = match fs::read(&path) {
            Ok(text) => format::parse_marker(&text),
            Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(FORMAT),
            Err(why) => return Err(about(&path, why)),
        };
        let checked = found.and_then(|found| if found == FORMAT { Ok(()) } else { Err(format::describe_other(found)) });
        checked.map_err(|why| about(&self.0, io::Error::new(io::ErrorKind::InvalidData, why)))
    }

    /// Makes the folder, and locks it against other writers until the file is dropped.
    ///
    /// # Errors
    /// This user cannot write here, or the folder has another format.
    pub fn lock(&self) -> io::Result<File> {
        make_folder(&self.0)?;
        let path = self.0.join(".lock");
        let mut options = OpenOptions::new();
        options.write(true).create(true).mode(0o600).custom_flags(rustix::fs::OFlags::NOFOLLOW.bits() as i32);
        let lock = options.open(&path).map_err(|why| about(&path, why))?;
        lock.lock()?;
        self.check_format()?;
        replace_file(&self.0.join(FORMAT_FILE), &format::marker(), 0o644, None).map(|_| lock)
    }

    /// Makes the private folder of a role for `owner`. `None`: it keeps its owner.
    pub(crate) fn make_folder_of(&self, role: Role, owner: Option<u32>) -> io::Result<()> {
        let folder = self.folder(role);
        make_folder(&folder)?;
        let private = lchown(&folder, owner, None);
        private
            .and_then(|()| fs::set_permissions(&folder, Permissions::from_mode(0o700)))
            .map_err(|why| about(&folder, why))
    }

    /// Records that this host has joined `cluster`. Returns whether that is new.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn store_cluster(&self, cluster: &str) -> io::Result<bool> {
        replace_file(&self.0.join("cluster.name"), &format!("{cluster}\n"), 0o644, None)
    }

    /// Replaces the copy of the configuration. `files` have relative paths, and slurm.conf is the first. Returns whether
    /// the copy has changed.
    ///
    /// # Errors
    /// A path leaves the folder, or a file cannot be written.
    pub fn store_conf(&self, files: &[(String, String)]) -> io::Result<bool> {
        let folder = self.0.join("conf");
        let mut changed = false;
        // slurm.conf is written last, so that it includes no missing file.
        for (name, text) in files.iter().rev() {
            if !Path::new(name).components().all(|part| matches!(part, Component::Normal(_))) {
                return Err(io::Error::other(format!("{name:?} is not a path within {}", folder.display())));
            }
            let path = folder.join(name);
            path.parent().map_or(Ok(()), make_folder)?;
            let is_script = text.starts_with("#!");
            let mode = if is_script { 0o755 } else { 0o644 };
            changed |= replace_file(&path, muster_dialect::raw::bytes(text), mode, None)?;
            // An older release has stored a prolog like any other file.
            if is_script && fs::metadata(&path)?.mode() & 0o777 == 0o644 {
                fs::set_permissions(&path, Permissions::from_mode(mode))?;
            }
        }
        let kept: Vec<PathBuf> = files.iter().map(|(name, _)| folder.join(name)).collect();
        Ok(remove_others(&folder, &kept)? || changed)
    }
}

/// All users may read a new folder, whatever the umask is.
pub(crate) fn make_folder(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    path.parent().map_or(Ok(()), make_folder)?;
    let made = fs::create_dir_all(path).and_then(|()| fs::set_permissions(path, Permissions::from_mode(0o755)));
    made.map_err(|why| about(path, why))
}

/// Returns whether a file was removed. Links are not followed.
fn remove_others(folder: &Path, kept: &[PathBuf]) -> io::Result<bool> {
    let mut removed = false;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            removed |= remove_others(&entry.path(), kept)?;
        } else if !kept.contains(&entry.path()) {
            fs::remove_file(entry.path())?;
            removed = true;
        }
    }
    Ok(removed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_of_a_newer_format_is_neither_used_nor_changed() {
        let dir = tempfile::tempdir().unwrap();
        let (home, marker) = (Home::at(dir.path()), dir.path().join(FORMAT_FILE));
        drop(home.lock().unwrap());
        home.store_cluster("ours").unwrap();
        assert_eq!(fs::read_to_string(&marker).unwrap(), "2\n");
        home.check_format_for(&home.conf_copy(), "ours").unwrap();

        fs::write(&marker, "3\n").unwrap();
        let refusal = format!("{}: {}", dir.path().display(), format::describe_other(3));
        assert_eq!(home.lock().unwrap_err().to_string(), refusal);
        assert_eq!(home.check_format_for(&home.conf_copy(), "").unwrap_err().to_string(), refusal);
        assert_eq!(home.check_format_for(Path::new(SITE_CONF), "ours").unwrap_err().to_string(), refusal);
        home.check_format_for(Path::new(SITE_CONF), "a demo").unwrap();
        assert_eq!(fs::read_to_string(&marker).unwrap(), "3\n");
    }

    #[test]
    fn the_copy_has_the_files_of_one_version_and_nothing_is_written_outside() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::at(&dir.path().join("home"));
        let store = |names: &[&str]| {
            home.store_conf(&names.iter().map(|name| ((*name).to_owned(), "A=1\n".to_owned())).collect::<Vec<_>>())
        };
        assert!(store(&["slurm.conf", "gres.conf", "d/e.conf"]).unwrap());
        assert!(!store(&["slurm.conf", "gres.conf", "d/e.conf"]).unwrap());
        assert!(store(&["slurm.conf", "d/e.conf"]).unwrap());
        assert!(home.conf_copy().exists() && !home.conf_copy().with_file_name("gres.conf").exists());
        let outside = dir.path().join("outside");
        assert!(store(&["../../outside"]).is_err() && store(&[outside.to_str().unwrap()]).is_err());
        assert!(!outside.exists());
    }
}
