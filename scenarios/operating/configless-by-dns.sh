#!/bin/bash
# Nodes and commands without any configuration find the controllers in the SRV records of DNS.
# Slurm's guide to the configless mode; docs/operating/dynamic-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/hosts.sh"
. "$(dirname "$0")/../lib/name-servers.sh"
install_hosts TLSType=tls/none SlurmctldParameters=enable_configless
start_name_servers
echo 'search example.org' >>/etc/resolv.conf
found_cluster

# Without a record that can be decoded, the missing file is the error.
for mode in missing garbage; do
  spoil_name_servers $mode
  refused /etc/slurm/slurm.conf on login sinfo
  refused /etc/slurm/slurm.conf on n1 muster-noded -D
done

echo srv >"$DIR/run/dns.mode"
must on n1 muster-noded --pidfile "$DIR/run/n1.pid" -L "$DIR/log/n1.out"
await 20 idle sinfo -hn n1 -o %T
must on login srun -w n1 printenv SLURMD_NODENAME
expect n1 "$OUT"
must on login scontrol reconfigure
expect_part "this host has no files of its own" "$ERR"

# A file that is named counts, also if it is missing.
refused /nowhere on login env SLURM_CONF=/nowhere sinfo

# A prolog that is named without a path comes with the configuration, and so do its changes.
cp -r "${SLURM_CONF%/*}" new
echo Prolog=prolog.sh >>new/slurm.conf
for version in first second; do
  printf '%s\n' '#!/bin/sh' "echo $version >$WORK/ran" >new/prolog.sh
  must muster config apply new/slurm.conf
  await 15 $version sh -c 'srun -Q -w n1 true; cat ran'
done

# A server that only DNS names cannot turn authentication off. The daemons keep munge until they restart.
unset SCENARIO_KILL_LEADER
echo AuthType=auth/none >>new/slurm.conf
must muster config apply --force new/slurm.conf
refused "cannot choose auth/none" on login sinfo
refused "cannot choose auth/none" on n2 timeout 30 muster-noded -D
