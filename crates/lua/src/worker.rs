//! A process that runs one script for a daemon, and their messages. Both sides are the same program, so the form may change.

use std::cell::RefCell;
use std::io::{self, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::rc::Rc;

use muster_fields::script::ScriptValue;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::{Host, Level, Question, Script, Source};

#[derive(Debug, Serialize, Deserialize)]
pub enum ToWorker {
    Load(Source),
    Call { function: String, arguments: Vec<ScriptValue> },
    Answer(Result<ScriptValue, String>),
}

#[derive(Debug, Serialize, Deserialize)]
pub enum FromWorker {
    Log(Level, String),
    Ask(Question),
    /// Ends a `Load` or a `Call`.
    Done(Result<Vec<ScriptValue>, String>),
}

/// A message after its length in four bytes, most significant first.
pub fn frame(message: &impl Serialize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; 4];
    postcard::to_extend(message, &mut bytes).map_err(invalid)?;
    let length = u32::try_from(bytes.len() - 4).map_err(invalid)?;
    bytes[..4].copy_from_slice(&length.to_be_bytes());
    Ok(bytes)
}

/// `bytes`: a frame without its length.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    postcard::from_bytes(bytes).map_err(invalid)
}

/// Serves the daemon until the connection fails.
pub fn serve(daemon: UnixStream) -> io::Result<()> {
    let daemon = Rc::new(Daemon(RefCell::new(BufReader::new(daemon))));
    let ToWorker::Load(source) = daemon.receive()? else { return Err(invalid("a script must come first")) };
    let script = Script::load(&source, daemon.clone());
    daemon.send(&FromWorker::Done(script.as_ref().map(|_| Vec::new()).map_err(Clone::clone)))?;
    let script = script.map_err(invalid)?;
    while let ToWorker::Call { function, arguments } = daemon.receive()? {
        daemon.send(&FromWorker::Done(script.call(&function, arguments)))?;
    }
    Err(invalid("only calls may follow"))
}

struct Daemon(RefCell<BufReader<UnixStream>>);

impl Daemon {
    fn send(&self, message: &FromWorker) -> io::Result<()> {
        self.0.borrow_mut().get_mut().write_all(&frame(message)?)
    }

    fn receive(&self) -> io::Result<ToWorker> {
        let (mut stream, mut length) = (self.0.borrow_mut(), [0; 4]);
        stream.read_exact(&mut length)?;
        let mut bytes = vec![0; u32::from_be_bytes(length) as usize];
        stream.read_exact(&mut bytes)?;
        decode(&bytes)
    }
}

impl Host for Daemon {
    fn log(&self, level: Level, text: String) {
        // The result of the call meets the same error.
        let _ = self.send(&FromWorker::Log(level, text));
    }

    fn ask(&self, question: Question) -> Result<ScriptValue, String> {
        match self.send(&FromWorker::Ask(question)).and_then(|()| self.receive()) {
            Ok(ToWorker::Answer(answer)) => answer,
            _ => Err("the daemon does not answer".to_owned()),
        }
    }
}

fn invalid(why: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why.to_string())
}
