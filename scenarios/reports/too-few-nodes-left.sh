#!/bin/bash
# A job that excludes or lists nodes so that it can never start is refused at once, not left waiting
# Source: github PKUHPC/CraneSched#164
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

all=$(sinfo -h -N -o %N | sort -u)
n=$(wc -l <<<"$all")
one=$(head -1 <<<"$all")
out=$(sbatch -N"$n" -x "$one" -o /dev/null --wrap true 2>&1) && {
  wrong "all but one excluded: $out"
}
[[ $out == *"node configuration is not available"* ]] || wrong "says: $out"
out=$(sbatch -w nosuchnode -o /dev/null --wrap true 2>&1) && wrong "a node that does not exist: $out"
[[ $out == *"Invalid node name"* ]] || wrong "says: $out"
