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

# licence_files FOLDER: also those of the C libraries in it. Of a choice between GPL and another licence, Muster takes the
# other one: RocksDB's COPYING is the GPL, and LZ4's library has a BSD licence of its own.
licence_files() {
  find "$1" -type f \( -iname 'licen[sc]e*' -o -iname 'copying*' -o -iname 'notice*' -o -iname 'copyright*' \) \
    -not -name '*.rs' -not -path '*/rocksdb/COPYING' -not -path '*/snappy/*' -not -path '*/test*/*' | sort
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
      sum=$(tr -d '[:space:]' <"$file" | cksum)
      if [ -n "${first_with[$sum]:-}" ]; then
        echo "-------- ${file#"$folder"/}: the same as ${first_with[$sum]}"
      else
        first_with[$sum]="${file#"$folder"/} of $name"
        echo "-------- ${file#"$folder"/}" && cat "$file"
      fi
    done < <(licence_files "$folder")
  done <<<"$list"
}
