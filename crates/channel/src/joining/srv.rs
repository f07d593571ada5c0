//! Finds the controllers in the DNS records `_slurmctld._tcp`, as Slurm's configless mode does. The formats are those of RFC 1035,
//! section 4, and RFC 2782.

use std::ffi::{CStr, c_char, c_int};
use std::fs;
use std::io::ErrorKind;

use libloading::Library;

use crate::Home;

/// The resolver adds the domains of resolv.conf.
const NAME: &CStr = c"_slurmctld._tcp";
const CLASS_INTERNET: u16 = 1;
const TYPE_SRV: u16 = 33;
const HEADER_BYTES: usize = 12;
/// No message of DNS is longer.
const MESSAGE_BYTES_MAX: usize = 65_535;
/// A name has at most 127 labels, and a pointer before each. Pointers that form a circle reach this limit.
const NAME_PARTS_MAX: usize = 256;

/// Returns `HOST:PORT,…` as `--conf-server` takes it, the lowest priority value first. `None` if there is no record, or if the host
/// has a slurm.conf or a copy of one: DNS is only the last resort. It waits for as long as resolv.conf says.
#[must_use]
pub fn conf_servers_in_dns(home: &Home) -> Option<String> {
    let has_no_file = fs::symlink_metadata(home.slurm_conf()).is_err_and(|e| e.kind() == ErrorKind::NotFound);
    if !has_no_file {
        return None;
    }
    let servers = servers_in(&ask_resolver()?)?;
    if servers.is_empty() { None } else { Some(servers.join(",")) }
}

fn ask_resolver() -> Option<Vec<u8>> {
    type Search = unsafe extern "C" fn(*const c_char, c_int, c_int, *mut u8, c_int) -> c_int;
    let mut message = vec![0; MESSAGE_BYTES_MAX];
    // SAFETY: the signature is that of res_search(3), and the buffer has the length that is passed with it.
    let length = unsafe {
        let library = Library::new("libresolv.so.2").ok()?;
        // Before glibc 2.34 the function has the second name.
        let search =
            library.get::<Search>(b"res_search\0").or_else(|_| library.get::<Search>(b"__res_search\0")).ok()?;
        search(NAME.as_ptr(), CLASS_INTERNET.into(), TYPE_SRV.into(), message.as_mut_ptr(), MESSAGE_BYTES_MAX as c_int)
    };
    message.truncate(usize::try_from(length).ok()?);
    Some(message)
}

/// `None` if the message cannot be decoded.
fn servers_in(message: &[u8]) -> Option<Vec<String>> {
    let number = |at: usize| Some(u16::from_be_bytes([*message.get(at)?, *message.get(at + 1)?]));
    let (questions, answers) = (number(4)?, number(6)?);
    let mut at = HEADER_BYTES;
    for _ in 0..questions {
        // Type and class follow the name.
        at = name_at(message, at)?.1 + 4;
    }
    let mut servers = Vec::new();
    for _ in 0..answers {
        // Type, class, time to live and the length of the data follow the name.
        let fields = name_at(message, at)?.1;
        let data = fields + 10;
        if number(fields)? == TYPE_SRV {
            let (priority, port, host) = (number(data)?, number(data + 4)?, name_at(message, data + 6)?.0);
            // The empty name says that there is no such service.
            if !host.is_empty() {
                servers.push((priority, format!("{host}:{port}")));
            }
        }
        at = data + usize::from(number(fields + 8)?);
    }
    servers.sort();
    Some(servers.into_iter().map(|(_, server)| server).collect())
}

/// Returns the name that begins at this position, and the position after it.
fn name_at(message: &[u8], mut at: usize) -> Option<(String, usize)> {
    let mut labels: Vec<&str> = Vec::new();
    let mut end = None;
    for _ in 0..NAME_PARTS_MAX {
        match usize::from(*message.get(at)?) {
            0 => return Some((labels.join("."), end.unwrap_or(at + 1))),
            pointer @ 0xc0.. => {
                end = end.or(Some(at + 2));
                at = (pointer - 0xc0) * 256 + usize::from(*message.get(at + 1)?);
            }
            length => {
                labels.push(str::from_utf8(message.get(at + 1..=at + length)?).ok()?);
                at += 1 + length;
            }
        }
    }
    None
}
