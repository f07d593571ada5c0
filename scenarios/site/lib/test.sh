# Each test sources this file first, and then calls configure. The tests share one site, one after the other.
# shellcheck shell=bash
set -u
# shellcheck source=site.sh
. "$(dirname "${BASH_SOURCE[0]}")/site.sh"
[ -d "$HOSTS/home/site" ] || { echo "it runs only under scenarios/site/run" && exit 77; }
UNDO=()
trap end_test EXIT
write_example

# at_end COMMAND...: undoes a change of the site, also after a failure. The last one runs first.
at_end() { UNDO=("${*@Q}" "${UNDO[@]}"); }

end_test() {
  local code=$? command
  for command in "${UNDO[@]}"; do (eval "$command") &>>"$SCENARIO_LOGS/undo.log"; done
  [ $code -eq 0 ] || save_logs "$SCENARIO_LOGS"
  admin scancel --partition batch
}

# add_lines FILE LINE...: to a file beside slurm.conf. Call configure afterwards.
add_lines() { printf '%s\n' "${@:2}" | admin tee -a "/etc/slurm/$1" >/dev/null; }

# configure [LINE]...: the example configuration with these lines. Both nodes are idle afterwards.
# shellcheck disable=SC2120 # most tests have no lines
configure() {
  add_lines slurm.conf "$@"
  await 100 '' admin squeue -h
  reconfigure
  admin scontrol update 'NodeName=n[1-2]' State=RESUME 2>/dev/null
  each "$GUESTS" await_node idle
}

# login1 would otherwise keep its old copy of the files for some minutes.
reconfigure() {
  must_on mgmt1 'scontrol reconfigure'
  must_on login1 'muster renew'
}

# Each node gets one GPU, which has the device number of /dev/full.
configure_gpu() {
  configure
  each "$GUESTS" must_on '[ -e /dev/gpu0 ] || mknod -m 666 /dev/gpu0 c 1 7'
  admin sed -i '/^NodeName/s/$/ Gres=gpu:1/' /etc/slurm/slurm.conf
  add_lines gres.conf 'Name=gpu File=/dev/gpu0'
  add_lines slurm.conf GresTypes=gpu
  reconfigure
  each "$GUESTS" must_on 'systemctl restart muster-noded'
  each "$GUESTS" await_node idle
}

await_leases() { await 100 '*Nodes that keep a lease: n\[1-2\]*' admin muster fence list; }
await_controllers() { await 100 '*Safe to upgrade*' on login1 muster upgrade check; }
leader() { on login1 muster status | awk '$2 == "leader" { print $1 }'; }
node_reason() { admin sinfo -h -n "$1" -o %E; }

# restart_guest NAME [OPTION OF THE KERNEL]
restart_guest() {
  must_on "$1" sync
  switch_off "$1"
  switch_on "$@"
  await_boot "$1"
}

# The NFS server answers nothing until wake_nfs.
hang_nfs() {
  at_end wake_nfs
  must_on login1 'systemctl kill -s STOP site-nfs'
}
wake_nfs() { must_on login1 'systemctl kill -s CONT site-nfs'; }

# await_blocked NODE: a process of alice waits in the kernel.
await_blocked() { await 100 '[1-9]*' guest "$1" pgrep -c -u alice -r D; }

# as USER COMMAND...: in the user's home on login1.
as() {
  on login1 setpriv --reuid "$1" --regid "$1" --init-groups env -C "/home/$1" HOME="/home/$1" USER="$1" \
    timeout -k 10 600 "${@:2}"
}

# submit OPTION...: a job of alice. Sets JOB, which the following functions read.
submit() { JOB=$(as alice sbatch --parsable "$@") || wrong "sbatch $* failed"; }
job_field() { as alice squeue -h -t all -j "$JOB" -O "$1:"; }
output() { cat "$HOSTS/home/alice/slurm-$JOB.out"; }
why() { as alice muster why "$JOB"; }

# expect_end STATE: waits for the end of the job.
expect_end() {
  await 100 '' as alice squeue -h -t PD,CF,R,CG -j "$JOB"
  expect "$1" "$(job_field State)" "job $JOB with the output '$(output)'"
}

# start_ticker NODE [OPTION]...: a job whose step writes to NFS each second. It has to begin on this node.
start_ticker() {
  submit "${@:2}" --wrap 'srun /home/site/ticker'
  await_ticks 1 "$1"
}

# ticks RUN NODE: how many lines that run of the job has written there.
ticks() { wc -l 2>/dev/null <"$HOSTS/home/alice/ticks-$JOB-$1-$2" || echo 0; }

# await_ticks RUN NODE [COUNT]: that run writes two more lines, or so many.
await_ticks() {
  local wanted=$(($(ticks "$1" "$2") + ${3:-2})) limit=$((SECONDS + 100 * WAIT_FACTOR))
  until [ "$(ticks "$1" "$2")" -ge $wanted ]; do
    if [[ $SECONDS -ge $limit || $(job_field State) == FAILED ]]; then wrong "run $1 does not write on $2: $(why) $(output)"; fi
    sleep 0.5
  done
}

# finish_ticker RUN NODE: that run is alive, and completes the job.
finish_ticker() {
  await_ticks "$1" "$2"
  as alice scancel --signal USR1 "$JOB"
  expect_end COMPLETED
  expect $(($1 - 1)) "$(job_field RestartCnt)" "the restarts of job $JOB"
}

# Saves the two minutes for which a requeued job waits.
await_requeue() {
  await 100 1 job_field RestartCnt
  await 100 '@(PENDING|RUNNING|COMPLETED)' job_field State
  admin scontrol update "JobId=$JOB" StartTime=now &>/dev/null || true
}
