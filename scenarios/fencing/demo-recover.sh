#!/bin/bash
# deploy/demo --recover: a job with --auto-resume outlives a crashed node, a lost GPU and a hang, on its own healthy nodes.
# docs/using/training.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"

mkdir "$DIR/log/demo"
MUSTER_BIN_DIR=$BIN MUSTER_DEMO_DIR=$DIR/log/demo "$SCENARIOS/../deploy/demo" --recover >"$DIR/log/demo.out" 2>&1
expect 0 $? "$(tail -n 1 "$DIR/log/demo.out")"
cd "$DIR/log/demo/recover/work" || exit 1
expect "1 n[1-3] / 2 n[1,3-4] / 3 n[1,4-5] / 4 n[1,4-5]" "$(cut -d' ' -f1,2 attempts | uniq | one_line)" "the runs"
expect "node n2 stopped answering / node n3 had a fault of a GPU / it made no progress within its --hang-timeout" \
  "$(sed -nE 's/.*Run [1-3] ended because ([^.(]*[^.( ]).* began after .*/\1/p' train.out | one_line)" "the output"
