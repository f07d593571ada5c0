/* Each rank publishes a value by PMI-2, and prints RANK/SIZE, the value of the next rank, and the layout. */
#include <slurm/pmi2.h>
#include <stdio.h>
int main(void) {
  int spawned, size, rank, application, length, found;
  char key[64], value[1024], job[64], layout[1024];
  if (PMI2_Init(&spawned, &size, &rank, &application) || PMI2_Job_GetId(job, sizeof job)) return 1;
  sprintf(key, "key%d", rank);
  sprintf(value, "from%d", rank);
  if (PMI2_KVS_Put(key, value) || PMI2_KVS_Fence()) return 2;
  sprintf(key, "key%d", (rank + 1) % size);
  if (PMI2_KVS_Get(job, PMI2_ID_NULL, key, value, sizeof value, &length)) return 3;
  if (PMI2_Info_GetJobAttr("PMI_process_mapping", layout, sizeof layout, &found) || !found) return 4;
  printf("%d/%d %s %s\n", rank, size, value, layout);
  return PMI2_Finalize();
}
