//! Requests and answers: a length in six characters, then `cmd=kvs-put;key=a;value=b;`, with `;;` for a semicolon.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;

const LENGTH_BYTES: usize = 6;

pub(crate) type Answer = BTreeMap<String, String>;

/// Every connection begins with one line of version 1, which chooses version 2.
pub(crate) fn greet(mut socket: &UnixStream) -> io::Result<()> {
    socket.write_all(b"cmd=init pmi_version=2 pmi_subversion=0\n")?;
    let mut byte = [0];
    while byte != *b"\n" {
        socket.read_exact(&mut byte)?;
    }
    Ok(())
}

pub(crate) fn send(mut socket: &UnixStream, command: &str, pairs: &[(&str, &str)]) -> io::Result<()> {
    let pair = |(key, value): &(&str, &str)| format!("{key}={};", value.replace(';', ";;"));
    let text = format!("cmd={command};{}", pairs.iter().map(pair).collect::<String>());
    socket.write_all(format!("{:<LENGTH_BYTES$}{text}", text.len()).as_bytes())
}

pub(crate) fn receive(mut socket: &UnixStream) -> io::Result<Answer> {
    let mut digits = [0; LENGTH_BYTES];
    socket.read_exact(&mut digits)?;
    let mut bytes = vec![0; String::from_utf8_lossy(&digits).trim().parse().map_err(io::Error::other)?];
    socket.read_exact(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes).replace(";;", "\0");
    let pairs = text.split(';').filter_map(|word| word.split_once('='));
    Ok(pairs.map(|(key, value)| (key.to_owned(), value.replace('\0', ";"))).collect())
}
