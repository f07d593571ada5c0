#!/bin/bash
# `muster doctor --deep --failover` finds a follower that cannot ask a fence device, and one that accepts no job.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/deep.sh"
start_site plain
submit alice -w n1
await_state "$JOB" RUNNING
first=$(leader)
follower=$(muster status | awk '/follower/ { print $1; exit }')

# Fails for n2 if the file `cut` has the pid of one of its ancestors.
cat >"$DIR/etc/agent" <<AGENT
#!/bin/bash
input=\$(tee -a $RECORDS/agent)
[[ \$input == *nodename=n2* ]] || exit 0
for ((pid = \$\$; pid > 1; pid = \$(cut -d' ' -f4 /proc/\$pid/stat))); do ! grep -qsx \$pid $WORK/cut || exit 1; done
AGENT
chmod 755 "$DIR/etc/agent"
write_for_node fence.conf "NodeName=n[1-2] Agent=$DIR/etc/agent"

deep 0 'n[1-2]' --failover
for name in c1 c2 c3; do
  found "ok fencing n[1-2]: its fence devices tell $name"
done
expect 3 "$(awk '/^ok failover/ { print $3 }' <<<"$FOUND" | tr -d : | xargs -n1 scontrol show hostnames | wc -l)" "leaders"
expect "$first" "$(leader)" "the leader afterwards"

cp "$DIR/run/$follower.pid" cut
deep 1 'n[1-2]'
found "FAILED fencing n2: $follower has asked its fence device"
expect 1 "$(grep -c ^FAILED <<<"$FOUND")" "failures"
expect action=status "$(grep ^action "$RECORDS/agent" | sort -u)" "what the agents were told"

# The filter needs something that one controller lacks.
echo JobSubmitPlugins=lua >>"$SLURM_CONF"
write_for_node job_submit.lua 'function slurm_job_modify() return slurm.SUCCESS end' \
  "function slurm_job_submit() return os.execute('echo nodename=n2 | $DIR/etc/agent') == true and slurm.SUCCESS or slurm.ERROR end"
deep 1 n1 --failover
found "FAILED failover $follower: the test job is refused"
expect "$first" "$(leader)" "the leader after a failure"

kill -9 "$(cat cut)"
await 20 '*unreachable*' muster status
deep 1 n1 --failover
found "skipped failover cluster: not tried: $follower is not healthy"
expect RUNNING "$(job_state "$JOB")"
