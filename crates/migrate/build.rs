//! Compiles the messages of format 1. Those that format 2 has kept come from `muster-proto`.

fn main() {
    println!("cargo:rerun-if-changed=format1.proto");
    let set = protox::compile(["format1.proto"], [".", "../proto"]).expect("format1.proto is valid protobuf");
    tonic_prost_build::configure()
        .build_client(false)
        .build_server(false)
        .bytes(".")
        .extern_path(".muster.durable", "::muster_proto::durable")
        .compile_fds(set)
        .expect("code generation writes to OUT_DIR");
}
