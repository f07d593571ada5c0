#!/bin/bash
# A plug-in gets the same count of restarts in job_prolog and in the step, and has the plain list of libslurm.
# If a required one fails in the extern step, the job is requeued and held, and its node stays in service.
# spank(8): S_SLURM_RESTART_COUNT; measured on Slurm 26.05
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/spank.sh"
start_site plain PrologFlags=Contain
cc -shared -fPIC -o "$BIN/count.so" -x c - <<'C' || exit 1
#include <stdio.h>
const char plugin_name[] = "count", plugin_type[] = "spank";
int spank_get_item(void *, int, ...), slurm_list_count(void *);
void *slurm_list_create(void *), slurm_list_append(void *, void *), *slurm_list_iterator_create(void *), *slurm_list_next(void *);
static int note(void *spank, char *path, char *where) {
  unsigned count = 99;
  void *list = slurm_list_create(NULL);
  slurm_list_append(list, where);
  spank_get_item(spank, 29, &count);
  FILE *file = fopen(path, "a");
  fprintf(file, "%s=%u\n", (char *)slurm_list_next(slurm_list_iterator_create(list)), count);
  return fclose(file) || slurm_list_count(list) != 1;
}
int slurm_spank_job_prolog(void *spank, int count, char **words) { return note(spank, words[0], "prolog"); }
int slurm_spank_task_init(void *spank, int count, char **words) { return note(spank, words[0], "task"); }
int slurm_spank_init(void *spank, int count, char **words) {
  unsigned step = 0;
  spank_get_item(spank, 3, &step);
  return count > 1 && step == 0xfffffffc ? -1 : 0;
}
C
install -m 666 /dev/null "$RECORDS/counts"
plugstack "required $BIN/count.so $RECORDS/counts"

submit alice --requeue --wrap 'sleep 100'
await 20 '*task=0' cat "$RECORDS/counts"
must scontrol requeue "$JOB"
await_state "$JOB" PENDING
must scontrol update "JobId=$JOB" StartTime=now
await 20 '*task=1' cat "$RECORDS/counts"
expect "prolog=0 task=0 prolog=1 task=1" "$(xargs <"$RECORDS/counts")"
must scancel "$JOB"

# The second argument makes the plug-in fail in the extern step.
plugstack "required $BIN/count.so $RECORDS/counts fails"
submit alice --requeue --wrap 'sleep 100'
await 30 'PENDING launch failed requeued held' squeue -h -j "$JOB" -o '%T %r'
expect '' "$(sinfo -hR)" "drained nodes"
plugstack "optional $BIN/count.so $RECORDS/counts fails"
submit alice --wrap 'sleep 1'
await_state "$JOB" COMPLETED
