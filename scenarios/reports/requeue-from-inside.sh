#!/bin/bash
# A job that calls 'scontrol requeue' on itself goes back to the queue with the same id, and counts the restart
# Source: github facebookincubator/submitit#1701, NVIDIA/pyxis#129, meta-pytorch/torchx#394
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --requeue --open-mode=append -o out --wrap 'echo "run ${SLURM_RESTART_COUNT:-0}"; [ "${SLURM_RESTART_COUNT:-0}" -gt 0 ] && exit 0; scontrol requeue $SLURM_JOB_ID; sleep 30; echo "was not stopped"')
eventually 40 [ -s out ] || wrong "did not start"
again() { [ "$(shown job "$id" Restarts)" = 1 ]; }
eventually 40 again || wrong "was not requeued: $(scontrol -o show job "$id" | cut -c1-300) $(cat out)"
case $(shown job "$id" JobState) in PENDING | RUNNING | COMPLETED | COMPLETING) ;; *) wrong "state $(shown job "$id" JobState)" ;; esac
grep -q "was not stopped" out && wrong "the first run went on"
exit 0
