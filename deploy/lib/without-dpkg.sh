# Looks for the files of packages on a system that is not Debian. It installs nothing. Sourced by packages.sh.
# shellcheck shell=bash

# need_files_of PACKAGE...: names all that is missing, and exits then. Sets ROCKSDB_LIB_DIR to the library that it finds.
need_files_of() {
  local name lacking missing=()
  for name in "$@"; do
    if [ "$name" = librocksdb-dev ]; then find_rocksdb; fi
    lacking=$(lack_of "$name")
    [ -z "$lacking" ] || missing+=("  $lacking (Debian: ${name/#libclang/libclang-dev})")
  done
  [ ${#missing[@]} -ne 0 ] || return 0
  echo "This system has no dpkg, so nothing is installed. These are missing:" >&2
  printf '%s\n' "${missing[@]}" >&2
  exit 1
}

# lack_of PACKAGE: prints what the system lacks of it. The tests that need another package look for its files themselves.
lack_of() {
  case $1 in
    gcc) has_program cc || echo "a C compiler, cc" ;;
    libc6-dev) ! has_program cc || cc -x c -o /dev/null - <<<$'#include <stdio.h>\nint main(void) { return 0; }' 2>/dev/null ||
      echo "the headers of the C library" ;;
    g++) ! has_program cc || [ -e "$(cc -print-file-name=libstdc++.so)" ] || echo "libstdc++.so, for the linker" ;;
    librocksdb-dev) [ -n "${ROCKSDB_COMPILE:-}" ] || [ -e "${ROCKSDB_LIB_DIR:-}/librocksdb.so" ] ||
      echo "librocksdb.so of RocksDB 7.8 or newer, in ${ROCKSDB_LIB_DIR:-the usual places or in ROCKSDB_LIB_DIR}" ;;
    libclang) has_libclang || echo "libclang.so, in the usual places or in LIBCLANG_PATH" ;;
    libmunge2) folder_of_library libmunge.so.2 >/dev/null || echo "the library libmunge.so.2" ;;
    libhwloc15) folder_of_library libhwloc.so.15 >/dev/null || echo "the library libhwloc.so.15" ;;
    munge) lack_of_program munged ;;
    nodejs) lack_of_program node ;;
    iproute2) lack_of_program ip ;;
    nftables) lack_of_program nft ;;
    procps) lack_of_program ps ;;
    npm | jq | curl | openssl) lack_of_program "$1" ;;
  esac
}

has_program() { PATH=$PATH:/usr/sbin:/sbin command -v "$1" >/dev/null; }
lack_of_program() { has_program "$1" || echo "the program $1"; }

find_rocksdb() {
  local folder
  if [ -z "${ROCKSDB_LIB_DIR:-}" ] && folder=$(folder_of_library librocksdb.so); then export ROCKSDB_LIB_DIR=$folder; fi
}

# folder_of_library FILE: where the dynamic linker finds it.
folder_of_library() {
  local folder folders
  IFS=: read -ra folders <<<"${LD_LIBRARY_PATH:-}"
  mapfile -t -O ${#folders[@]} folders < <(PATH=$PATH:/usr/sbin:/sbin ldconfig -p 2>/dev/null | sed -n 's|.* => \(.*\)/.*|\1|p' | sort -u)
  for folder in "${folders[@]}"; do
    if [ -e "$folder/$1" ]; then realpath "$folder" && return; fi
  done
  return 1
}

# These are the places in which the crate clang-sys looks.
has_libclang() {
  local folder folders
  IFS=: read -ra folders <<<"${LD_LIBRARY_PATH:-}"
  [ ! -f "${LIBCLANG_PATH:-}" ] || return 0
  for folder in "${LIBCLANG_PATH:-/usr/lib}" "${folders[@]}" /usr/{,local/}lib*{,/*,/*/*} /usr/local/llvm*/lib*; do
    if compgen -G "$folder/libclang.so*" >/dev/null || compgen -G "$folder/libclang-[0-9]*.so*" >/dev/null; then return 0; fi
  done
  return 1
}
