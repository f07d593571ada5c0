//! `muster snapshot save|inspect|try|restore`: the cluster's state as a file.
//!
//! `save` asks a running cluster. `inspect`, `try` and `restore` work on files and need no cluster: they start
//! `muster-controller` on the host where it will run.

use std::fs::File;
use std::io::{self, BufWriter, IsTerminal, Seek, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use muster_channel::{CallError, Saving, draft_of, put_in_place};

use super::command_line::{Subcommand, valued};
use super::{REPORTER, print, restored_jobs, snapshot_lists, told, with_site};
use crate::connect::{Reach, Refusal, block_on};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("snapshot save", |it| with_site(|_, reach| block_on(save(reach, Path::new(it.operand())))))
        .about("FILE", "save the whole state of the running cluster in a file"),
    Subcommand::new("snapshot list", |_| with_site(|site, reach| block_on(snapshot_lists::list(site, reach))))
        .about("", "list the scheduled snapshots of each controller")
        .exit_codes("1 if a controller has a problem or no schedule, or does not answer"),
    Subcommand::new("snapshot inspect", |it| controller(&["--inspect", it.operand()]))
        .about("FILE", "show a snapshot's contents and verify its checksums"),
    Subcommand::new("snapshot try", |it| controller(&[&["--try"], &it.operands[..]].concat()))
        .about("FILE [--] [COMMAND...]", "restore a snapshot as a read-only copy, and run COMMAND or a shell on it")
        .exit_codes("that of COMMAND, or 1 if the snapshot cannot be restored")
        .details("The copy and COMMAND have no network, so the cluster may keep running. The copy is deleted when COMMAND ends.")
        .passes_options(),
    Subcommand::new("snapshot restore", |it| controller(&[&["--restore"], &it.operands[..]].concat()))
        .about("FILE [OPTIONS...]", "restore the cluster from a snapshot")
        .details(
            "\
Run it on the host of a controller whose directory is empty. It is refused while a controller of the cluster answers.
OPTIONS are those of muster-controller, such as:
  --config host|snapshot  which configuration to use. Needed if the host's has nodes that the snapshot lacks
  --ignore-address H:P    another program than a controller of this cluster answers at this address
  --no-hold               let waiting jobs start by themselves, also those that were cancelled after the snapshot
  --name NAME             this host's name in SlurmctldHost, if it differs from the host name
  -f FILE                 use this slurm.conf instead of the usual one",
        )
        .passes_options(),
    Subcommand::new("snapshot adopted", |_| with_site(|_, reach| block_on(restored_jobs::adopted(reach))))
        .about("", "after a restore: list newer and held jobs, and nodes that have not reported"),
    Subcommand::new("snapshot release", |_| with_site(|_, reach| block_on(restored_jobs::release(reach))))
        .about("", "after a restore: release the jobs that it has held, except those whose result is lost"),
    Subcommand::new("snapshot resume", |it| {
        with_site(|_, reach| block_on(restored_jobs::resume(reach, it.value("why").unwrap_or_default())))
    })
    .about("", "after a restore: stop waiting for nodes that have not reported. A job may then run twice")
    .options(&[valued("why", "TEXT", "how you know that this is safe")])
    .required(&["why"]),
];

/// Synced after this many bytes. If everything were written back at once, controllers on the same disk
/// would have to wait with their logs.
const UNSYNCED_BYTES_MAX: usize = 8 << 20;

/// Controllers of this host come first.
const NICE: i32 = 10;

/// Writes the snapshot to a temporary file in the same directory, and renames it when it is complete.
async fn save(reach: &Reach, file: &Path) -> u8 {
    if file.symlink_metadata().is_ok_and(|found| !found.is_file()) {
        return told(&format!(
            "{} is not a regular file, and the snapshot would replace it. Name a file",
            file.display()
        ));
    }
    // A failure does not matter: then it runs with normal priority.
    let _ = rustix::process::nice(NICE);
    match write(reach, file).await {
        Ok(index) => print(&format!("{}: the state as of entry {index}\n", file.display())),
        Err(why) => told(&why),
    }
}

/// Why it is not whole.
enum Stopped {
    /// The controller that sent the snapshot has stopped.
    BrokenOff,
    Failed(String),
}

async fn write(reach: &Reach, path: &Path) -> Result<u64, String> {
    let failed = |error: io::Error| format!("{}: {error}", path.display());
    let mut saving = reach.client.save_snapshot().await.map_err(refused)?;
    // The snapshot contains all users' scripts and environments, so only its owner may read it.
    let draft = draft_of(path).map_err(failed)?;
    let mut file = draft.as_file();
    loop {
        match write_pieces(&mut saving, file, path).await {
            Ok(index) => return put_in_place(draft, path).map(|()| index).map_err(failed),
            Err(Stopped::Failed(why)) => return Err(why),
            Err(Stopped::BrokenOff) => {}
        }
        if io::stderr().is_terminal() {
            REPORTER.info("the controller stopped answering, so the snapshot starts again at another one");
        }
        saving.again().await.map_err(refused)?;
        file.set_len(0).and_then(|()| file.rewind()).map_err(failed)?;
    }
}

fn refused(error: CallError) -> String {
    Refusal::of(&error, "whether a snapshot was taken").text
}

async fn write_pieces(saving: &mut Saving, file: &File, path: &Path) -> Result<u64, Stopped> {
    let failed = |error: io::Error| Stopped::Failed(format!("{}: {error}", path.display()));
    let mut file = BufWriter::with_capacity(1 << 20, file);
    let mut unsynced = 0;
    loop {
        let piece = saving.next().await.map_err(|error| match error {
            CallError::Unreachable => Stopped::BrokenOff,
            other => Stopped::Failed(refused(other)),
        })?;
        file.write_all(&piece.data).map_err(failed)?;
        unsynced += piece.data.len();
        if unsynced >= UNSYNCED_BYTES_MAX {
            file.flush().and_then(|()| file.get_ref().sync_data()).map_err(failed)?;
            unsynced = 0;
        }
        if piece.ends {
            file.flush().map_err(failed)?;
            return Ok(piece.index);
        }
    }
}

/// Replaces this process by `muster-controller`: the one in the same directory, or the one in `PATH`.
fn controller(words: &[&str]) -> u8 {
    let beside = std::env::current_exe().ok().map(|own| own.with_file_name("muster-controller"));
    let program = beside.filter(|path| path.exists()).unwrap_or_else(|| PathBuf::from("muster-controller"));
    let error = Command::new(&program).args(words).exec();
    told(&format!("{}: {error}. Run this on a host with the package muster-controller", program.display()))
}
