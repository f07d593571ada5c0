/* Each rank publishes a value by PMI-1, and prints RANK/SIZE, the value of the next rank, and the ranks of its node. */
#include <stdio.h>
#include "../../crates/pmi/include/pmi.h"
int main(void) {
  int spawned, size, rank, clique;
  char key[64], value[1024], job[256];
  if (PMI_Init(&spawned) || PMI_Get_rank(&rank) || PMI_Get_size(&size) || PMI_KVS_Get_my_name(job, sizeof job)) return 1;
  sprintf(key, "key%d", rank);
  sprintf(value, "a;b=%d;", rank);
  if (PMI_KVS_Put(job, key, value) || PMI_KVS_Commit(job) || PMI_Barrier()) return 2;
  sprintf(key, "key%d", (rank + 1) % size);
  if (PMI_KVS_Get(job, key, value, sizeof value) || !PMI_KVS_Get(job, "none", key, sizeof key)) return 3;
  if (PMI_Get_clique_size(&clique)) return 4;
  printf("%d/%d %s %d\n", rank, size, value, clique);
  return PMI_Finalize();
}
