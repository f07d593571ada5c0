//! The cluster that imports.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use muster_proto::durable::Import;
use muster_proto::wire::{Done, ImportPart, ListNodes, NodeInfo, ReadCrontab, reply, request};

use crate::connect::{Reach, Refusal, block_on, unexpected, user_id};

/// See the module.
pub(super) struct Target<'a> {
    pub(super) reach: &'a Reach,
    /// The cluster only says which runs are new.
    pub(super) dry_run: bool,
}

impl Target<'_> {
    pub(super) fn send(&self, import: Import) -> Result<Done, String> {
        let part = ImportPart { import: Some(import), dry_run: self.dry_run };
        match block_on(self.reach.client.call(request::Body::Import(part))) {
            Ok(reply::Body::Done(done)) => Ok(done),
            other => Err(text(Refusal::of(&other.err().unwrap_or_else(unexpected), "whether this part was imported"))),
        }
    }

    /// Up to when earlier imports have read the history, seconds since the epoch; 0: there was none.
    pub(super) fn imported_until_s(&self) -> Result<u64, String> {
        Target { dry_run: true, ..*self }.send(Import::default()).map(|done| done.version)
    }

    pub(super) fn nodes(&self) -> Result<Vec<NodeInfo>, String> {
        match block_on(self.reach.client.call(request::Body::ListNodes(ListNodes::default()))) {
            Ok(reply::Body::Nodes(list)) => Ok(list.nodes),
            other => Err(other.err().unwrap_or_else(unexpected).to_string()),
        }
    }

    pub(super) fn has_crontab(&self, user: &str) -> Result<bool, String> {
        let user = user_id(user).map_err(|_| "this host has no such user")?;
        match block_on(self.reach.client.call(request::Body::ReadCrontab(ReadCrontab { user }))) {
            Ok(reply::Body::Script(script)) => Ok(!script.text.is_empty()),
            other => Err(other.err().unwrap_or_else(unexpected).to_string()),
        }
    }

    /// Returns what one of Muster's commands prints.
    pub(super) fn ask(&self, words: &[String]) -> Result<String, String> {
        output(own_command(words), &[])
    }

    /// Runs one of Muster's commands, unless this is a dry run.
    pub(super) fn change(&self, words: &[String]) -> Result<(), String> {
        self.change_with(own_command(words), &[])
    }

    pub(super) fn change_with(&self, command: Command, input: &[u8]) -> Result<(), String> {
        if self.dry_run { Ok(()) } else { output(command, input).map(drop) }
    }
}

/// This program under the name `words[0]`. Slurm prints values in the form that these commands read and check.
pub(super) fn own_command(words: &[String]) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.arg0(&words[0]).args(&words[1..]).env_remove("SLURM_CLUSTERS").env("SLURM_TIME_FORMAT", "%s");
    command
}

fn output(mut command: Command, input: &[u8]) -> Result<String, String> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|why| why.to_string())?;
    // A command that ends before it has read everything says why.
    let _ = child.stdin.take().expect("it was asked for").write_all(input);
    let output = child.wait_with_output().map_err(|why| why.to_string())?;
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).trim().replace('\n', "; "));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn text(refusal: Refusal) -> String {
    refusal.before.into_iter().next().unwrap_or(refusal.text)
}
