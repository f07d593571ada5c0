/* `run OPTIONS` and `bulk OPTIONS` submit through DRMAA, and print the ids. `ACTION ID` prints the result of drmaa_control. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "../../crates/drmaa/include/drmaa.h"
#define MUST(function, ...) if (function(__VA_ARGS__, why, sizeof why)) puts(why), exit(1)
int main(int count, char **words) {
  char why[1024], id[64];
  const char *seconds[] = {"600", NULL};
  drmaa_job_template_t *template;
  drmaa_job_ids_t *ids;
  if (count != 3) return 1;
  MUST(drmaa_init, NULL);
  MUST(drmaa_allocate_job_template, &template);
  MUST(drmaa_set_attribute, template, "drmaa_remote_command", "/bin/sleep");
  MUST(drmaa_set_vector_attribute, template, "drmaa_v_argv", seconds);
  MUST(drmaa_set_attribute, template, "drmaa_native_specification", words[2]);
  if (!strcmp(words[1], "run")) {
    MUST(drmaa_run_job, id, sizeof id, template);
    puts(id);
  } else if (!strcmp(words[1], "bulk")) {
    MUST(drmaa_run_bulk_jobs, &ids, template, 1, 2, 1);
    while (!drmaa_get_next_job_id(ids, id, sizeof id)) puts(id);
  } else {
    printf("%d\n", drmaa_control(words[2], atoi(words[1]), why, sizeof why));
  }
}
