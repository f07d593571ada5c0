//! Compiles a list for plug-ins.

fn main() {
    let file = "src/list.c";
    println!("cargo::rerun-if-changed={file}");
    // Only plug-ins call its functions, so the linker would leave them out.
    cc::Build::new().file(file).link_lib_modifier("+whole-archive").compile("list");
}
