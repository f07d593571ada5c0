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

# expect_refusal USER TEXT OPTION...: sbatch fails with this text.
expect_refusal() {
  run batch "$1" "${@:3}"
  expect "1: sbatch: error: Batch job submission failed: $2" "$RC: $(tail -1 <<<"$ERR")"
}

# queued JOB [FORMAT]: what squeue shows; by default the state.
queued() { squeue -h -t all -j "$1" -o "${2:-%T}"; }

# shown ENTITY NAME KEY: one value of `scontrol show`.
shown() { scontrol -o show "$1" "$2" | tr ' ' '\n' | sed -n "s/^$3=//p" | head -1; }

# await_state JOB STATE [SECONDS]
await_state() { await "${3:-15}" "$2" queued "$1"; }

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
