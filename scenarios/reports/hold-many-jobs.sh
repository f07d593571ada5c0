#!/bin/bash
# scontrol holds many jobs with few entries of the log. Its effects, messages and exit code are as for one job after the other.
. "$(dirname "$0")/../lib/scenario.sh"
need curl
start_site plain

last_index() { curl -s --noproxy '*' http://127.0.0.1:6817/metrics | awk '$1 == "muster_raft_last_index" { printf "%d\n", $2 }'; }

for _ in $(seq 60); do must sbatch --begin=now+1hour -o /dev/null --wrap true; done
ids=$(squeue -h -o %i | paste -sd,)
before=$(last_index)
must scontrol hold "$ids"
entries=$(($(last_index) - before))
[ "$entries" -le 15 ] || fail "at most 15 entries of the log" "$entries"
expect JobHeldAdmin "$(squeue -h -o %r | sort -u)"

run scontrol release "9998,$ids,9999"
expect 1 "$RC" "the exit code with unknown jobs"
expect "9998 9999" "$(grep -o '999[89]' <<<"$ERR" | uniq | paste -sd' ')" "the jobs in the messages"
expect BeginTime "$(squeue -h -o %r | sort -u)"
