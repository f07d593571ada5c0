//! The database `passwd`: the user of the step.

use std::ffi::{CStr, c_char, c_int};

use crate::answer::{Buffer, Cursor, Entry, Status, answer};
use crate::step;

static CURSOR: Cursor = Cursor::new();

/// `struct passwd`.
#[repr(C)]
struct Passwd {
    name: *mut c_char,
    password: *mut c_char,
    uid: u32,
    gid: u32,
    gecos: *mut c_char,
    home: *mut c_char,
    shell: *mut c_char,
}

struct User {
    name: String,
    uid: u32,
    gid: u32,
    gecos: String,
    home: String,
    shell: String,
}

impl User {
    fn parse(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split(':').collect();
        let [name, _, uid, gid, gecos, home, shell] = fields[..] else { return None };
        Some(Self {
            name: name.to_owned(),
            uid: uid.parse().ok()?,
            gid: gid.parse().ok()?,
            gecos: gecos.to_owned(),
            home: home.to_owned(),
            shell: shell.to_owned(),
        })
    }
}

impl Entry for User {
    type Record = Passwd;

    fn store(&self, buffer: &mut Buffer) -> Option<Passwd> {
        Some(Passwd {
            name: buffer.text(&self.name)?,
            password: buffer.text("*")?,
            uid: self.uid,
            gid: self.gid,
            gecos: buffer.text(&self.gecos)?,
            home: buffer.text(&self.home)?,
            shell: buffer.text(&self.shell)?,
        })
    }
}

fn users() -> Vec<User> {
    step::lines("User:").iter().filter_map(|line| User::parse(line)).collect()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_getpwnam_r(
    name: *const c_char,
    record: *mut Passwd,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    // SAFETY: see the crate.
    let name = unsafe { CStr::from_ptr(name) }.to_bytes();
    let found = users().into_iter().find(|user| user.name.as_bytes() == name);
    // SAFETY: see the crate.
    unsafe { answer(found, record, buffer, length, errno) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_getpwuid_r(
    uid: u32,
    record: *mut Passwd,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    let found = users().into_iter().find(|user| user.uid == uid);
    // SAFETY: see the crate.
    unsafe { answer(found, record, buffer, length, errno) }
}

#[unsafe(no_mangle)]
extern "C" fn _nss_slurm_setpwent(_stay_open: c_int) -> Status {
    CURSOR.rewind()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_getpwent_r(
    record: *mut Passwd,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    // SAFETY: see the crate.
    CURSOR.next(users(), |user| unsafe { answer(user, record, buffer, length, errno) })
}

#[unsafe(no_mangle)]
extern "C" fn _nss_slurm_endpwent() -> Status {
    CURSOR.rewind()
}
