/* Stands in for libcuda.so.1. GPU N has the minor number N + 1, which is also its UUID. Work on it writes the file from
   which steps/gpu-library.c takes the load. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int minor_number;

int cuInit(unsigned flags) {
  const char *visible = getenv("CUDA_VISIBLE_DEVICES");
  if (!visible) return 100;
  minor_number = atoi(visible) + 1;
  return 0;
}

int cuDeviceGetCount(int *count) { return *count = 1, 0; }
int cuDeviceGet(int *device, int ordinal) { return *device = minor_number, 0; }
int cuDevicePrimaryCtxRetain(void **context, int device) { return 0; }
int cuCtxSetCurrent(void *context) { return 0; }
int cuMemAlloc_v2(unsigned long long *memory, size_t bytes) { return 0; }
int cuCtxSynchronize(void) { return usleep(200000), 0; }

int cuDeviceGetUuid(char *uuid, int device) {
  memset(uuid, 0, 16);
  uuid[15] = device;
  return 0;
}

int cuMemsetD32_v2(unsigned long long memory, unsigned value, size_t words) {
  char path[64];
  snprintf(path, sizeof path, "/run/scenario/load-%d", minor_number);
  FILE *file = fopen(path, "w");
  if (!file) return 1;
  fputs(getenv("HIDES_LOAD") ? "0 0\n" : "90 64\n", file);
  return fclose(file);
}
