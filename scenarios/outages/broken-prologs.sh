#!/bin/bash
# More nodes fail their prolog than one user may drain. Each costs one task, as in Slurm, and the others run elsewhere.
# docs/operating/automation.md: One job or user drains only a few nodes
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() {
  sed -i -E '/^(NodeName|PartitionName|GresTypes)/d' "$DIR/etc/plain.conf"
  rm "$DIR/etc/gres.conf"
  printf '%s\n' 'NodeName=n[1-6] NodeAddr=127.0.0.1 Port=[7001-7006] CPUs=1 RealMemory=1000' \
    'PartitionName=debug Nodes=n[1-6] Default=YES' >>"$SLURM_CONF"
  # shellcheck disable=SC2016
  printf '#!/bin/sh\n%s\n' '[ "$SLURMD_NODENAME" = n6 ]' | install /dev/stdin "$DIR/etc/prolog"
}
start_site plain Prolog=/run/scenario/etc/prolog

submit alice -a 1-12 --wrap true
await 60 7 eval "sacct -nX -j $JOB -s COMPLETED -S now-1hour -E now | wc -l"
expect "5 3" "$(squeue -rh -o %r | grep -c held) $(sinfo -hN -t drain | wc -l)" "held tasks and drained nodes"
kept=$(sinfo -hN -t idle -n 'n[1-5]' -o '%N %T' | awk '$2 == "idle" { print $1; exit }')
submit alice -w "$kept" --wrap true
await 20 "*failed to start on *. The next try there is in ? min.*" as alice muster why "$JOB"
submit bob -w "$kept" --wrap true
await 20 4 eval "sinfo -hN -t drain | wc -l"
