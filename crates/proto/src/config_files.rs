//! The files of a configuration, in the form that `dialect` reads: path and text.

use crate::durable::{ConfigFile, ConfigFiles};

impl ConfigFiles {
    /// Path and text of each file, slurm.conf first.
    pub fn texts(&self) -> Vec<(String, String)> {
        self.files.iter().map(|file| (file.path.clone(), file.text.clone())).collect()
    }

    /// The same without a copy.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.files.iter().map(|file| (&file.path[..], &file.text[..]))
    }

    /// The path of slurm.conf; empty: there are no files.
    pub fn root(&self) -> &str {
        self.files.first().map_or("", |file| &file.path)
    }
}

impl FromIterator<(String, String)> for ConfigFiles {
    fn from_iter<T: IntoIterator<Item = (String, String)>>(texts: T) -> Self {
        Self { files: texts.into_iter().map(|(path, text)| ConfigFile { path, text }).collect() }
    }
}
