# The file `copyright` of a package: Muster's licence, and the notices of all that its programs link.
# Sourced by deploy/release.
# shellcheck shell=bash

# crates PACKAGE...: "NAME VERSION<tab>LICENCE<tab>AUTHORS<tab>FOLDER" of each crate from elsewhere that these link.
crates() {
  local host linked
  host=$(rustc --print host-tuple)
  linked=$(cargo tree --locked --edges normal,no-proc-macro --prefix none --format '{p}' "${@/#/--package=}" |
    awk '{ print $1, substr($2, 2) }' | sort -u)
  cargo metadata --locked --format-version 1 --filter-platform "$host" | jq -r --arg linked "$linked" '
    .packages[] | select(.source and ("\(.name) \(.version)" | IN($linked | split("\n")[])))
    | ["\(.name) \(.version)", .license // "-", (.authors | join(", ") | sub("^$"; "-")), (.manifest_path | sub("/Cargo.toml$"; ""))]
    | @tsv'
}

# licence_files FOLDER: also those of the C libraries in it. RocksDB offers the GPL or Apache-2.0, and Muster takes the
# latter. Of LZ4, only the folder lib is linked.
licence_files() {
  find "$1" -type f \( -iname 'licen[sc]e*' -o -iname 'copying*' -o -iname 'notice*' -o -iname 'copyright*' \) \
    -not -name '*.rs' -not -name '*GPL*' -printf '%P\n' |
    awk '!/^(rocksdb\/COPYING|snappy\/|liblz4\/)|(^|\/)tests?\// || /^liblz4\/lib\//' | sort
}

# The libraries of the web page, if it is built. web/build.js puts their licences into the script's first comment.
web_notices() {
  [ -e "$ROOT/web/dist/index.html" ] || return 0
  sed -n '1s/.*//; /^\*\//q; p' "$ROOT"/web/dist/assets/*.js
}

# Lua is compiled from a crate that only the build uses. Its notice is at the end of its header.
lua_notice() {
  local manifest
  manifest=$(cd "$ROOT" && cargo metadata --locked --format-version 1 --filter-platform "$(rustc --print host-tuple)" |
    jq -r '.packages[] | select(.name == "lua-src") | .manifest_path')
  printf '\n%s\n' "======== Lua 5.4" "Licence: MIT"
  sed -n '/^\* Copyright (C)/,/^\*\*/{/^\*\*/d; s/^\* \?//p}' "${manifest%/*}"/lua-5.4.*/lua.h
}

# write_notices PACKAGE...: prints the file for the programs of these cargo packages. Equal texts stand once.
write_notices() {
  local name licence authors folder file sum list
  local -A first_with=()
  printf '%s\n' "Muster" "Licence: Apache-2.0" ""
  cat "$ROOT/LICENSE"
  [ $# -gt 0 ] || return 0
  printf '\n%s\n' "======== The Rust standard library" "Licence: MIT OR Apache-2.0" "Copyright: The Rust Project Contributors" \
    "======== libc++, libc++abi, libunwind and compiler-rt of LLVM, in release builds" "Licence: Apache-2.0 WITH LLVM-exception"
  list=$(cd "$ROOT" && crates "$@")
  while IFS=$'\t' read -r name licence authors folder; do
    printf '\n======== %s\nLicence: %s\n' "$name" "$licence"
    [ "$authors" = - ] || echo "Authors: $authors"
    while read -r file; do
      sum=$(tr -d '[:space:]' <"$folder/$file" | cksum)
      if [ -n "${first_with[$sum]:-}" ]; then
        echo "-------- $file: the same as ${first_with[$sum]}"
      else
        first_with[$sum]="$file of $name"
        echo "-------- $file" && cat "$folder/$file" && echo
      fi
    done < <(licence_files "$folder")
    [ -n "$(licence_files "$folder")" ] || echo "The crate has no licence file. This file has the standard texts of its licences."
  done <<<"$list"
  [[ $list != *mlua-sys* ]] || lua_notice
  [ "$1" != muster-controller ] || web_notices
}
