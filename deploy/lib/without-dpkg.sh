# Looks for the files of packages on a system that is not Debian. It installs nothing. Sourced by packages.sh.
# shellcheck shell=bash

ROCKSDB_OLDEST=7.8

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
    librocksdb-dev) has_rocksdb ||
      echo "librocksdb.so of RocksDB $ROCKSDB_OLDEST or newer, in ${ROCKSDB_LIB_DIR:-the usual places or in ROCKSDB_LIB_DIR}" ;;
    libclang) has_libclang || echo "libclang.so, in ${LIBCLANG_PATH:-the usual places or in LIBCLANG_PATH}" ;;
    libmunge2) folder_of_library libmunge.so.2 >/dev/null || echo "the library libmunge.so.2" ;;
    libhwloc15) folder_of_library libhwloc.so.15 >/dev/null || echo "the library libhwloc.so.15" ;;
    munge) lack_of_program munged ;;
    iproute2) lack_of_program ip ;;
    nftables) lack_of_program nft ;;
    procps) lack_of_program ps ;;
    openipmi) lack_of_program ipmi_sim ;;
    fence-agents) lack_of_program fence_ipmilan ;;
    jq | curl | openssl | ipmitool | debootstrap) lack_of_program "$1" ;;
  esac
}

has_program() { PATH=$PATH:/usr/sbin:/sbin command -v "$1" >/dev/null; }
lack_of_program() { has_program "$1" || echo "the program $1"; }

find_rocksdb() {
  local folder
  if [ -n "${ROCKSDB_LIB_DIR:-}" ]; then
    # The programs must find the library again when they start.
    export LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$ROCKSDB_LIB_DIR
  elif folder=$(folder_of_library librocksdb.so); then
    export ROCKSDB_LIB_DIR=$folder
  fi
}

# librocksdb.so is a link to a file such as librocksdb.so.7.8.3. A library whose name has no version is accepted.
has_rocksdb() {
  local file
  [ -z "${ROCKSDB_COMPILE:-}" ] || return 0
  [ -z "${ROCKSDB_STATIC:-}" ] || [ ! -e "${ROCKSDB_LIB_DIR:-}/librocksdb.a" ] || return 0
  file=$(realpath -qe "${ROCKSDB_LIB_DIR:-}/librocksdb.so") || return 1
  [[ $file =~ \.so\.([0-9]+\.[0-9.]+)$ ]] || return 0
  printf '%s\n' "$ROCKSDB_OLDEST" "${BASH_REMATCH[1]}" | sort --version-sort --check=quiet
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
  local folder folders prefix
  [ ! -f "${LIBCLANG_PATH:-}" ] || return 0
  if [ -n "${LIBCLANG_PATH:-}" ]; then
    folders=("$LIBCLANG_PATH")
  else
    IFS=: read -ra folders <<<"${LD_LIBRARY_PATH:-}:${LIBRARY_PATH:-}"
    if prefix=$("${LLVM_CONFIG_PATH:-llvm-config}" --prefix 2>/dev/null); then folders+=("$prefix"/{bin,lib,lib64}); fi
    folders+=(/usr/{,local/}lib*{,/*,/*/*} /usr/local/llvm*/lib*)
  fi
  for folder in "${folders[@]}"; do
    if compgen -G "$folder/libclang.so*" >/dev/null || compgen -G "$folder/libclang-[0-9]*.so*" >/dev/null; then return 0; fi
  done
  return 1
}
