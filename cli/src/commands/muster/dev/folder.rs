//! The private folder of `muster dev`: slurm.conf, the munge key, and `bin`, `log`, `run`, `spool` and `state`.

use std::fs::{self, DirBuilder, File, Permissions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use super::super::links::{self, failure_at};
use super::configuration::{DevCluster, first_free_port, gres_conf, slurm_conf};
use super::options::Options;
use super::reopen;

/// The name of the second cluster, and of its folder within the first one's.
pub(super) const SECOND_CLUSTER: &str = "dev2";
/// The path of a Unix socket has 107 bytes at most, and the longest is `dev2/run/restart` in this folder.
const PATH_BYTES_MAX: usize = 90;
/// Characters besides letters and digits that need no quotes in slurm.conf, in `PATH` and in a shell.
const PATH_PUNCTUATION: &str = "/._-+@";

/// A folder that only the calling user can enter.
pub(super) struct Folder {
    path: PathBuf,
    is_temporary: bool,
    /// Keeps a second `muster dev` out.
    _lock: File,
}

impl Folder {
    /// Takes the named folder if it is new, is empty or has a cluster. Without a name, creates a temporary one.
    pub(super) fn create(named: Option<&Path>) -> Result<Self, String> {
        let path = match named {
            Some(named) => take_named(named)?,
            None => make_temporary()?,
        };
        let lock = File::open(&path).map_err(failure_at(&path))?;
        // Other errors mean that the file system cannot lock a folder. The ports still keep a second start out.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            return Err(format!("{}: another muster dev runs in this folder", path.display()));
        }
        Ok(Self { path, is_temporary: named.is_none(), _lock: lock })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// The folder of each cluster.
    pub(super) fn clusters(&self) -> Vec<PathBuf> {
        let second = self.path.join(SECOND_CLUSTER);
        if second.join("slurm.conf").exists() { vec![self.path.clone(), second] } else { vec![self.path.clone()] }
    }

    /// Writes the munge key, and the links to this program.
    pub(super) fn fill(&self) -> Result<(), String> {
        write(&self.path.join("munge.key"), &rand::random::<[u8; 128]>())?;
        link_commands(&self.path.join("bin"))
    }

    /// Writes what the daemons of a cluster need into `below`, with ports that are free now.
    pub(super) fn add_cluster(&self, name: &'static str, below: &str, options: &Options) -> Result<DevCluster, String> {
        let folder: PathBuf = self.path.join(below).components().collect();
        for part in ["log", "run", "spool", "state"] {
            make_folder(&folder.join(part))?;
        }
        write(&folder.join("jwt.key"), &rand::random::<[u8; 32]>())?;
        if options.gpus > 0 {
            add_gpus(&folder, options)?;
        }
        let cluster = DevCluster { name, folder, port: first_free_port(options)? };
        write(&cluster.folder.join("slurm.conf"), slurm_conf(options, &cluster, &self.path).as_bytes())?;
        Ok(cluster)
    }

    pub(super) fn remove_if_temporary(self) -> Result<(), String> {
        if self.is_temporary { fs::remove_dir_all(&self.path).map_err(failure_at(&self.path)) } else { Ok(()) }
    }
}

/// Makes the folder `bin`, with `muster`, `sbatch` and the others as links to this program.
pub(in super::super) fn link_commands(bin: &Path) -> Result<(), String> {
    make_folder(bin)?;
    symlink(links::own_program()?, bin.join("muster")).map_err(failure_at(bin))?;
    links::create(bin)
}

pub(in super::super) fn make_folder(path: &Path) -> Result<(), String> {
    DirBuilder::new().recursive(true).mode(0o755).create(path).map_err(failure_at(path))
}

pub(super) fn write(path: &Path, content: &[u8]) -> Result<(), String> {
    let file = File::options().write(true).create_new(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(content)).map_err(failure_at(path))
}

fn take_named(named: &Path) -> Result<PathBuf, String> {
    let path: PathBuf = std::path::absolute(named).map_err(failure_at(named))?.components().collect();
    check_path(&path.to_string_lossy())?;
    let taken = match DirBuilder::new().mode(0o700).create(&path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => make_private(&path),
        created => created,
    };
    taken.map_err(failure_at(&path))?;
    Ok(path)
}

fn make_temporary() -> Result<PathBuf, String> {
    let made = tempfile::Builder::new().prefix("muster-dev-").permissions(Permissions::from_mode(0o700)).tempdir();
    let folder = made.map_err(|why| why.to_string())?;
    check_path(&folder.path().to_string_lossy())?;
    Ok(folder.keep().components().collect())
}

pub(in super::super) fn check_path(path: &str) -> Result<(), String> {
    let is_plain = path.chars().all(|letter| letter.is_alphanumeric() || PATH_PUNCTUATION.contains(letter));
    if is_plain && path.len() <= PATH_BYTES_MAX {
        return Ok(());
    }
    Err(format!(
        "{path}: the path may have {PATH_BYTES_MAX} bytes, and only letters, digits and {PATH_PUNCTUATION}. Name another with --dir"
    ))
}

fn add_gpus(folder: &Path, options: &Options) -> Result<(), String> {
    let devices = folder.join("devices");
    make_folder(&devices)?;
    for index in 0..options.gpus {
        write(&devices.join(format!("gpu{index}")), &[])?;
    }
    write(&folder.join("gres.conf"), gres_conf(options, &devices).as_bytes())
}

/// Refuses a link, a folder of another user, and one that has files but no cluster.
fn make_private(path: &Path) -> io::Result<()> {
    let found = path.symlink_metadata()?;
    let is_own = found.is_dir() && found.uid() == nix::unistd::geteuid().as_raw();
    let is_usable = is_own && (reopen::has_cluster(path) || fs::read_dir(path)?.next().is_none());
    if !is_usable {
        return Err(io::Error::other(
            "--dir needs a new folder, or one of your own that is empty or in which muster dev has run",
        ));
    }
    fs::set_permissions(path, Permissions::from_mode(0o700))
}
