//! Keeps a group from devices: by a list in version 1, and by an eBPF program in version 2. Both go by the numbers of a
//! device, so another file for the same device does not help. Constants are those of linux/bpf.h.

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;

use nix::errno::Errno;
use nix::libc;
use rustix::fs::{major, minor};

use super::files::write;
use crate::host::shortage::is_shortage;

const BPF_PROG_LOAD: libc::c_int = 5;
const BPF_PROG_ATTACH: libc::c_int = 8;
const BPF_PROG_TYPE_CGROUP_DEVICE: u32 = 15;
const BPF_CGROUP_DEVICE: u32 = 6;
/// The programs of outer groups hold too, and an inner group cannot replace this one.
const BPF_F_ALLOW_MULTI: u32 = 2;
const BPF_DEVCG_DEV_BLOCK: u32 = 1;
const BPF_DEVCG_DEV_CHAR: u32 = 2;

/// Operations of RFC 9669.
const LOAD_WORD: u8 = 0x61;
const AND: u8 = 0x57;
const SKIP_UNLESS_EQUAL: u8 = 0x55;
const SET: u8 = 0xb7;
const EXIT: u8 = 0x95;

struct Device {
    is_block: bool,
    major: u32,
    minor: u32,
}

/// `struct bpf_insn`.
#[repr(C)]
struct Instruction {
    operation: u8,
    registers: u8,
    offset: i16,
    value: u32,
}

/// The beginning of `union bpf_attr` for `BPF_PROG_LOAD`.
#[repr(C)]
struct Load {
    kind: u32,
    count: u32,
    instructions: u64,
    license: u64,
}

/// Files that are missing or no devices are left out: there is nothing to deny.
pub(super) fn deny(group: &Path, is_unified: bool, files: &[String]) -> io::Result<()> {
    let devices: Vec<Device> = files.iter().filter_map(|file| device(file)).collect();
    if is_unified && !devices.is_empty() {
        let named = |e| if is_shortage(&e) { e } else { io::Error::other(format!("eBPF device filter: {e}")) };
        return attach(group, &program(&devices)).map_err(named);
    }
    devices.iter().try_for_each(|Device { is_block, major, minor }| {
        write(group, "devices.deny", format!("{} {major}:{minor} rwm", if *is_block { 'b' } else { 'c' }))
    })
}

fn device(file: &str) -> Option<Device> {
    let about = fs::metadata(file).ok()?;
    let (is_block, number) = (about.file_type().is_block_device(), about.rdev());
    (is_block || about.file_type().is_char_device()).then(|| Device {
        is_block,
        major: major(number),
        minor: minor(number),
    })
}

/// Returns 0 for each of the devices, and 1 for any other. Register 1 points to `struct bpf_cgroup_dev_ctx`: the kind
/// of the device in the low half of the first word, then its two numbers.
fn program(denied: &[Device]) -> Vec<Instruction> {
    let one = |operation, to: u8, from: u8, offset, value| {
        let registers = if cfg!(target_endian = "little") { from << 4 | to } else { to << 4 | from };
        Instruction { operation, registers, offset, value }
    };
    let answer = |allowed| [one(SET, 0, 0, 0, allowed), one(EXIT, 0, 0, 0, 0)];
    let mut program = Vec::new();
    for device in denied {
        let kind = if device.is_block { BPF_DEVCG_DEV_BLOCK } else { BPF_DEVCG_DEV_CHAR };
        program.extend([one(LOAD_WORD, 2, 1, 0, 0), one(AND, 2, 0, 0, 0xffff), one(SKIP_UNLESS_EQUAL, 2, 0, 6, kind)]);
        program.extend([one(LOAD_WORD, 2, 1, 4, 0), one(SKIP_UNLESS_EQUAL, 2, 0, 4, device.major)]);
        program.extend([one(LOAD_WORD, 2, 1, 8, 0), one(SKIP_UNLESS_EQUAL, 2, 0, 2, device.minor)]);
        program.extend(answer(0));
    }
    program.extend(answer(1));
    program
}

/// The program stays for as long as the group.
fn attach(group: &Path, program: &[Instruction]) -> io::Result<()> {
    let (instructions, license) = (program.as_ptr() as u64, c"Apache-2.0".as_ptr() as u64);
    let load = Load { kind: BPF_PROG_TYPE_CGROUP_DEVICE, count: program.len() as u32, instructions, license };
    // SAFETY: the kernel only reads `load` and what it points to, and returns a new descriptor.
    let loaded = unsafe {
        let result = libc::syscall(libc::SYS_bpf, BPF_PROG_LOAD, &raw const load, size_of::<Load>());
        OwnedFd::from_raw_fd(Errno::result(result)? as i32)
    };
    let group = File::open(group)?;
    let attach = [group.as_raw_fd() as u32, loaded.as_raw_fd() as u32, BPF_CGROUP_DEVICE, BPF_F_ALLOW_MULTI];
    // SAFETY: the kernel only reads these four words.
    Errno::result(unsafe { libc::syscall(libc::SYS_bpf, BPF_PROG_ATTACH, attach.as_ptr(), size_of_val(&attach)) })?;
    Ok(())
}
