//! Standard input, letter by letter: commands and answers come on the same stream, so nothing may be read ahead.

use std::io::stdin;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::termios::{LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcsetattr};

use crate::connect::{LINE_BYTES_MAX, LineTooLong, to_stdout};

/// How long the user has to answer.
const PATIENCE: Timespec = Timespec { tv_sec: 30, tv_nsec: 0 };
/// The key for the end of input, which arrives as a byte while the terminal passes on single keys.
const CTRL_D: u8 = 4;

/// Asks on standard output. The answer is one letter; a line end, the end of input and no answer mean no.
pub(super) fn confirms(question: &str) -> bool {
    let _single_keys = SingleKeys::enter();
    let mut prompt = format!("{question} (You have 30 seconds to decide)\n(N/y): ");
    loop {
        if !to_stdout(&prompt) {
            return false;
        }
        let is_there = poll(&mut [PollFd::new(&stdin(), PollFlags::IN)], Some(&PATIENCE)).is_ok_and(|ready| ready > 0);
        let letter = if is_there { letter() } else { None };
        let is_shown = to_stdout(if is_there { "\n" } else { "timeout\n" });
        match letter {
            Some(b'y' | b'Y') => return is_shown,
            Some(b'n' | b'N' | b'\n' | CTRL_D) | None => return false,
            Some(_) => "Y or N please\n(N/y): ".clone_into(&mut prompt),
        }
    }
}

/// The terminal passes on each key without waiting for Enter, until this is dropped.
struct SingleKeys(Termios);

impl SingleKeys {
    /// `None`: standard input is no terminal.
    fn enter() -> Option<Self> {
        let before = tcgetattr(stdin()).ok()?;
        let mut single = before.clone();
        single.local_modes.remove(LocalModes::ICANON);
        single.special_codes[SpecialCodeIndex::VMIN] = 1;
        tcsetattr(stdin(), OptionalActions::Now, &single).ok()?;
        Some(Self(before))
    }
}

impl Drop for SingleKeys {
    fn drop(&mut self) {
        // The terminal may have been closed.
        let _gone = tcsetattr(stdin(), OptionalActions::Now, &self.0);
    }
}

/// The next line without its end; `None`: there is no more.
pub(super) fn line() -> Result<Option<String>, LineTooLong> {
    let mut line = Vec::new();
    while line.len() < LINE_BYTES_MAX {
        match letter() {
            Some(b'\n') => return Ok(Some(text(line))),
            Some(letter) => line.push(letter),
            None => return Ok((!line.is_empty()).then(|| text(line))),
        }
    }
    Err(LineTooLong)
}

fn letter() -> Option<u8> {
    let mut letter = [0];
    let read = rustix::io::retry_on_intr(|| rustix::io::read(stdin(), &mut letter));
    (read == Ok(1)).then_some(letter[0])
}

fn text(bytes: Vec<u8>) -> String {
    muster_dialect::text::decode_unchecked(&bytes).into_owned()
}
