# Submits jobs, and looks at them.
# shellcheck shell=bash

# batch USER OPTION...: without --wrap, the job sleeps for longer than any scenario takes.
batch() {
  local script=(--wrap "exec sleep 1000")
  [[ " $*" != *" --wrap"* ]] || script=()
  as "$1" sbatch --parsable -o /dev/null -D / "${@:2}" "${script[@]}"
}

# submit USER OPTION...: sets JOB to the job's id.
submit() {
  must batch "$@"
  JOB=$OUT
}

# new_job USER OPTION...: sbatch with only these options. Prints the job's id.
new_job() { as "$1" sbatch --parsable "${@:2}" && end_step; }

# A command that prints where its task runs.
WHERE='echo $SLURM_PROCID:$SLURMD_NODENAME:$SLURM_LOCALID'

# layout OPTION...: where the tasks of srun run on an idle cluster, by rank. Its messages go to the file .err.
layout() {
  eventually 15 is_idle
  srun "$@" bash -c "$WHERE" 2>"$WORK/.err" | sort -n | paste -sd' '
}

# without_step_waits FILE...: if a failover takes longer than srun waits at its end, the next srun says that it waits.
without_step_waits() { grep -hv -e 'step creation temporarily disabled' -e 'Step created for' "$@"; }

# expect_refusal USER TEXT OPTION...: sbatch fails with this text.
expect_refusal() {
  run batch "$1" "${@:3}"
  expect "1: sbatch: error: Batch job submission failed: $2" "$RC: $(tail -1 <<<"$ERR")"
}

# queued JOB [FORMAT]: what squeue shows; by default the state.
queued() { squeue -h -t all -j "$1" -o "${2:-%T}"; }

# shown ENTITY NAME KEY: one value of `scontrol show`.
shown() { scontrol -o show "$1" "$2" | tr ' ' '\n' | sed -n "s/^$3=//p" | head -1; }

job_state() { shown job "${1:?the job was refused}" JobState; }
is_state() { [ "$(job_state "$1")" = "$2" ]; }
is_reason() { [ "$(shown job "$1" Reason)" = "$2" ]; }
is_over() { [[ ! $(job_state "$1") =~ ^(PENDING|RUNNING|COMPLETING|SUSPENDED|CONFIGURING|STOPPED|)$ ]]; }
is_idle() { [ -z "$(squeue -ah -o %i)" ] && are_all_idle; }

# await_state JOB STATE [SECONDS]
await_state() { await "${3:-15}" "$2" job_state "$1"; }

# await_end JOB [SECONDS]
await_end() { eventually "${2:-25}" is_over "$1" || fail "the end of job $1" "$(job_state "$1")"; }

# await_restart JOB: lets a requeued job run again without the usual delay.
await_restart() { eventually 30 restart "$1" || fail "job $1 to run again" "$(queued "$1" '%T %r')"; }
restart() {
  scontrol update JobId="$1" StartTime=now
  is_state "$1" RUNNING
}

# await_reason JOB REASON [SECONDS]
await_reason() { await "${3:-15}" "PENDING $2" queued "$1" "%T %r"; }

# cancel JOB...: returns when they are over.
cancel() {
  local job
  run scancel "$@"
  for job; do await 20 '' squeue -h -j "$job" -t PD,R,CG,S -o %i; done
}

cancel_all() {
  local name
  for name in root "${USERS[@]}"; do scancel -u "$name"; done
  end_step
  await 20 '' squeue -ah -t PD,R,S,CG,CF -o %i
}
