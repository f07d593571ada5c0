//! What commands and nodes know of the X11 protocol: the first request of a client, which has its cookie.

use std::io;

use sha2::{Digest, Sha256};
use tokio::io::{AsyncRead, AsyncReadExt};

/// The secret that lets a client use a display.
pub type Cookie = [u8; 16];
/// The only kind of authorization that is forwarded.
pub const COOKIE_KIND: &str = "MIT-MAGIC-COOKIE-1";
/// The TCP port of display 0.
pub const FIRST_PORT: u16 = 6_000;
/// One piece of a forwarded X11 connection, bytes.
pub const X11_PIECE_BYTES_MAX: usize = 32 * 1024;

/// Byte order, version, and the lengths of kind and cookie.
const HEADER_BYTES: usize = 12;
const COOKIE_AT: usize = HEADER_BYTES + COOKIE_KIND.len().next_multiple_of(4);

/// The unix socket of a display of this host.
#[must_use]
pub fn socket_path(display: u16) -> String {
    format!("/tmp/.X11-unix/X{display}")
}

/// Reads the first request of a client, and returns it without the cookie, which is its end.
///
/// # Errors
/// The stream's; and a request without this cookie.
pub async fn read_setup(client: &mut (impl AsyncRead + Unpin), cookie: &Cookie) -> io::Result<[u8; COOKIE_AT]> {
    let denied = || io::Error::new(io::ErrorKind::PermissionDenied, "the client does not have the job's cookie");
    let (mut setup, mut shown) = ([0; COOKIE_AT], Cookie::default());
    client.read_exact(&mut setup[..HEADER_BYTES]).await?;
    if !matches!((setup[0], &setup[6..10]), (b'B', [0, 18, 0, 16]) | (b'l', [18, 0, 16, 0])) {
        return Err(denied());
    }
    client.read_exact(&mut setup[HEADER_BYTES..]).await?;
    client.read_exact(&mut shown).await?;
    // The time to compare digests says nothing about the cookie.
    let is_same = Sha256::digest(shown) == Sha256::digest(cookie);
    if is_same && setup[HEADER_BYTES..].starts_with(COOKIE_KIND.as_bytes()) { Ok(setup) } else { Err(denied()) }
}
