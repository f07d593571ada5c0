//! One blocking gRPC call on a connection of its own, for commands that do nothing else until the answer arrives.
//!
//! ```text
//! ─► preface SETTINGS WINDOW_UPDATE HEADERS DATA   in one write: the request does not need the peer's settings
//! ◄─ SETTINGS … HEADERS DATA                       the answer; the rest is not waited for
//! ```
//!
//! The usual stack (tonic, hyper and h2 on a runtime) takes longer than everything else that a short command does. Only the simplest
//! case is implemented here: a request within the initial window, and an answer with a message. Everything else counts as
//! silence: the caller repeats the request, with the same id, through the usual stack, which reports the reason. Headers of the answer
//! are ignored, so there is no HPACK decoder. See RFC 9113 and "gRPC over HTTP/2".

use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};

use muster_proto::wire::{Reply, Signed};
use prost::Message;

use super::blocking_stream::BlockingStream;
use crate::REPLY_BYTES_MAX;

/// Longest time without a byte. A living process sends its settings and answers a ping at once. If a process hangs, or a link loses
/// only large packets, connections are still accepted.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// After this time without a byte, the peer gets a ping, and its settings and pings are acknowledged. The answer usually comes before,
/// and ends the connection.
const PING_AFTER: Duration = Duration::from_millis(200);
/// Largest frame, bytes. Every peer accepts it, and we announce no other.
const FRAME_BYTES_MAX: usize = 16 * 1024;
/// Largest request, bytes: the initial window.
const REQUEST_BYTES_MAX: usize = 65_535;
/// Added to the initial window by `WINDOW_UPDATE`, up to the largest one.
const WINDOW_REST: u32 = i32::MAX as u32 - 65_535;
const FRAME_HEADER_BYTES: usize = 9;
const MESSAGE_HEADER_BYTES: usize = 5;

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// No pushes, and the largest window for each stream.
const SETTINGS: &[u8] = &[0, 2, 0, 0, 0, 0, 0, 4, 0x7f, 0xff, 0xff, 0xff];
/// `:method` POST, `:scheme` http, `:authority`, `:path`, `te` and `content-type`, in HPACK that does not change the dynamic table.
const HEADERS: &[u8] = b"\x83\x86\x01\x06muster\x04\x1c/muster.wire.Controller/Call\
    \x00\x02te\x08trailers\x0f\x10\x10application/grpc";

const DATA: u8 = 0;
const HEADERS_FRAME: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS_FRAME: u8 = 4;
const PUSH_PROMISE: u8 = 5;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;
const PADDED: u8 = 8;

/// The result of a call.
#[derive(Debug, PartialEq)]
pub(super) enum CallResult {
    Answer(Reply),
    /// The request is too large for this way.
    NotSent,
    /// It may have been carried out.
    Silent,
}

/// Calls the controller at the other end of `stream`.
pub(super) fn call(mut stream: BlockingStream, signed: &Signed, answer_max: Duration) -> CallResult {
    if signed.encoded_len() + MESSAGE_HEADER_BYTES > REQUEST_BYTES_MAX {
        return CallResult::NotSent;
    }
    match exchange(&mut stream, signed, Instant::now() + answer_max) {
        Ok(Some(message)) => Reply::decode(&message[..]).map_or(CallResult::Silent, CallResult::Answer),
        Ok(None) | Err(_) => CallResult::Silent,
    }
}

/// The answer's message. `None` if the peer sent something else.
fn exchange(stream: &mut BlockingStream, signed: &Signed, until: Instant) -> io::Result<Option<Vec<u8>>> {
    stream.socket.set_write_timeout(Some(SILENCE_MAX))?;
    stream.write_all(&opening(signed))?;
    let mut incoming = Incoming { bytes: Vec::new(), read: 0 };
    let mut unsent = Vec::new();
    let mut message = Vec::new();
    loop {
        let Some(frame) = incoming.frame() else {
            let has_more = incoming.fill(stream, &mut unsent, until)?;
            if !has_more {
                return Ok(None);
            }
            continue;
        };
        match frame.kind {
            DATA => {
                let Some(data) = frame.data() else { return Ok(None) };
                message.extend_from_slice(data);
                match complete(&message) {
                    Completeness::Message(length) => {
                        message.drain(..MESSAGE_HEADER_BYTES);
                        message.truncate(length);
                        return Ok(Some(message));
                    }
                    Completeness::TooLarge => return Ok(None),
                    Completeness::NotYet => {}
                }
            }
            SETTINGS_FRAME if frame.flags & ACK == 0 => push_frame(&mut unsent, SETTINGS_FRAME, ACK, 0, &[]),
            PING if frame.flags & ACK == 0 => push_frame(&mut unsent, PING, ACK, 0, frame.payload),
            RST_STREAM | GOAWAY | PUSH_PROMISE => return Ok(None),
            _ => {}
        }
        if frame.kind <= HEADERS_FRAME && frame.flags & END_STREAM != 0 {
            return Ok(None);
        }
    }
}

/// Everything that is sent before the peer answers.
fn opening(signed: &Signed) -> Vec<u8> {
    let length = signed.encoded_len();
    let mut out = Vec::with_capacity(length + 256);
    out.extend_from_slice(PREFACE);
    push_frame(&mut out, SETTINGS_FRAME, 0, 0, SETTINGS);
    push_frame(&mut out, WINDOW_UPDATE, 0, 0, &WINDOW_REST.to_be_bytes());
    push_frame(&mut out, HEADERS_FRAME, END_HEADERS, 1, HEADERS);
    let mut message = Vec::with_capacity(length + MESSAGE_HEADER_BYTES);
    message.push(0);
    message.extend_from_slice(&(length as u32).to_be_bytes());
    signed.encode_raw(&mut message);
    let parts = message.chunks(FRAME_BYTES_MAX);
    let last = parts.len() - 1;
    for (index, part) in parts.enumerate() {
        push_frame(&mut out, DATA, if index == last { END_STREAM } else { 0 }, 1, part);
    }
    out
}

fn push_frame(out: &mut Vec<u8>, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
    out.extend_from_slice(&(payload.len() as u32).to_be_bytes()[1..]);
    out.extend_from_slice(&[kind, flags]);
    out.extend_from_slice(&stream.to_be_bytes());
    out.extend_from_slice(payload);
}

struct Frame<'a> {
    kind: u8,
    flags: u8,
    payload: &'a [u8],
}

impl<'a> Frame<'a> {
    /// The payload without padding. `None` if the padding is longer than the frame.
    fn data(&self) -> Option<&'a [u8]> {
        if self.flags & PADDED == 0 {
            return Some(self.payload);
        }
        let (padding, rest) = self.payload.split_first()?;
        rest.get(..rest.len().checked_sub(usize::from(*padding))?)
    }
}

/// Received bytes, as frames.
struct Incoming {
    bytes: Vec<u8>,
    read: usize,
}

impl Incoming {
    /// The next frame, if it is complete.
    fn frame(&mut self) -> Option<Frame<'_>> {
        let (header, rest) = self.bytes[self.read..].split_first_chunk::<FRAME_HEADER_BYTES>()?;
        let length = length_of(header);
        let payload = rest.get(..length)?;
        self.read += FRAME_HEADER_BYTES + length;
        Some(Frame { kind: header[3], flags: header[4], payload })
    }

    /// Waits for more bytes. Returns false if there will be no complete frame: the peer disconnected, the time is over, or a frame is too
    /// large.
    fn fill(&mut self, stream: &mut BlockingStream, unsent: &mut Vec<u8>, until: Instant) -> io::Result<bool> {
        self.bytes.drain(..self.read);
        self.read = 0;
        let too_large = self.bytes.first_chunk::<FRAME_HEADER_BYTES>().is_some_and(|h| length_of(h) > FRAME_BYTES_MAX);
        if too_large {
            return Ok(false);
        }
        let mut some = [0; 4 * FRAME_BYTES_MAX];
        let until = until.min(Instant::now() + SILENCE_MAX);
        let mut has_pinged = false;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Ok(false);
            }
            stream.socket.set_read_timeout(Some(if has_pinged { left } else { left.min(PING_AFTER) }))?;
            match stream.read(&mut some) {
                Ok(0) => return Ok(false),
                Ok(count) => {
                    self.bytes.extend_from_slice(&some[..count]);
                    return Ok(true);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock && !has_pinged => {
                    has_pinged = true;
                    push_frame(unsent, PING, 0, 0, &[0; 8]);
                    stream.write_all(unsent)?;
                    unsent.clear();
                }
                Err(error) => return Err(error),
            }
        }
    }
}

fn length_of(header: &[u8; FRAME_HEADER_BYTES]) -> usize {
    usize::from(header[0]) << 16 | usize::from(header[1]) << 8 | usize::from(header[2])
}

enum Completeness {
    Message(usize),
    NotYet,
    TooLarge,
}

/// Whether `bytes` start with a complete gRPC message. A compressed message counts as too large, because we did not ask for one.
fn complete(bytes: &[u8]) -> Completeness {
    let Some((header, rest)) = bytes.split_first_chunk::<MESSAGE_HEADER_BYTES>() else { return Completeness::NotYet };
    let length = u32::from_be_bytes([header[1], header[2], header[3], header[4]]) as usize;
    match length {
        length if header[0] != 0 || length > REPLY_BYTES_MAX => Completeness::TooLarge,
        length if rest.len() < length => Completeness::NotYet,
        length => Completeness::Message(length),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::Blocking;
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};

    fn connect(address: String) -> BlockingStream {
        BlockingStream::open(TcpStream::connect(address).expect("it listens"), &Blocking::Plain).unwrap()
    }

    /// The result of a call to a peer that sends these frames and then waits for the end.
    fn result_of(frames: &[(u8, u8, &[u8])]) -> CallResult {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = listener.local_addr().expect("it has one").to_string();
        let mut out = Vec::new();
        frames.iter().for_each(|(kind, flags, payload)| push_frame(&mut out, *kind, *flags, 1, payload));
        let peer = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("a client");
            stream.write_all(&out).expect("it is read");
            let _ = stream.shutdown(std::net::Shutdown::Write);
            let mut asked = Vec::new();
            let _reset = stream.read_to_end(&mut asked);
            asked
        });
        let signed = Signed { credential: b"c".to_vec().into(), request: b"r".to_vec().into(), age_ms: None };
        let result = call(connect(address), &signed, Duration::from_secs(20));
        assert!(peer.join().expect("it ends").starts_with(PREFACE));
        result
    }

    /// An empty reply: its message has no bytes.
    const EMPTY: &[u8] = &[0, 0, 0, 0, 0];

    #[test]
    fn a_message_is_found_among_other_frames() {
        let padded: &[u8] = &[2, 0, 0, 0, 9, 9];
        let said = [(SETTINGS_FRAME, 0, &b""[..]), (HEADERS_FRAME, END_HEADERS, b"\xff"), (DATA, PADDED, padded)];
        let rest = [(PING, 0, &b"12345678"[..]), (0x77, 0, b"unknown"), (DATA, END_STREAM, &EMPTY[..2])];
        assert_eq!(result_of(&[said, rest].concat()), CallResult::Answer(Reply::default()));
    }

    #[test]
    fn a_hanging_peer_is_given_up_soon() {
        let hanging = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = hanging.local_addr().expect("it has one").to_string();
        let signed = Signed { credential: b"c".to_vec().into(), request: b"r".to_vec().into(), age_ms: None };
        let (begun, answer_max) = (Instant::now(), Duration::from_secs(600));
        assert_eq!(call(connect(address), &signed, answer_max), CallResult::Silent);
        assert!(begun.elapsed() < answer_max / 2, "a hanging peer sends no settings");
    }

    #[test]
    fn other_frames_are_no_answer() {
        let trailers = (HEADERS_FRAME, END_HEADERS | END_STREAM, &b"\x88"[..]);
        assert_eq!(result_of(&[trailers]), CallResult::Silent, "a status alone");
        assert_eq!(result_of(&[(DATA, END_STREAM, &EMPTY[..3])]), CallResult::Silent, "cut off");
        assert_eq!(result_of(&[(RST_STREAM, 0, &[0; 4])]), CallResult::Silent);
        assert_eq!(result_of(&[(GOAWAY, 0, &[0; 8])]), CallResult::Silent);
        assert_eq!(result_of(&[(DATA, PADDED, &[200, 0])]), CallResult::Silent, "more padding than frame");
        assert_eq!(result_of(&[(DATA, 0, &[1, 0, 0, 0, 0])]), CallResult::Silent, "compressed");
        assert_eq!(
            result_of(&[(DATA, 0, &[0, 0xff, 0xff, 0xff, 0xff])]),
            CallResult::Silent,
            "longer than a reply may be"
        );
        assert_eq!(
            result_of(&[(DATA, 0, &[7; FRAME_BYTES_MAX + 1])]),
            CallResult::Silent,
            "a frame that we did not allow"
        );
        assert_eq!(result_of(&[]), CallResult::Silent);
    }
}
