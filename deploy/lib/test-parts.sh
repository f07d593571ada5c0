# The parts of deploy/test, which prints the comment of each as its help. Sourced at the top of the repository.
# shellcheck shell=bash

# packages: only installs the Debian packages of all parts
part_packages() { want_all_packages; }

# format: cargo fmt
part_format() {
  if cargo fmt --version >/dev/null 2>&1; then cargo fmt --all --check; else echo "not tried: format: it needs rustfmt"; fi
}

# quick: the Rust tests without the simulation and the real processes, not optimised
part_quick() { cargo test --locked --workspace --exclude muster-chaos-tests --no-fail-fast; }

# rust: all Rust tests but the simulation
part_rust() {
  local programs
  programs=$(cargo metadata --no-deps --format-version 1 |
    jq -r '.packages[].targets[] | select(.test and (.kind[0] | endswith("lib") | not) and .name != "simulation") | "--\(.kind[0])=\(.name)"') ||
    return
  # shellcheck disable=SC2086 # a word for each program
  rust_tests --lib $programs
}

# simulation: its stories, and some seeds of each kind
part_simulation() { rust_tests --test simulation; }

# seeds: the simulation without its stories
part_seeds() { rust_tests --test simulation -- --skip stories::; }

# seed-sample: only the seeds of the usual faults
part_seed_sample() { rust_tests --test simulation -- promises_hold_under_faults; }

# other-seeds: those of the other kinds, and those that once found a problem
part_other_seeds() { rust_tests --test simulation -- --skip stories:: --skip promises_hold_under_faults; }

# stories: only the stories of the simulation
part_stories() { rust_tests --test simulation -- stories::; }

# demo: deploy/demo, and that its stop leaves nothing behind
part_demo() {
  local ended
  # A demo that the caller has started stays as it is.
  export MUSTER_DEMO_DIR
  MUSTER_DEMO_DIR=$(mktemp -u -t muster-demo.XXXXXX)
  deploy/demo --keep && deploy/lib/check-stop
  ended=$?
  deploy/demo stop
  [ $ended -ne 0 ] || rm -rf "$MUSTER_DEMO_DIR"
  return $ended
}

# sample: the scenarios that scenarios/sample names
part_sample() { scenarios/run --kill-leader-once --one-controller --sample; }

# scenarios: the other usual scenarios apart from the slow ones, each with one killed leader
part_scenarios() { scenarios/run --kill-leader-once --one-controller --without-sample --without-slow; }

# lint: clippy, shellcheck, pyflakes and mypy
part_lint() { if_installed lint shellcheck pyflakes3 mypy -- deploy/lint; }

# web-lint: tsc, eslint and prettier
part_web_lint() { deploy/web check; }

# first-hour: install.md and upgrade.md, on hosts with systemd
part_first_hour() { if [ "$(id -u)" -eq 0 ]; then deploy/first-hour; else echo "not tried: first-hour: it needs root"; fi; }

# matrix-keys: each key of the configuration has a place in the matrix of faults
part_matrix_keys() { scenarios/matrix/check-keys; }

# matrix-sample: some cells of the matrix of faults
part_matrix_sample() { scenarios/matrix/run --sample; }

# matrix: all its cells
part_matrix() { scenarios/matrix/run; }

# browser-sample: the short scenario of the web page
part_browser_sample() { scenarios/run scenarios/web/short.sh; }

# browser: all scenarios of the web page
part_browser() { scenarios/run --jobs 1 scenarios/web; }

# killed-leaders: the usual scenarios, with a leader killed after each step
part_killed_leaders() { scenarios/run --kill-leader; }

# late-return: the usual scenarios, with a killed leader that returns late
part_late_return() { scenarios/run --kill-leader-once --one-controller --late-return 8; }

# calm: the usual scenarios, without a kill
part_calm() { scenarios/run; }

# conditions: every condition of every verb that changes something
part_conditions() { CONDITIONS=--all SECONDS_MAX=1800 scenarios/run scenarios/reports/conditions.sh; }

# advice: the scenarios of advice/, doctor/ and vendors/
part_advice() { scenarios/run scenarios/advice scenarios/doctor scenarios/vendors; }

# inside: muster inside, in a real Slurm
part_inside() { scenarios/run scenarios/inside/in-slurm; }

# hosts: the packages on guests of qemu
part_hosts() { scenarios/site/run; }

# bridge: the tests and the linter of the bridge
part_bridge() { deploy/check-bridge lint; }

# clients: other projects' tools, installed from PyPI. It runs only if it is named
part_clients() {
  want_packages "${PACKAGES_CLIENTS[@]}"
  scenarios/clients/install && scenarios/run --jobs "$(nproc)" scenarios/clients
}

# gpu: on this host's NVIDIA GPU, with PyTorch. It runs only if it is named, and provokes Xid errors only with MUSTER_GPU_XID=yes
part_gpu() { scenarios/run --jobs 1 scenarios/gpu; }

# endurance: two storms of ten minutes with new seeds. It runs only if it is named
part_endurance() {
  local first=${MUSTER_FIRST_SEED:-$SRANDOM} seed failed=0
  # Only one of the two sites has fencing, and only one has cgroups.
  for seed in "$first" $((first ^ 5)); do
    chaos-tests/endurance/endurance.py storm --seed "$seed" --seconds 600
    case $? in
      0) ;;
      77) echo "not tried: endurance: it needs root, ip, nft and munged" && return ;;
      *) failed=1 ;;
    esac
  done
  return $failed
}

# The tests alone would not build the shared libraries. The examples are benchmarks, which clippy compiles.
build_all() { rust_tests --no-run --tests && cargo build --locked --profile checked -p muster-drmaa -p muster-pmi -p muster-nss; }

rust_tests() { cargo test --locked --profile checked --workspace --no-fail-fast "$@"; }

# if_installed PART PROGRAM... -- COMMAND...
if_installed() {
  local name=$1
  while shift && [ "$1" != -- ]; do
    command -v "$1" >/dev/null || { echo "not tried: $name: it needs $1" && return; }
  done
  "${@:2}"
}
