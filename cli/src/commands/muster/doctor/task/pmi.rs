//! Exchanges one value with each other task of the step, by version 1 of PMI.

use std::io::{self, BufRead, BufReader, Write};
use std::os::fd::{BorrowedFd, RawFd};
use std::os::unix::net::UnixStream;

use super::super::verdict::print_value;
use super::{number, variable};

/// Prints the node's name after each stage, so that the command can tell for which node the others wait.
pub(super) fn exchange() -> io::Result<()> {
    let node = variable("SLURMD_NODENAME")?;
    print_value("started", &node);
    let space = variable("PMI_JOBID")?;
    let rank = variable("PMI_RANK")?;
    let descriptor = RawFd::try_from(number(&variable("PMI_FD")?)?).map_err(io::Error::other)?;
    // SAFETY: the descriptor is inherited, and nothing in this process closes it.
    let socket = unsafe { BorrowedFd::borrow_raw(descriptor) }.try_clone_to_owned()?;
    let mut server = BufReader::new(UnixStream::from(socket));
    ask(&mut server, "init pmi_version=1 pmi_subversion=1", "rc=0")?;
    ask(&mut server, &format!("put kvsname={space} key=key{rank} value=value{rank}"), "rc=0")?;
    print_value("joined", &node);
    ask(&mut server, "barrier_in", "rc=0")?;
    for other in 0..number(&variable("PMI_SIZE")?)? {
        ask(&mut server, &format!("get kvsname={space} key=key{other}"), &format!("value=value{other}"))?;
    }
    ask(&mut server, "finalize", "rc=0")?;
    print_value("exchanged", &node);
    Ok(())
}

fn ask(server: &mut BufReader<UnixStream>, command: &str, expected: &str) -> io::Result<()> {
    server.get_mut().write_all(format!("cmd={command}\n").as_bytes())?;
    let mut answer = String::new();
    server.read_line(&mut answer)?;
    if answer.split_whitespace().any(|word| word == expected) {
        Ok(())
    } else {
        Err(io::Error::other(format!("PMI answers {answer:?}")))
    }
}
