#!/bin/bash
# With --container, tasks and batch scripts run in an OCI bundle, through the runtime of oci.conf and as their user.
# oci.conf(5); containers.html.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/containers.sh"
need_containers
start_site steps

make_bundle alice
expect_part "Container support is not configured" "$(as alice srun -w n1 --container bundle true 2>&1)"

runc="runc --rootless=true --root=$WORK/runc" id=%n.%u.%j.%s.%t
for start in "RunTimeRun=\"$runc run $id -b %b\"" \
  "RunTimeCreate=\"$runc create $id -b %b\" RunTimeStart=\"$runc start $id\""; do
  write_for_node oci.conf "$start" "RunTimeQuery=\"$runc state $id\"" "RunTimeKill=\"$runc kill -a $id\"" \
    "RunTimeDelete=\"$runc delete --force $id\""
  run as alice srun -w n1 -n2 --container bundle /bin/sh -c 'echo $SLURM_PROCID $(/bin/cat /mark); exit 3'
  expect "3 0 inside,1 inside" "$RC $(sort <<<"$OUT" | paste -sd,)" "$ERR"
  submit alice -w n1 -o "$WORK/out.%j" --container bundle --wrap 'trap exit TERM; /bin/cat /mark; /bin/sleep 1000'
  await 20 inside cat "out.$JOB"
  expect "$WORK/bundle" "$(shown job $JOB Container)"
  cancel $JOB
  expect "" "$(pgrep -u alice; find runc "$DIR/tmp/n1" -mindepth 1)" "what is left"
done
# With RunTimeCreate, the process that waits for the container passes signals on.
submit alice -w n1 -o "$WORK/out.%j" --container bundle \
  --wrap 'trap "echo caught; exit" USR1; echo ready; while :; do /bin/sleep 1; done'
await 20 ready cat "out.$JOB"
must scancel --batch --signal=USR1 $JOB
await 20 caught tail -1 "out.$JOB"
expect_part "container /nowhere: config.json: No such file" "$(as alice srun -w n1 --container /nowhere true 2>&1)"

# A disabled hook does not run, the task sees its files, and the runtime gets the descriptor of PMI.
sed -i '1a "hooks": {"prestart": [{"path": "/bin/false"}]},' bundle/config.json
refused hook as alice srun -w n1 --container bundle /bin/cat /mark
write_for_node oci.conf DisableHooks=prestart MountSpoolDir=/dev/%u CreateEnvFile=newline \
  "RunTimeRun=\"echo \$\$ >%Z/pid; test -S /dev/fd/\$PMI_FD && $runc run $id -b %b\"" 'RunTimeKill="echo %p >%Z/killed"'
await 15 '*PMI_RANK=0*' as alice srun -w n1 --mpi=pmi2 --container bundle /bin/cat /dev/alice/task-0/environment
await 15 "$(cat pid)" cat killed
