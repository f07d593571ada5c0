#!/bin/bash
# Comment and AdminComment of a queued job change with scontrol, of a finished one with sacctmgr modify job, as does the
# derived exit code.
# scontrol(1): Comment, AdminComment; sacctmgr(1): SPECIFICATIONS FOR JOB
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
submit alice --hold --comment x
run as alice scontrol update job $JOB comment=y
expect 0 $RC "exit code"
run scontrol update job $JOB admincomment=z
expect "y z" "$(shown job $JOB Comment) $(shown job $JOB AdminComment)"
run as alice scontrol update job $JOB admincomment=q
expect 1 $RC "user's admincomment: exit code "
submit alice --comment one --wrap 'sleep 1'
J=$JOB
await_state $J COMPLETED
await 20 "COMPLETED|one|normal" sacct -nXP -j $J -o state,comment,qos
run sacctmgr -i modify job where jobid=$J set comment=two admincomment=adm derivedexitcode=7
expect 0 $RC "exit code"
expect_part " Modified jobs...
  $J submitted at " "$OUT"
expect "two|adm|0:7" "$(sacct -nXP -j $J -o comment,admincomment,derivedexitcode)"
run as alice sacctmgr -i modify job where jobid=$J set comment=mine
expect "0 mine" "$RC $(sacct -nXP -j $J -o comment)" "her own comment"
run as bob sacctmgr -i modify job where jobid=$J set comment=bobs
expect 1 $RC "another user's comment: exit code "
expect_part "Access/permission denied" "$OUT$ERR"
