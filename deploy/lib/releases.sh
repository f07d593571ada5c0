# The release beside which this checkout runs, and its build. Sourced at the top of the repository.
# shellcheck shell=bash

RELEASES=(0fb6215c)
# The newest feature level of each.
declare -A RELEASE_LEVELS=([0fb6215c]=14)
TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")

# full_commit NAME: prints its hash.
full_commit() {
  git rev-parse --verify --quiet "$1^{commit}" && return
  echo "no such commit: $1" >&2
  return 1
}

# level_of COMMIT: prints the feature level of the newest release that it contains.
level_of() {
  local release level=
  for release in "${RELEASES[@]}"; do
    if git merge-base --is-ancestor "$release" "$1"; then level=${RELEASE_LEVELS[$release]}; fi
  done
  echo "${level:?$1 is older than the last release, and cannot run beside this checkout}"
}

# build_release COMMIT OPTION...: builds the programs that these options of cargo name, and prints their folder.
build_release() {
  local folder=$TARGET/releases/$1
  echo "== building ${1:0:8}" >&2
  mkdir -p "$folder"
  git archive "$1" | tar -x -C "$folder" || return
  (cd "$folder" && CARGO_TARGET_DIR=target cargo build --locked --workspace "${@:2}") || return
  echo "$folder/target/debug"
}
