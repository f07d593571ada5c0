//! Exports the symbols of `exports.map`, and lists the files of `web/dist` for `src/web.rs`. Without them, the controller is built without the web page.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

const PAGE: &str = "../web/dist";

fn main() -> io::Result<()> {
    // The repository has this folder. For a path that does not exist, cargo would run the script in every build.
    println!("cargo::rerun-if-changed={PAGE}");
    println!("cargo::rerun-if-changed=exports.map");
    println!("cargo::rustc-link-arg-bins=-rdynamic");
    println!("cargo::rustc-link-arg-bins=-Wl,--version-script={}", fs::canonicalize("exports.map")?.display());
    let mut rows = Vec::new();
    if Path::new(PAGE).join("index.html").exists() {
        add_rows("", &mut rows)?;
    }
    rows.sort();
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    fs::write(folder.join("web_files.rs"), format!("[{}]", rows.join(",\n")))
}

fn add_rows(folder: &str, rows: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(format!("{PAGE}{folder}"))? {
        let entry = entry?;
        let path = format!("{folder}/{}", entry.file_name().display());
        if entry.path().is_dir() {
            add_rows(&path, rows)?;
        } else if !path.contains("/.") {
            rows.push(format!(
                "({path:?}, include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/{PAGE}\", {path:?})))"
            ));
        }
    }
    Ok(())
}
