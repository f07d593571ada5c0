/* Runs a bulk job of two tasks through DRMAA, and prints how each has ended. Then it submits one that is refused. */
#include <stdio.h>
#include <stdlib.h>
typedef size_t z;
int drmaa_init(char *, char *, z), drmaa_allocate_job_template(void **, char *, z), drmaa_get_next_job_id(void *, char *, z);
int drmaa_set_attribute(void *, char *, char *, char *, z), drmaa_set_vector_attribute(void *, char *, char **, char *, z);
int drmaa_run_bulk_jobs(void **, void *, int, int, int, char *, z), drmaa_run_job(char *, z, void *, char *, z);
int drmaa_wait(char *, char *, z, int *, long, void *, char *, z), drmaa_wexitstatus(int *, int, char *, z);
int drmaa_job_ps(char *, int *, char *, z);
#define MUST(function, ...) if (function(__VA_ARGS__, why, sizeof why)) puts(why), exit(1)
int main(void) {
  char why[1024], id[64], *words[] = {"-c", "exit $((SLURM_ARRAY_TASK_ID - 1))", NULL};
  void *template, *ids;
  int status, state;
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
  printf("%d\n", drmaa_run_job(id, sizeof id, template, why, sizeof why));
}
