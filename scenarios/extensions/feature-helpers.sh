#!/bin/bash
# A job that requests an inactive feature waits for a node without jobs, and starts when its helper reports the feature.
# helpers.conf(5); sbatch(1) --constraint. The refusals and the reason of a failed change are those of Slurm 26.05.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/extensions.sh"
start_site steps

cat >"$RECORDS/helper" <<'SCRIPT'
#!/bin/sh
cd "${0%/*}" || exit
[ $# != 0 ] || exec cat "mode.$SLURMD_NODENAME"
echo "$SLURMD_NODENAME $1" >>notes
while [ -e hang ]; do sleep 0.1; done
echo "$1" >"mode.$SLURMD_NODENAME"
SCRIPT
chmod +x "$RECORDS/helper"
echo a >"$RECORDS/mode.n1"
printf 'b\nunknown\n' >"$RECORDS/mode.n2"
helpers() {
  write_for_node helpers.conf "NodeName=n[1-2] Feature=a,b Helper=$RECORDS/helper Flags=rebootless" \
    "NodeName=n2 Feature=mig=on Helper=$RECORDS/helper" MutuallyExclusive=a,b AllowUserBoot=alice "$@"
}
node() { sinfo -h -p debug -n "$1" -o "$2"; }

echo NodeFeaturesPlugins=node_features/helpers >>"$SLURM_CONF"
echo Feature=a >"$DIR/etc/helpers.conf"
run scontrol reconfigure
expect_part 'helpers.conf:1:1: error: this line needs both Feature and Helper' "$ERR"
helpers ExecTime=100
await 15 'a,b,fast,intel,r1 a,fast,intel,r1' node n1 '%f %b'
await 15 'a,b,mig=on,fast,intel,r2 b,fast,intel,r2' node n2 '%f %b'
expect_part '"active_features":["a","fast","intel","r1"]' "$(scontrol --json show node n1 | tr -d ' \n')"
for features in '(a&b)|fast' '[a|b]' 'a*1'; do expect_refusal alice 'Invalid feature specification' -C "$features"; done
expect_refusal bob 'Invalid feature specification' -C mig=on

# An active feature is preferred, and does not change under a job.
submit alice -C b
await 15 'RUNNING n2' queued "$JOB" '%T %N'
first=$JOB
submit alice -N2 -C a
await_reason "$JOB" Resources
touch "$RECORDS/hang"
cancel "$first"
await 15 'n2 a' cat "$RECORDS/notes"

# A new leader does not call the helper again, and a new node daemon does. Other jobs wait for the change.
first=$JOB
submit bob -w n2
kill_leader
await 15 'CONFIGURING' queued "$first"
expect 'PENDING n2 a' "$(queued "$JOB") $(noted)"
restart_node n2
await 15 'n2 a' cat "$RECORDS/notes"
rm "$RECORDS/hang"
await_state "$first" RUNNING
await_state "$JOB" RUNNING
expect 'n2 a' "$(noted)"
cancel_all
await 15 idle node 'n[1-2]' %T

# A preferred feature is activated too. This one needs a reboot.
submit alice --prefer mig=on
await 15 'root mig=on' find "$RECORDS" -name 'reboot.*' -exec cat {} +
expect 'CONFIGURING n2 mig=on' "$(queued "$JOB") $(noted)"
echo another-boot >boot_id
mount --bind boot_id /proc/sys/kernel/random/boot_id
restart_node n2
await_state "$JOB" RUNNING
expect '0 mig=on,fast,intel,r2' "$(shown job "$JOB" Restarts) $(shown node n2 ActiveFeatures)"

# A query that fails drains the node until one succeeds.
rm "$RECORDS/mode.n1"
must scontrol reconfigure
await 15 "drained Failed to get node features: $RECORDS/helper: exit status: 1" node n1 '%T %E'
echo a >"$RECORDS/mode.n1"
helpers ExecTime=2
await 15 'idle a,fast,intel,r1' node n1 '%T %b'

touch "$RECORDS/hang"
submit alice -C b
await 20 "drained Failed to set node feature(s): 'b'" node n1 '%T %E'
await_state "$JOB" PENDING

sed -i /^NodeFeaturesPlugins/d "$SLURM_CONF"
must scontrol reconfigure
expect 'fast,intel,r1 fast,intel,r1' "$(node n1 '%f %b')"
