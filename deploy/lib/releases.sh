# The releases of the present format, and their builds. Sourced at the top of the repository.
# shellcheck shell=bash

RELEASES=(66d767ac 167f93c4 fb217554 6112c32f 38c987f5 0fb6215c)
# The newest feature level of each.
declare -A RELEASE_LEVELS=([66d767ac]=3 [167f93c4]=10 [fb217554]=11 [6112c32f]=12 [38c987f5]=13 [0fb6215c]=14)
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
  echo "${level:?$1 has an older format, which needs muster-migrate}"
}

# build_release COMMIT OPTION...: builds the programs that these options of cargo name, and prints their folder.
build_release() {
  local folder=$TARGET/releases/$1
  echo "== building ${1:0:8}" >&2
  mkdir -p "$folder"
  git archive "$1" | tar -x -C "$folder" || return
  if [ ! -e "$folder/fuzz/logs" ]; then
    install -Dp -m 644 fuzz/logs/src/bin/apply-log.rs "$folder/model/src/bin/apply-log.rs"
  fi
  (cd "$folder" && CARGO_TARGET_DIR=target cargo build --locked --workspace "${@:2}") || return
  echo "$folder/target/debug"
}
