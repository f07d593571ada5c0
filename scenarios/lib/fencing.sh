# For scenarios whose nodes are machines that can be switched off. Sourced after scenario.sh, in place of start_site.
# shellcheck shell=bash

need ip ipmi_sim ipmitool fence_ipmilan
make_directory
. "$SCENARIOS/../deploy/lib/machines.sh"

# start_writer COUNT [LINE]...: starts so many machines with this fence.conf, and the job of submit_writer on n1.
start_writer() {
  start_machines "$@" "$RETRY" || exit 1
  run_writer
}

# Call it at the beginning of a line, before start_machines. Steps then run in cgroups, which can be frozen.
confine_machines() { PROCTRACK=proctrack/cgroup; }

run_writer() {
  must submit_writer
  JOB=$OUT
  await 30 n1 attempt_node 1
}

# One Redfish service for all machines, on port 443.
start_redfish() {
  need fence_redfish openssl
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc -keyout "$DIR/etc/redfish.pem" \
    -out "$DIR/etc/redfish.pem" 2>/dev/null
  start redfish python3 "$SCENARIOS/fencing/redfish.py" "$DIR/etc/redfish.pem" "$MACHINE" "$DIR/machines"
}

# The keys of a line of fence.conf for the power distribution unit.
PDU='Agent=fence_apc_snmp Parameters="ip=127.0.2.1 community=private plug=%n power_wait=0"'

# A power distribution unit of APC, with an outlet for each machine.
start_pdu() {
  need fence_apc_snmp snmpd snmpset
  printf '%s\n' 'rwcommunity private' \
    "pass .1.3.6.1.4.1.318.1.1.4.4.2.1 $SCENARIOS/fencing/pdu $MACHINE $DIR/machines" >"$DIR/etc/snmpd.conf"
  MIBS='' SNMP_PERSISTENT_DIR=$DIR/state/snmp start pdu snmpd -f -Lo -C -c "$DIR/etc/snmpd.conf" udp:127.0.2.1:161
}

# fence_of NODE: the state and the level of its newest fence operation, and what the agents said.
fence_of() {
  muster fence history | awk -F '  +' -v node="$1" '$2 == node { print $3 "; level " $4 "; " $9 }' | tail -n 1
}

leaders_log() { cat "$DIR"/log/c?.out; }

# The first attempt has not ended.
expect_first_attempt_alone() {
  local lines
  lines=$(wc -l <"$WORK/attempts")
  eventually 10 has_lines "$WORK/attempts" $((lines + 3)) || fail "the job to continue" "no more lines" "$1"
  expect 1 "$(cut -d' ' -f1 "$WORK/attempts" | sort -u)" "attempts $1"
}

# await_second_attempt SECONDS: it has begun on another node. An attempt that still lived would have written meanwhile.
await_second_attempt() {
  await "$1" 'n[2-9]' attempt_node 2
  eventually 10 has_lines "$WORK/attempts" $(($(wc -l <"$WORK/attempts") + 10))
}

has_five_witnesses() { [[ $(sed -n 's/.*this node has \([0-9]\) witnesses.*/\1/p' "$1" | tr -d '\n') =~ ^(5|.*55)$ ]]; }

# Every one of the six nodes has five witnesses. One that had others before has told the leader so in another registration.
await_witnesses() {
  local i
  for i in 1 2 3 4 5 6; do until_true 30 "the witnesses of n$i" has_five_witnesses "$DIR/log/n$i.out" || exit 1; done
  await 30 '*Nodes that keep a lease: n\[1-6\]' muster fence list
}
