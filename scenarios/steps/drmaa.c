/* Runs a bulk job of two tasks through DRMAA, and prints how each has ended. Then it submits two that are refused. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "../../crates/drmaa/include/drmaa.h"
#define MUST(function, ...) if (function(__VA_ARGS__, why, sizeof why)) puts(why), exit(1)
int main(void) {
  char why[1024], id[64];
  const char *words[] = {"-c", "exit $((SLURM_ARRAY_TASK_ID - 1))", NULL};
  drmaa_job_template_t *template;
  drmaa_job_ids_t *ids;
  int status, state;
  /* The library cannot wait for its children now. */
  signal(SIGCHLD, SIG_IGN);
  MUST(drmaa_init, NULL);
  MUST(drmaa_allocate_job_template, &template);
  MUST(drmaa_set_attribute, template, "drmaa_remote_command", "/bin/sh");
  MUST(drmaa_set_vector_attribute, template, "drmaa_v_argv", words);
  MUST(drmaa_run_bulk_jobs, &ids, template, 1, 4, 3);
  while (!drmaa_get_next_job_id(ids, id, sizeof id)) {
    MUST(drmaa_wait, id, NULL, 0, &status, 60, NULL);
    MUST(drmaa_wexitstatus, &status, status);
    MUST(drmaa_job_ps, id, &state);
    printf("%#x %d ", state, status);
  }
  MUST(drmaa_set_attribute, template, "drmaa_native_specification", "-p nosuch");
  printf("%d ", drmaa_run_job(id, sizeof id, template, why, sizeof why));
  /* sbatch does not read this script, which is larger than a pipe. That must not raise SIGPIPE. */
  static char long_name[100000];
  MUST(drmaa_set_attribute, template, DRMAA_REMOTE_COMMAND, memset(long_name, '/', sizeof long_name - 1));
  MUST(drmaa_set_attribute, template, DRMAA_NATIVE_SPECIFICATION, "--nosuch");
  printf("%d\n", drmaa_run_job(id, sizeof id, template, why, sizeof why));
}
