#!/bin/bash
# Hosts without files join with the lines that `muster init` prints, and `muster doctor` finds them in order.
# docs/operating/install.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/hosts.sh"
install_hosts
found_cluster

# Any leader signs: the founder is gone while the nodes join, all at once.
on c1 systemctl stop muster-controller.service
joining=()
for name in n1 n2 n3 n4; do
  on $name muster join - <<<"$FOR_NODES" >"$WORK/$name" 2>&1 &
  joining+=($!)
done
wait "${joining[@]}"
for name in n1 n2 n3 n4; do expect "joined cluster plain as node $name" "$(cat "$WORK/$name")"; done
start_controller c1

echo "$FOR_NODES" >"$WORK/token"
must on login muster join --token-file "$WORK/token"
expect "joined cluster plain as a login host" "$OUT"
must on login setpriv --reuid alice --regid alice --init-groups srun -N4 printenv SLURMD_NODENAME
expect "n1 n2 n3 n4" "$(sort <<<"$OUT" | xargs)"
expect "600 carol" "$(stat -c '%a %U' "$DIR/hosts/c2/home/pki/replica/ca_cert_key.pem")"
expect "" "$(grep -rl "PRIVATE KEY" "$DIR/hosts/login")"

daemon=$(cat "$DIR/run/n1.pid")
must on n1 muster join "$FOR_NODES"
expect "unchanged: this host has joined cluster plain as node n1 already" "$OUT"
expect "$daemon" "$(cat "$DIR/run/n1.pid")" "the daemon is not restarted"
must on c1 muster init
expect_part "already exists" "$OUT"

# Nodes follow a new configuration by themselves, login hosts with `muster renew`.
sed -i 's/^KillWait=.*/KillWait=9/' "$DIR/hosts/c1/slurm/plain.conf"
must on c1 scontrol reconfigure
await 20 KillWait=9 grep KillWait "$DIR/hosts/n2/home/conf/plain.conf"
must on login muster renew
expect "configuration version 2: renewed; certificates: unchanged" "$OUT"
expect KillWait=9 "$(grep KillWait "$DIR/hosts/login/home/conf/plain.conf")"

await 30 "*warning  fencing *ok       jobs          n\[1-4\]: a test job has run*failed: 0, warnings: 1" on login muster doctor
nagios() { on login muster doctor --nagios --no-jobs "$@" 2>/dev/null | paste -sd/ | tr '\n' ' ' && echo "${PIPESTATUS[0]}"; }
await 30 'MUSTER OK: all checks pass ? failed=0;;0;0 warnings=0;0;;0 time=*s;;;0 0' nagios
expect_match 'MUSTER UNKNOWN: [^/]* 3' "$(nagios --wait 1)"
submit alice -w n1 --exclusive
await_state "$JOB" RUNNING
power_off n4
await 30 "*[*]" sinfo -hn n4 -o %T
await 30 "*FAILED   nodes         n4: does not answer*n1: not tried, because it is busy*" on login muster doctor
await 30 'MUSTER CRITICAL: *nodes n4: does not answer* failed=[1-9]* 2' nagios
run on login muster doctor --no-jobs
expect 1 "$RC" "$OUT"

# A controller does not take the empty mount point of its disk for a new disk.
on c3 systemctl stop muster-controller.service
mount -t tmpfs empty "$DIR/state/plain/c3"
start_controller c3
await 30 '*is empty, but this controller had a state*' muster status
on c3 systemctl stop muster-controller.service
umount "$DIR/state/plain/c3"
start_controller c3
eventually 30 do_all_vote || fail "three voters" "$(muster status)"
