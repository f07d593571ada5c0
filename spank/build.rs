//! Compiles the functions that stable Rust cannot define.

fn main() {
    println!("cargo::rerun-if-changed=src/variadic.c");
    // Only plug-ins call them, so the linker would leave them out.
    cc::Build::new().file("src/variadic.c").link_lib_modifier("+whole-archive").compile("variadic");
}
