//! The file from which the job's clients read the cookie. Only a child with the user's rights touches it.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::process::Command;

use muster_channel::x11::{COOKIE_KIND, Cookie};
use rand::distr::{Alphanumeric, SampleString};

use crate::step_protocol::messages::Launch;

/// Clients look for an entry of this family, with the host's name, if they connect to the loopback address.
const FAMILY_LOCAL: u16 = 256;

/// The entry of one display.
pub(super) struct Authority {
    pub(super) path: String,
    /// `~/.Xauthority` has other entries and other writers, so xauth(1) locks and edits it.
    is_shared: bool,
    host: String,
    display: u16,
}

impl Authority {
    /// `None` without `PrologFlags=X11`.
    pub(super) fn of(launch: &Launch, display: u16) -> Option<Self> {
        let directory = launch.confinement.as_ref()?.xauthority_directory.as_ref()?;
        let is_shared = directory.is_empty();
        let path = match is_shared {
            true => format!("{}/.Xauthority", launch.job()?.identity.home),
            false => format!("{directory}/.Xauthority-{}", Alphanumeric.sample_string(&mut rand::rng(), 6)),
        };
        Some(Self { path, is_shared, host: launch.host_name.clone(), display })
    }

    pub(super) fn write(&self, cookie: &Cookie) -> io::Result<()> {
        let mut options = OpenOptions::new();
        let mut file = options.append(true).create(true).create_new(!self.is_shared).mode(0o600).open(&self.path)?;
        let entry = self.entry(cookie);
        if self.is_shared { self.merge(&entry) } else { file.write_all(&entry) }
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        match self.is_shared {
            true => self.xauth(["remove", &format!("{}/unix:{}", self.host, self.display)], &[]).map(drop),
            false => fs::remove_file(&self.path),
        }
    }

    /// Xau(3): the family, then each field after its length.
    fn entry(&self, cookie: &Cookie) -> Vec<u8> {
        let mut entry = FAMILY_LOCAL.to_be_bytes().to_vec();
        for field in [self.host.as_bytes(), self.display.to_string().as_bytes(), COOKIE_KIND.as_bytes(), cookie] {
            entry.extend((field.len() as u16).to_be_bytes());
            entry.extend(field);
        }
        entry
    }

    /// xauth exits with 0 also if it cannot write the file, for example over a quota. It then only prints a message.
    fn merge(&self, entry: &[u8]) -> io::Result<()> {
        let message = self.xauth(["merge", "-"], entry)?;
        if message.is_empty() || fs::read(&self.path)?.windows(entry.len()).any(|bytes| bytes == entry) {
            return Ok(());
        }
        Err(io::Error::other(message))
    }

    /// Returns what xauth has printed to its standard error.
    fn xauth(&self, command: [&str; 2], input: &[u8]) -> io::Result<String> {
        let (stdin, mut writer) = io::pipe()?;
        writer.write_all(input)?;
        drop(writer);
        let ran = Command::new("xauth").args(["-q", "-f", &self.path]).args(command).env_clear().stdin(stdin).output();
        let ran = ran.map_err(|e| io::Error::other(format!("cannot run xauth: {e}")))?;
        let message = String::from_utf8_lossy(&ran.stderr).trim().to_owned();
        if ran.status.success() { Ok(message) } else { Err(io::Error::other(message)) }
    }
}
