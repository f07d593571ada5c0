#!/bin/bash
# allocated + idle + other = total in sinfo -o %C, with a node partly used (mixed) and one drained
# Source: github PySlurm/pyslurm#48, nebius/soperator#1927, SckyzO/slurm_exporter#243
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

set -- $(sinfo -h -N -t idle -o %N | sort -u)
a=$1 b=$2
id=$(new_job root -w "$a" -n1 -c2 -o /dev/null --wrap 'sleep 30')
eventually 30 is_state "$id" RUNNING || wrong "did not start"
sleep 2
scontrol update nodename="$b" state=drain reason=test
c=$(sinfo -h -N -n "$a" -o %c | head -1)
part() {
  scontrol show node "$a" >/dev/null
  [ "$(sinfo -h -N -n "$a" -o '%T %C' | sort -u)" = "mixed 2/$((c - 2))/0/$c" ]
}
eventually 5 part || wrong "part used: $(sinfo -h -N -n "$a" -o '%T %C' | sort -u)"
[ "$(sinfo -h -N -n "$b" -o '%T %C' | sort -u | sed 's/ .*//')" = drained ] || wrong "$(sinfo -h -N -n "$b" -o '%T %C' | sort -u)"
[ "$(sinfo -h -N -n "$b" -o %C | sort -u)" = "0/0/$c/$c" ] || wrong "drained: $(sinfo -h -N -n "$b" -o %C | sort -u)"
IFS=/ read -r x y z t < <(sinfo -h -o %C)
[ $((x + y + z)) = "$t" ] || wrong "$x+$y+$z is not $t"
[[ $(scontrol -o show node "$a") =~ CPUAlloc=2 ]] || wrong "scontrol: $(scontrol -o show node "$a" | grep -o 'CPUAlloc=[0-9]*')"
