//! Provides the text of the files. The caller implements the reading.

/// The optional files beside slurm.conf that belong to a configuration.
pub const SISTERS: [&str; 5] = ["gres.conf", "cgroup.conf", "topology.conf", "fence.conf", "oci.conf"];

/// The path without its last part, with a slash at the end. Empty for a plain name.
pub fn directory_of(path: &str) -> &str {
    path.rfind('/').map_or("", |slash| &path[..=slash])
}

/// The last part of the path.
pub fn file_name(path: &str) -> &str {
    &path[directory_of(path).len()..]
}

/// Gives the text of configuration files by path.
///
/// A closure from a path to its text is a `Source`. The daemons give one that reads the disk, and replicas
/// give [`Stored`], so that both see the same configuration.
pub trait Source {
    /// The whole text, or why it cannot be read.
    fn read(&self, path: &str) -> Result<String, String>;

    /// The text of an optional file (`gres.conf`); `Ok(None)`: it does not exist.
    ///
    /// The default treats every error as "does not exist". Implement this method to distinguish them.
    fn read_if_present(&self, path: &str) -> Result<Option<String>, String> {
        Ok(self.read(path).ok())
    }

    /// Whether these are a host's own files, which the host uses without the checks of a new version.
    fn is_on_disk(&self) -> bool {
        false
    }

    /// Whether a cluster has accepted these files, perhaps under a release with fewer limits.
    fn is_stored(&self) -> bool {
        false
    }
}

impl<F: Fn(&str) -> Result<String, String>> Source for F {
    fn read(&self, path: &str) -> Result<String, String> {
        self(path)
    }
}

/// The files of a configuration version that was read before: path and text.
#[derive(Clone, Copy, Debug)]
pub struct Stored<'a>(pub &'a [(String, String)]);

impl Source for Stored<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        let found = self.0.iter().find(|(stored, _)| stored == path);
        found.map(|(_, text)| text.clone()).ok_or_else(|| "not part of this configuration version".to_string())
    }

    fn is_stored(&self) -> bool {
        true
    }
}
