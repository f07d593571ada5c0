#!/bin/bash
# When its job is cancelled salloc says so and waits for its command; with -K it sends it SIGTERM, with -KSIG that
# signal.
# salloc(1) --kill-command.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

# The command cancels its job, and runs until the file $1 has a line that matches $2.
# It has no $(...), because bash 5.2 can lose a trap whose signal arrives while it expands one.
cat >command <<'SCRIPT'
trap "echo hup >>got" HUP
trap "echo term >>got" TERM
trap "echo usr1 >>got" USR1
scancel $SLURM_JOB_ID
until grep -qs "$2" "$1" || [ $SECONDS -ge 120 ]; do sleep 0.1; done
sleep 0.5
echo done >>got
SCRIPT
as alice salloc -n1 bash ./command err revoked 2>err
expect 0 $? "exit code"
expect_match "salloc: Job allocation [0-9]+ has been revoked." "$(grep revoked err)"
expect "done" "$(xargs <got)" "no option"
rm -f got
as alice salloc -K -n1 bash ./command got . 2>err
expect "term done" "$(xargs <got)" "-K"
rm -f got
as alice salloc -KUSR1 -n1 bash ./command got . 2>err
expect "usr1 done" "$(xargs <got)" "-KUSR1"
