//! Sends this command's standard input to the nodes. A thread reads it: waiting for a terminal without one would change
//! the terminal for every other program on it.

use std::fs::File;
use std::io::{self, Read, stdin};
use std::os::fd::AsFd;
use std::time::Duration;

use bytes::Bytes;
use muster_proto::wire::Input;
use nix::sys::signal::{SigSet, Signal};
use nix::unistd::{getpgrp, tcgetpgrp};
use rustix::fs::{FileType, fstat, makedev};
use tokio::sync::mpsc;

use super::streams;

/// Largest piece, bytes.
pub(super) const PIECE_BYTES_MAX: usize = 32 * 1024;
/// Pieces between the reader and the nodes.
const PIECES_WAITING_MAX: usize = 4;
/// How often a command in the background of its terminal tries to read.
const BACKGROUND_PAUSE: Duration = Duration::from_millis(200);

/// Reads `from` and hands each piece to every node, as fast as the slowest takes it. Ends with the input.
pub(crate) async fn pump(from: streams::Input, nodes: Vec<mpsc::Sender<Input>>) {
    let (task, mut pieces) = match from {
        streams::Input::Elsewhere => return,
        // The channel is closed at once. This saves a thread for each step of a batch script.
        streams::Input::Mine(task) if is_null_device(stdin()) => (task, mpsc::channel(1).1),
        streams::Input::Mine(task) => (task, read_on_a_thread(InForeground)),
        streams::Input::File(file) => (None, read_on_a_thread::<File>(file)),
    };
    while let Some(data) = pieces.recv().await {
        send(&nodes, &Input { task, data, eof: false, seq: 0 }).await;
    }
    send(&nodes, &Input { task, data: Bytes::new(), eof: true, seq: 0 }).await;
    // The channels stay open: a node that is attached again must not take a closed one for something new.
    std::future::pending::<()>().await;
}

async fn send(nodes: &[mpsc::Sender<Input>], input: &Input) {
    for node in nodes {
        // A node that is over takes no more.
        let _over = node.send(input.clone()).await;
    }
}

/// Linux gives `/dev/null` the numbers 1 and 3 (null(4)).
fn is_null_device(file: impl AsFd) -> bool {
    fstat(file).is_ok_and(|it| FileType::from_raw_mode(it.st_mode).is_char_device() && it.st_rdev == makedev(1, 3))
}

fn read_on_a_thread<R: Read + Send + 'static>(mut source: R) -> mpsc::Receiver<Bytes> {
    let (sender, receiver) = mpsc::channel(PIECES_WAITING_MAX);
    std::thread::spawn(move || {
        let mut buffer = vec![0; PIECE_BYTES_MAX];
        while let Ok(length) = source.read(&mut buffer) {
            if length == 0 || sender.blocking_send(Bytes::copy_from_slice(&buffer[..length])).is_err() {
                return;
            }
        }
    });
    receiver
}

/// Standard input. If that is a terminal, it is read only while this command is in the foreground.
struct InForeground;

impl Read for InForeground {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // A read in the background then fails, instead of stopping the whole command.
        SigSet::from(Signal::SIGTTIN).thread_block()?;
        let is_in_background = || tcgetpgrp(stdin()).is_ok_and(|group| group != getpgrp());
        loop {
            let was_in_background = is_in_background();
            match stdin().read(buffer) {
                Err(_) if was_in_background || is_in_background() => std::thread::sleep(BACKGROUND_PAUSE),
                read => return read,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_other_input_is_taken_for_the_null_device() {
        let is_null = |path| is_null_device(File::open(path).unwrap());
        assert_eq!(["/dev/null", "/dev/zero", "/proc/self/stat"].map(is_null), [true, false, false]);
        assert!(!is_null_device(io::pipe().unwrap().0));
    }
}
