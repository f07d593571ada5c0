#!/bin/bash
# When its job is cancelled salloc says so and waits for its command; with -K it sends it SIGTERM, with -KSIG that
# signal.
# salloc(1) --kill-command.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

s='trap "echo hup >>got" HUP; trap "echo term >>got" TERM; trap "echo usr1 >>got" USR1; scancel $SLURM_JOB_ID; for i in $(seq 25); do sleep 0.1; done; echo done >>got'
as alice salloc -n1 bash -c "$s" 2>err
expect 0 $? "exit code"
expect_match "salloc: Job allocation [0-9]+ has been revoked." "$(grep revoked err)"
expect "done" "$(xargs <got)" "no option"
rm -f got
as alice salloc -K -n1 bash -c "$s" 2>err
expect "term done" "$(xargs <got)" "-K"
rm -f got
as alice salloc -KUSR1 -n1 bash -c "$s" 2>err
expect "usr1 done" "$(xargs <got)" "-KUSR1"
