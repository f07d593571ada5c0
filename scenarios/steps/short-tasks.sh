#!/bin/bash
# A guard whose short step has ended takes the next step of the same user. Nothing of the earlier step shows in the later one.
# docs/internals/steps.md#guards
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

# The supervisor is the task's parent, and the guard is that of the supervisor.
cat >task <<'TASK'
#!/bin/bash
guard=$(awk '/^PPid/ { print $2 }' /proc/$PPID/status)
title=$(tr '\0' ' ' </proc/$guard/cmdline)
[[ $title == "slurmstepd: [$SLURM_JOB_ID.batch] "*" stepd "*"/steps/"*" " && $(</proc/$guard/comm) == slurmstepd ]] || echo "$title" >>wrong
[ "$(awk '/^SigBlk/ { print $2 }' /proc/$PPID/status)" = 0000000000000000 ] || grep SigBlk /proc/$PPID/status >>blocked
echo "$guard $USER" >>guards
# It must not live to see the next step.
setsid sleep 1000 &
TASK
install -m 666 /dev/null guards && install -m 666 /dev/null wrong && install -m 666 /dev/null blocked

# Whether a step comes in time for an idle guard depends on the machine's load, so arrays run until one has.
has_shared_guard() {
  local user
  for user in alice bob; do as $user sbatch -Q --wait -w n1 -a 1-12 --mem=10 -o /dev/null task & done
  wait
  [ -n "$(sort guards | uniq -d)" ]
}
eventually 60 has_shared_guard || fail "a guard with two steps" "$(wc -l <guards) guards"
expect "" "$(<wrong)" "names and command lines"
expect "" "$(grep fffffff blocked)" "the guard's signal mask"
expect "" "$(sort -u guards | cut -d' ' -f1 | uniq -d)" "guards of two users"
left_over() { pgrep -lx muster-guard; pgrep -lx slurmstepd; pgrep -f 'sleep 1000'; }
await 20 '' left_over
