#!/bin/bash
# Commands work through a slow name server. Without any, the daemons use the addresses that they know, also after a failover.
# docs/operating/controllers.md: Name servers
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/name-servers.sh"
write_site_files() { use_name_servers; }
start_site plain
make_leader c2
# Each look-up of a command now takes 3 s, which is longer than a connection may take.
export RES_OPTIONS=timeout:3

silence_first_name_server
must srun true
must muster status
expect_part '3 of 3 voters answer' "$OUT"

spoil_name_servers missing
run muster status
expect_part 'c1 was not asked: cannot look up the address of c1' "$ERR"

# Without any name server, each command fails and names the look-up. They run beside the rest.
silence_name_servers
failing=()
for command in 'sbatch --wrap true' 'srun true' 'scancel 1 2' 'scontrol show node'; do
  # shellcheck disable=SC2086 # it has several words
  RES_OPTIONS='' timeout -s KILL 55 $command 2>"${command%% *}.err" &
  failing+=($!)
done

# These commands need no name server.
sed 's/^SlurmctldHost=c\(.\)$/&(127.0.0.\1)/' "$SLURM_CONF" >"$DIR/etc/addresses.conf"
export SLURM_CONF=$DIR/etc/addresses.conf
kill_daemons c2
submit alice -N4 --wrap true
await_state "$JOB" COMPLETED

wait "${failing[@]}"
for file in *.err; do
  expect_match "${file%.err}: error: (the name service: the look-up|cannot look up the address) of c[1-3].*connect failure.*" "$(<"$file")"
done
