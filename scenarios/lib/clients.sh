# The site on which other projects' tools are tried. A scenario sources this file after scenario.sh.
# shellcheck shell=bash
# shellcheck source-path=SCRIPTDIR/..
. "$SCENARIOS/lib/rest.sh"

TOOLS=$(realpath -m "${MUSTER_CLIENTS_DIR:-${CARGO_TARGET_DIR:-$SCENARIOS/../target}/clients}")

# use_tool NAME: puts its virtual environment on PATH. A missing tool fails, so that no table lists a tool that was not tried.
use_tool() {
  local requirements
  requirements=$(sed -n "s/^$1 //p" "$SCENARIOS/clients/versions")
  expect "$requirements" "$(cat "$TOOLS/$1/installed" 2>/dev/null)" "run scenarios/clients/install"
  export VIRTUAL_ENV=$TOOLS/$1 PATH=$TOOLS/$1/bin:$PATH
}

# Four nodes with two GPUs each, the partitions debug and short, two licenses, the account test, and the REST API.
start_clients_site() {
  start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStorageTRES=gres/gpu Licenses=ansys:2,matlab:4 \
    'PartitionName=short Nodes=n[1-2] MaxTime=10'
  add_account test
  add_user root,alice,bob test
  cp "$SCENARIOS"/clients/programs/* .
  export HOME=$WORK USER=root SLURMRESTD_URL=$URL no_proxy='*'
}

# must_pass PROGRAM [ARGUMENT]...: runs a program of clients/programs. Its last lines are the reason of a failure.
must_pass() { python "$@" >"$DIR/log/$1.out" 2>&1 || wrong "$1: $(tail -n 4 "$DIR/log/$1.out")"; }
