//! Tells systemd the state of a service with `Type=notify`, as sd_notify(3) does.

use std::ffi::OsStr;
use std::io;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// Sends `state`, such as `READY=1`, if the environment has `NOTIFY_SOCKET`.
pub fn sd_notify(state: &str) {
    let Some(socket) = std::env::var_os("NOTIFY_SOCKET") else { return };
    // If systemd does not listen, it has a time-out of its own.
    let _ = send(state, &socket);
}

/// `socket` is a path, or `@` and a name in Linux's abstract namespace.
fn send(state: &str, socket: &OsStr) -> io::Result<usize> {
    let address = match socket.as_bytes().strip_prefix(b"@") {
        Some(name) => SocketAddr::from_abstract_name(name)?,
        None => SocketAddr::from_pathname(socket)?,
    };
    UnixDatagram::unbound()?.send_to_addr(state.as_bytes(), &address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_reaches_a_path_and_an_abstract_name() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("notify").display().to_string();
        let sockets = [
            (path.clone(), SocketAddr::from_pathname(&path).unwrap()),
            (format!("@{path}"), SocketAddr::from_abstract_name(&path).unwrap()),
        ];
        for (variable, address) in sockets {
            let listener = UnixDatagram::bind_addr(&address).unwrap();
            send("READY=1", variable.as_ref()).unwrap();
            let mut message = [0; 16];
            let length = listener.recv(&mut message).unwrap();
            assert_eq!(&message[..length], b"READY=1", "{variable}");
        }
    }
}
