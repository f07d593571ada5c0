//! The database `group`: the groups of the step's user, each with that user as its only member.

use std::ffi::{CStr, c_char, c_int, c_long, c_void};

use crate::answer::{Buffer, Cursor, Entry, Status, answer};
use crate::step;

static CURSOR: Cursor = Cursor::new();

unsafe extern "C" {
    fn realloc(old: *mut c_void, bytes: usize) -> *mut c_void;
}

/// `struct group`.
#[repr(C)]
struct GroupRecord {
    name: *mut c_char,
    password: *mut c_char,
    gid: u32,
    members: *mut *mut c_char,
}

struct Group {
    name: String,
    gid: u32,
    member: String,
}

impl Group {
    fn parse(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split(':').collect();
        let [name, _, gid, member] = fields[..] else { return None };
        Some(Self { name: name.to_owned(), gid: gid.parse().ok()?, member: member.to_owned() })
    }
}

impl Entry for Group {
    type Record = GroupRecord;

    fn store(&self, buffer: &mut Buffer) -> Option<GroupRecord> {
        Some(GroupRecord {
            name: buffer.text(&self.name)?,
            password: buffer.text("*")?,
            gid: self.gid,
            members: buffer.list_of(&self.member)?,
        })
    }
}

fn groups() -> Vec<Group> {
    step::lines("Groups:").iter().filter_map(|line| Group::parse(line)).collect()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_getgrnam_r(
    name: *const c_char,
    record: *mut GroupRecord,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    // SAFETY: see the crate.
    let name = unsafe { CStr::from_ptr(name) }.to_bytes();
    let found = groups().into_iter().find(|group| group.name.as_bytes() == name);
    // SAFETY: see the crate.
    unsafe { answer(found, record, buffer, length, errno) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_getgrgid_r(
    gid: u32,
    record: *mut GroupRecord,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    let found = groups().into_iter().find(|group| group.gid == gid);
    // SAFETY: see the crate.
    unsafe { answer(found, record, buffer, length, errno) }
}

#[unsafe(no_mangle)]
extern "C" fn _nss_slurm_setgrent(_stay_open: c_int) -> Status {
    CURSOR.rewind()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_getgrent_r(
    record: *mut GroupRecord,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    // SAFETY: see the crate.
    CURSOR.next(groups(), |group| unsafe { answer(group, record, buffer, length, errno) })
}

#[unsafe(no_mangle)]
extern "C" fn _nss_slurm_endgrent() -> Status {
    CURSOR.rewind()
}

/// Appends the user's groups to a list, for getgrouplist(3). Without this function glibc would enumerate the groups, and so move
/// the cursor under a caller of getgrent(3). The list has `count` entries and room for `capacity`. A positive `limit` bounds both.
#[unsafe(no_mangle)]
unsafe extern "C" fn _nss_slurm_initgroups_dyn(
    user: *const c_char,
    primary_gid: u32,
    count: &mut c_long,
    capacity: &mut c_long,
    list: &mut *mut u32,
    limit: c_long,
    _errno: *mut c_int,
) -> Status {
    // SAFETY: see the crate.
    let user = unsafe { CStr::from_ptr(user) }.to_bytes();
    let mut groups = groups();
    groups.retain(|group| group.member.as_bytes() == user);
    if groups.is_empty() {
        return Status::NotFound;
    }
    for group in groups.iter().filter(|group| group.gid != primary_gid) {
        if limit > 0 && *count >= limit {
            break;
        }
        if *count == *capacity {
            // SAFETY: glibc has made the list with malloc(3).
            let longer = unsafe { realloc(list.cast(), (*capacity as usize + 1) * size_of::<u32>()) };
            if longer.is_null() {
                return Status::TryAgain;
            }
            *list = longer.cast();
            *capacity += 1;
        }
        // SAFETY: the list has room for more than `count` entries.
        unsafe { list.add(*count as usize).write(group.gid) };
        *count += 1;
    }
    Status::Success
}
