//! Exports the symbols of `exports.map`, and lists the files of the web page for `src/web.rs`.
//!
//! The page is that in `web/dist`. Without it, as in `cargo install`, an optimised build makes its own if Node.js is installed.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io};

const WEB: &str = "../web";
/// What a build of the page reads.
const SOURCES: [&str; 6] = [".npmrc", "package.json", "package-lock.json", "tsconfig.json", "build.js", "src"];

fn main() -> io::Result<()> {
    // The repository has this folder. For a path that does not exist, cargo would run the script in every build.
    println!("cargo::rerun-if-changed={WEB}/dist");
    println!("cargo::rerun-if-changed=exports.map");
    println!("cargo::rustc-link-arg-bins=-rdynamic");
    println!("cargo::rustc-link-arg-bins=-Wl,--version-script={}", fs::canonicalize("exports.map")?.display());
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    let mut page = fs::canonicalize(WEB)?.join("dist");
    if !page.join("index.html").exists() && env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        match build_page(&out.join("web")) {
            Ok(built) => page = built,
            Err(why) => {
                println!("cargo::warning=The controller gets no web page, which needs Node.js 26 and npm: {why}");
                println!("cargo::rerun-if-env-changed=PATH");
            }
        }
    }
    let mut rows = Vec::new();
    if page.join("index.html").exists() {
        add_rows(&page, "", &mut rows)?;
    }
    rows.sort();
    fs::write(out.join("web_files.rs"), format!("[{}]", rows.join(",\n")))
}

/// Works in a copy, because a build script must not write into its sources. Returns the folder of the page.
fn build_page(copy: &Path) -> io::Result<PathBuf> {
    if copy.exists() {
        fs::remove_dir_all(copy)?;
    }
    fs::create_dir(copy)?;
    for name in SOURCES {
        println!("cargo::rerun-if-changed={WEB}/{name}");
    }
    run(Command::new("cp").arg("-R").args(SOURCES).arg(copy).current_dir(WEB))?;
    run(Command::new("npm").args(["ci", "--omit=dev"]).current_dir(copy))?;
    run(Command::new("npm").args(["run", "build"]).current_dir(copy))?;
    Ok(copy.join("dist"))
}

fn run(command: &mut Command) -> io::Result<()> {
    let status = command.stdin(Stdio::null()).stdout(io::stderr()).status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("{command:?} has ended with {status}"))) }
}

fn add_rows(page: &Path, folder: &str, rows: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(page.join(folder.trim_start_matches('/')))? {
        let entry = entry?;
        let path = format!("{folder}/{}", entry.file_name().display());
        if entry.path().is_dir() {
            add_rows(page, &path, rows)?;
        } else if !path.contains("/.") {
            rows.push(format!("({path:?}, include_bytes!({:?}))", entry.path()));
        }
    }
    Ok(())
}
