#!/bin/bash
# A node loses its network. Its job runs again only after fence_ipmilan has switched the guest off.
. "$(dirname "$0")/lib/test.sh"

start_bmc() {
  local dir=$SCENARIO_LOGS
  ip address replace "$(address_of bmc-n1)/24" dev switch
  cat >"$dir/lan.conf" <<CONF
name "n1"
set_working_mc 0x20
  startlan 1
    addr $(address_of bmc-n1) 623
    priv_limit admin
    allowed_auths_admin md5
    guid a123456789abcdefa123456789abcdef
  endlan
  chassis_control "$ROOT/scenarios/site/lib/chassis n1"
  user 2 true "admin" "secret" admin 60 md5
CONF
  printf '%s\n' 'mc_setbmc 0x20' 'mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02' 'mc_enable 0x20' >"$dir/emu"
  ipmi_sim -n -c "$dir/lan.conf" -f "$dir/emu" -s "$dir" &>"$dir/bmc.log" &
  at_end kill $!
}

start_bmc
each "$CONTROLLERS" must_on 'install -D -m 600 -o slurm <(echo secret) /etc/slurm/bmc.key'
parameters='ip=bmc-%n username=admin lanplus=1 cipher=3 power_wait=0'
add_lines fence.conf "NodeName=n1 Agent=fence_ipmilan Parameters=\"$parameters\" PasswordFile=/etc/slurm/bmc.key"
configure SlurmdTimeout=30
await 100 $'* on\n*' admin muster fence n1 --dry-run

start_ticker n1
at_end eval 'mend_network n1; has_power n1 || switch_on n1; await_boot n1'
cut_network n1
await_ticks 2 n2 1
if has_power n1; then wrong "the job runs again, and n1 is still on"; fi
expect_part 'fence_ipmilan: off' "$(admin muster fence history)"

mend_network n1
switch_on n1
finish_ticker 2 n2
await_boot n1
await_node n1 idle
