//! Finds what a plug-in takes from libslurm. That library may still be installed, but cannot talk to this cluster.

use std::path::Path;

use libloading::os::unix::Library;
use object::{File, Object, ObjectSection, ObjectSymbol};

/// The first of Slurm's symbols that this program lacks, if the plug-in is linked with libslurm. It runs none of its code.
/// `None` also for a damaged file, which the loader reports.
pub(crate) fn linked_symbol(plugin: &Path) -> Option<String> {
    let bytes = plugin.is_file().then(|| std::fs::read(plugin))?.ok()?;
    let file = File::parse(&*bytes).ok()?;
    let mut names = file.section_by_name(".dynstr")?.data().ok()?.split(|byte| *byte == 0);
    names.find(|name| name.starts_with(b"libslurm.so") || name.starts_with(b"libslurmfull"))?;
    // SAFETY: the address is not used.
    let is_missing = |name: &str| unsafe { Library::this().get::<*const u8>(name.as_bytes()) }.is_err();
    let needed = file.dynamic_symbols().filter(|it| it.is_undefined() && !it.is_weak());
    needed.filter_map(|it| it.name().ok()).find(|name| name.starts_with("slurm") && is_missing(name)).map(str::to_owned)
}
