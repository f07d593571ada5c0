#!/bin/bash
# ConstrainDevices guards the GPUs that a dynamic node detects only if jobs can ask for them.
# docs/operating/dynamic-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
# A dynamic node has no certificate.
export SCENARIO_TLS=no
need cc
need_controllers memory
start_site confined MaxNodeCount=3 'PartitionName=all Nodes=ALL'
sed -i 's/^Name=/NodeName=n1 &/' "$DIR/etc/gres.conf"
confine ConstrainDevices=yes

cc -shared -fPIC -DTWO_GPUS -o libnvidia-ml.so.1 "$SCENARIOS/steps/gpu-library.c" || exit 1
mkdir "$DIR/devices"
mount --rbind /dev "$DIR/devices" && mount -t tmpfs -o mode=755 dev /dev || exit 1
ln -s "$DIR"/devices/* /dev/
for minor in 1 2; do mknod -m 666 /dev/nvidia$minor c 1 7; done

start_dynamic() { start "$1" "$BIN/muster-noded" -D -Z -N "$1" --conf "Port=701${1#d} RealMemory=1000"; }
access() { srun -Q -p all -w "$1" sh -c 'true 2>/dev/null </dev/nvidia1 && echo open || echo denied'; }

start_dynamic d1
LD_LIBRARY_PATH=$WORK start_dynamic d2
for node in d1 d2; do await 20 IDLE+DYNAMIC_NORM shown node $node State; done
expect denied "$(access d2)" "a node that was created with its GPUs"

kill "$(cat "$DIR/run/d1.pid")"
until_true 60 "the end of d1" is_gone d1 || exit 1
LD_LIBRARY_PATH=$WORK start_dynamic d1
expect "open (null)" "$(access d1) $(shown node d1 Gres)" "a node that was created without them"
