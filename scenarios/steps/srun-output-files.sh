#!/bin/bash
# -o and -e take patterns: %j job, %J job.step, %s step, %t task, %n node index, %N node, %u user, %x name, %5t with
# width; one pattern without %t is one file.
# srun(1) "filename pattern", --output, --error.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

srun -Q -N2 -n3 -w n[1-2] -o 'o.%t' bash -c 'echo $SLURM_PROCID'
expect "0 1 2" "$(cat o.0 o.1 o.2 | xargs)" "%t"
eventually 15 is_idle
srun -Q -N2 -n2 -w n[1-2] -o 'h.%N.%n' hostname
expect_match "h.(n1|$(hostname -s)).0 h.(n2|$(hostname -s)).1" "$(ls h.* | xargs)" "%N, the host's name, and %n"
eventually 15 is_idle
as alice srun -Q -w n1 -J nam -o 'f.%u.%x.%s.%3t' bash -c 'echo $SLURM_JOB_ID'
expect "f.alice.nam.0.000" "$(ls f.* | xargs)" "%u %x %s %3t"
srun -Q -w n1 -n2 -o 'g.%j' bash -c 'echo $SLURM_JOB_ID'
expect "2" "$(cat g.* | wc -l)" "one file for all"
expect "g.$(head -1 g.*)" "$(ls g.*)" "%j"
srun -Q -w n1 -o 'i.%J' bash -c 'echo $SLURM_JOB_ID.0'
expect "i.$(cat i.*)" "$(ls i.*)" "%J"
srun -Q -w n1 -o a -e b bash -c 'echo out; echo err >&2'
expect "out err" "$(cat a) $(cat b)" "-o and -e"
srun -Q -w n1 -o c bash -c 'echo out; echo err >&2'
expect "err out" "$(sort c | xargs)" "-o alone takes both"
