//! The user's X server: its address from `DISPLAY`, and its cookie from xauth(1).

use std::io;
use std::process::Command;
use std::time::Duration;

use muster_channel::x11::{COOKIE_KIND, Cookie, FIRST_PORT, socket_path};
use muster_channel::{BoxStream, Net, Tcp};
use tokio::io::AsyncWriteExt;
use tokio::net::UnixStream;

use crate::connect::os_error;

const CONNECT: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(super) struct XServer {
    address: Address,
    cookie: Cookie,
}

#[derive(Clone)]
enum Address {
    Unix(String),
    Tcp(String),
}

impl XServer {
    /// The error is a text for the user.
    pub(super) fn of_environment() -> Result<Self, String> {
        let display = std::env::var("DISPLAY").map_err(|_| "No DISPLAY variable set, cannot setup x11 forwarding.")?;
        let address =
            address(&display).ok_or("Error parsing DISPLAY environment variable. Cannot use X11 forwarding.")?;
        // -i: reading needs no lock, so the file's directory may be read-only.
        let listed = Command::new("xauth").args(["-i", "-n", "list", &display]).output();
        let listed = listed.map_err(|e| format!("Cannot run xauth: {}. Cannot use X11 forwarding.", os_error(&e)))?;
        let cookie = String::from_utf8_lossy(&listed.stdout).lines().find_map(cookie);
        Ok(Self { address, cookie: cookie.ok_or("Could not retrieve magic cookie. Cannot use X11 forwarding.")? })
    }

    /// Connects for a client. `setup`: its first request, up to the cookie.
    pub(super) async fn connect(&self, setup: &[u8]) -> io::Result<BoxStream> {
        let mut server: BoxStream = match &self.address {
            Address::Unix(path) => Box::new(UnixStream::connect(path).await?),
            Address::Tcp(address) => tokio::time::timeout(CONNECT, Tcp.connect(address)).await??,
        };
        server.write_all(&[setup, &self.cookie].concat()).await?;
        Ok(server)
    }
}

/// X(7): `[HOST]:NUMBER[.SCREEN]`.
fn address(display: &str) -> Option<Address> {
    let (host, rest) = display.rsplit_once(':')?;
    let number: u16 = rest.split('.').next()?.parse().ok()?;
    match host {
        "" | "unix" => Some(Address::Unix(socket_path(number))),
        _ if host.contains('/') => None,
        _ => Some(Address::Tcp(format!("{host}:{}", FIRST_PORT.checked_add(number)?))),
    }
}

/// From a line of `xauth list`.
fn cookie(line: &str) -> Option<Cookie> {
    let digits = Some(line.split_once(COOKIE_KIND)?.1.trim()).filter(|it| it.len() == 2 * size_of::<Cookie>())?;
    u128::from_str_radix(digits, 16).ok().map(u128::to_be_bytes)
}
