#!/bin/bash
# On a system without dpkg, deploy/demo and deploy/test install nothing. They name what is missing, and go on if all is there.
# Muster's own: docs/reference/tested.md
. "$(dirname "$0")/../lib/scenario.sh"
make_directory
cd "$WORK" || exit 1

mkdir tools old new static clang empty
for name in bash dirname realpath sed sort; do ln -s "$(command -v $name)" tools; done
touch old/librocksdb.so.6.11.4 new/librocksdb.so.10.2.1 static/librocksdb.a clang/libclang.so.19
ln -s librocksdb.so.6.11.4 old/librocksdb.so
ln -s librocksdb.so.10.2.1 new/librocksdb.so

# look_for PACKAGES [VARIABLE=VALUE]...: prints the folders in which the build and the programs get RocksDB.
look_for() {
  # shellcheck disable=SC2016 # the inner shell expands them
  run env -i PATH="$WORK/tools" "${@:2}" bash -c '. "$0" && need_packages $1 && echo "$ROCKSDB_LIB_DIR $LD_LIBRARY_PATH"' \
    "$SCENARIOS/../deploy/lib/packages.sh" "$1"
}

look_for 'gcc jq ipmitool'
expect 1 "$RC" "missing programs"
for lacking in 'a C compiler, cc (Debian: gcc)' 'the program jq' 'the program ipmitool'; do expect_part "$lacking" "$ERR"; done

look_for librocksdb-dev LD_LIBRARY_PATH="$WORK/new"
expect "0 $WORK/new $WORK/new" "$RC $OUT" "a RocksDB that the loader finds"
look_for librocksdb-dev ROCKSDB_LIB_DIR="$WORK/new"
expect "0 $WORK/new $WORK/new" "$RC $OUT" "a RocksDB in a folder of its own"
look_for librocksdb-dev ROCKSDB_LIB_DIR="$WORK/static" ROCKSDB_STATIC=1
expect 0 "$RC" "a static RocksDB"
look_for librocksdb-dev ROCKSDB_LIB_DIR="$WORK/old"
expect_part "RocksDB 7.8 or newer, in $WORK/old" "$ERR" "an old RocksDB"

look_for libclang LIBCLANG_PATH="$WORK/clang"
expect 0 "$RC" "a libclang in a folder of its own"
look_for libclang LIBCLANG_PATH="$WORK/empty" LD_LIBRARY_PATH="$WORK/clang"
expect_part "libclang.so, in $WORK/empty" "$ERR" "a wrong LIBCLANG_PATH, beside which the build looks nowhere"
