# Two name servers on the scenario's own loopback. A scenario sources this file after scenario.sh.
# shellcheck shell=bash

# Gives the controllers and nodes of the site `plain` names that only DNS knows. Call it from write_site_files.
use_name_servers() {
  start_name_servers
  sed -i 's/ NodeAddr=127.0.0.1//' "$DIR/etc/plain.conf"
  sed -i 's/^\(SlurmctldHost=c.\)(.*/\1/' "$SLURM_CONF"
}

# They are dns1 and dns2. A letter and the digit N is the name of 127.0.0.N.
start_name_servers() {
  local number
  need /usr/bin/python3
  ip link set lo up
  for number in 1 2; do
    start dns$number /usr/bin/python3 "$SCENARIOS/lib/name-server.py" 127.0.9.$number "$DIR/run/dns.mode"
  done
  printf 'nameserver 127.0.9.%s\n' 1 2 >"$DIR/etc/resolv"
  mount --bind "$DIR/etc/resolv" /etc/resolv.conf
  echo "127.0.0.1 localhost $(hostname)" >"$DIR/etc/hosts"
  mount --bind "$DIR/etc/hosts" /etc/hosts
  until_true 60 "the name servers" do_name_servers_listen || exit 1
}

do_name_servers_listen() { [ "$(ss -Hlun 'sport = 53' | wc -l)" -eq 2 ]; }

# The resolver asks the second server after 5 s, its default.
silence_first_name_server() { kill -STOP "$(cat "$DIR/run/dns1.pid")"; }

silence_name_servers() { kill -STOP "$(cat "$DIR/run/dns1.pid")" "$(cat "$DIR/run/dns2.pid")"; }

# spoil_name_servers missing|garbage: both say that no name exists, or send answers that cannot be decoded.
spoil_name_servers() { echo "$1" >"$DIR/run/dns.mode"; }

# Ends each of these faults.
wake_name_servers() {
  : >"$DIR/run/dns.mode"
  kill -CONT "$(cat "$DIR/run/dns1.pid")" "$(cat "$DIR/run/dns2.pid")"
}
