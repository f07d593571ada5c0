//! Compiles the functions that stable Rust cannot define, and a list for plug-ins.

fn main() {
    let files = ["src/variadic.c", "src/list.c"];
    files.iter().for_each(|file| println!("cargo::rerun-if-changed={file}"));
    // Only plug-ins call them, so the linker would leave them out.
    cc::Build::new().files(files).link_lib_modifier("+whole-archive").compile("variadic");
}
