//! Lets the `rocksdb` crate link with the older RocksDB of a distribution.
//!
//! The crate is made for its own, current RocksDB. A program needs only the functions that it can reach, and RocksDB 7.8
//! has all of those but one: the destructor of options would free a write buffer manager. Muster never creates one. A
//! weak symbol stands in for that function, and gives way to the real one in a static library.

#[unsafe(no_mangle)]
extern "C" fn muster_keep_write_buffer_manager(_manager: *mut std::ffi::c_void) {}

std::arch::global_asm!(
    ".weak rocksdb_write_buffer_manager_destroy",
    ".set rocksdb_write_buffer_manager_destroy, {}",
    sym muster_keep_write_buffer_manager,
);
