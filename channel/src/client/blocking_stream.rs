//! The connection of a blocking call, with or without TLS.
//!
//! May wait: only commands use it.

use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use rustls::{ClientConfig, ClientConnection};

use crate::network::{Blocking, unused_server_name};

/// Longest wait for a message of the handshake. A controller that hangs still accepts connections.
const HANDSHAKE_SILENCE_MAX: Duration = Duration::from_millis(250);

/// See the module.
pub(super) struct BlockingStream {
    pub(super) socket: TcpStream,
    tls: Option<ClientConnection>,
    /// The server sends one byte when it has accepted the handshake.
    awaits_welcome: bool,
}

impl BlockingStream {
    /// After an error, the peer has got no request.
    pub(super) fn open(socket: TcpStream, way: &Blocking) -> io::Result<Self> {
        match way {
            Blocking::Plain => Ok(Self { socket, tls: None, awaits_welcome: false }),
            Blocking::Tls(config) => Self::with_tls(socket, config),
        }
    }

    /// The last message of the handshake leaves with the request, unless the server may refuse a certificate in it.
    fn with_tls(mut socket: TcpStream, config: &Arc<ClientConfig>) -> io::Result<Self> {
        // The request would otherwise wait for the delayed acknowledgement of a part of the handshake.
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(HANDSHAKE_SILENCE_MAX))?;
        let mut tls = ClientConnection::new(config.clone(), unused_server_name()).map_err(io::Error::other)?;
        tls.set_buffer_limit(None);
        while tls.is_handshaking() {
            send(&mut tls, &mut socket)?;
            receive(&mut tls, &mut socket)?;
        }
        let mut stream = Self { socket, tls: Some(tls), awaits_welcome: true };
        if config.client_auth_cert_resolver.has_certs() {
            stream.write_all(&[])?;
            stream.skip_welcome()?;
        }
        Ok(stream)
    }

    pub(super) fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Some(tls) = &mut self.tls else { return self.socket.write_all(bytes) };
        tls.writer().write_all(bytes)?;
        send(tls, &mut self.socket)
    }

    /// As [`Read::read`] of the socket.
    pub(super) fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.skip_welcome()?;
        self.read_any(into)
    }

    fn skip_welcome(&mut self) -> io::Result<()> {
        if self.awaits_welcome && self.read_any(&mut [0])? == 0 {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        self.awaits_welcome = false;
        Ok(())
    }

    fn read_any(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let Some(tls) = &mut self.tls else { return self.socket.read(into) };
        loop {
            match tls.reader().read(into) {
                Err(why) if why.kind() == ErrorKind::WouldBlock => receive(tls, &mut self.socket)?,
                result => return result,
            }
        }
    }
}

fn send(tls: &mut ClientConnection, socket: &mut TcpStream) -> io::Result<()> {
    while tls.wants_write() {
        tls.write_tls(socket)?;
    }
    Ok(())
}

fn receive(tls: &mut ClientConnection, socket: &mut TcpStream) -> io::Result<()> {
    if tls.read_tls(socket)? == 0 {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    tls.process_new_packets().map(drop).map_err(io::Error::other)
}
