//! Exports the symbols of `exports.map`.

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=exports.map");
    println!("cargo::rustc-link-arg-bins=-rdynamic");
    println!("cargo::rustc-link-arg-bins=-Wl,--version-script={}", std::fs::canonicalize("exports.map")?.display());
    Ok(())
}
