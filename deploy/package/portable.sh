# Builds programs that run on every supported distribution (docs/internals/upgrades.md#builds-and-packages). Sourced by
# deploy/release.
# zig compiles C and C++ for each architecture and links against the symbols of an old glibc.
# shellcheck shell=bash

# The oldest glibc of the supported distributions: that of RHEL 8.
GLIBC=2.28
# The objects into which RocksDB is compiled. Each takes about 2 GB of memory.
ROCKSDB_PARTS=12
CRC32C=deploy/package/crc32c.cc

zig() { python3 -m ziglang "$@"; }

# crate_folder NAME: where cargo unpacked the sources of that crate.
crate_folder() {
  cargo metadata --locked --format-version 1 | python3 -c '
import json, os, sys
print(*[os.path.dirname(p["manifest_path"]) for p in json.load(sys.stdin)["packages"] if p["name"] == sys.argv[1]])' "$1"
}

# build_rocksdb ARCH SOURCES FOLDER: makes FOLDER/librocksdb.a unless it exists. Many source files form one unit of
# translation, as in RocksDB's own `make unity.a`, because most of the time goes into the headers that they share.
build_rocksdb() {
  local arch=$1 sources=$2 folder=$3 lz4
  [ -e "$folder/librocksdb.a" ] && return
  lz4=$(crate_folder lz4-sys)/liblz4/lib
  mkdir -p "$folder"
  sed -e '/^$/d' -e 's,^util/build_version.cc,../build_version.cc,' -e 's/.*/#include "&"/' \
    "$sources/rocksdb_lib_sources.txt" > "$folder/all"
  split -n "l/$ROCKSDB_PARTS" -d --additional-suffix=.cc "$folder/all" "$folder/part"
  sed -i '\,"util/crc32c.cc",d' "$folder"/part[0-9]*.cc
  cp "$CRC32C" "$folder/part-crc32c.cc"
  local part
  for part in "$folder"/part*.cc; do [ -e "$part.o" ] || printf '%s\0' "$part"; done |
    xargs -0 -r -P "${CARGO_BUILD_JOBS:-$(nproc)}" -I{} python3 -m ziglang c++ -target "$arch-linux-gnu.$GLIBC" \
      -std=c++20 -O2 -g0 -w -fPIC -ffunction-sections -fdata-sections -include cstdint -include system_error \
      -DNDEBUG -DLZ4 -DOS_LINUX -DROCKSDB_PLATFORM_POSIX -DROCKSDB_LIB_IO_POSIX -DHAVE_ALIGNED_NEW -DHAVE_UINT128_EXTENSION \
      -DROCKSDB_FALLOCATE_PRESENT -DROCKSDB_RANGESYNC_PRESENT -DROCKSDB_SCHED_GETCPU_PRESENT -DROCKSDB_AUXV_GETAUXVAL_PRESENT \
      -I"$sources/rocksdb" -I"$sources/rocksdb/include" -I"$sources/rocksdb/third-party/gtest-1.8.1/fused-src" \
      -I"$lz4" -c {} -o {}.o || return
  zig ar rcs "$folder/librocksdb.new" "$folder"/part*.cc.o && mv "$folder/librocksdb.new" "$folder/librocksdb.a"
}

# build_programs ARCH FOLDER: builds the programs and copies them into FOLDER.
build_programs() {
  local arch=$1 folder=$2 target=${CARGO_TARGET_DIR:-$PWD/target} triple=$1-unknown-linux-gnu sources rocksdb
  sources=$(crate_folder librocksdb-sys)
  rocksdb=$target/rocksdb/${sources##*/}-$arch-$(cksum <"$CRC32C" | cut -d " " -f 1)
  build_rocksdb "$arch" "$sources" "$rocksdb" || return
  local build=(env "ROCKSDB_LIB_DIR=$rocksdb" ROCKSDB_STATIC=1 cargo zigbuild --locked --target "$triple.$GLIBC")
  "${build[@]}" --profile controller -p muster-controller || return
  "${build[@]}" --release -p muster-noded -p muster-migrate -p muster-drmaa -p muster-pmi -p muster-nss || return
  "${build[@]}" --profile cli -p muster-cli || return
  install -D -t "$folder" "$target/$triple"/{controller/muster-controller,release/{muster-{noded,migrate},lib{drmaa,pmi,nss_slurm}.so},cli/muster}
}
