/* Stands in for NVML and for ROCm SMI in the scenarios that have GPUs with a driver.
 * NVML: four GPUs, listed against the order of their PCI buses. A handle is the bus. Buses 1 and 3 are linked, and bus 4
 * has two MIG devices, with the handles 101 and 102. ROCm SMI: two GPUs.
 * With TWO_GPUS, NVML has only the minor numbers 1 and 2. Their buses have that order, unless /run/scenario/swapped exists. */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

typedef uintptr_t device;
typedef struct { char legacy[16]; unsigned domain, bus, device, id, subsystem; char text[32]; } pci;
enum { OK, NOT_SUPPORTED = 3, NOT_FOUND = 6, TIMEOUT = 10, VERSION_MISMATCH = 25 };

/* Returns the number in a file of /run/scenario, or 0. A %u in the name stands for the minor number of the GPU. */
static int number_in(const char *name, device gpu) {
  char path[64] = "/run/scenario/";
  int number = 0;
  sprintf(path + strlen(path), name, (unsigned)(4 - gpu));
  FILE *file = fopen(path, "r");
  if (!file) return 0;
  if (fscanf(file, "%d", &number) != 1) number = 0;
  fclose(file);
  return number;
}

/* Each call that reaches the driver misbehaves while one of these files exists. */
static void enter_driver(void) {
  while (!access("/run/scenario/driver-hangs", F_OK)) usleep(100000);
  if (!access("/run/scenario/driver-crashes", F_OK)) abort();
  if (!access("/run/scenario/driver-leaks", F_OK))
    for (int count = 0; count < 300; count++) open("/dev/null", O_RDONLY);
}

/* The files init-error, handle-error-MINOR, memory-error-MINOR and event-error have the codes that these calls return. */
int nvmlInit_v2(void) { enter_driver(); return number_in("init-error", 0); }
int nvmlShutdown(void) { return OK; }
#ifdef TWO_GPUS
enum { COUNT = 2, FIRST = 3 };
static unsigned bus_of(device gpu) { return access("/run/scenario/swapped", F_OK) ? 4 - gpu : gpu; }
#else
enum { COUNT = 4, FIRST = 4 };
static unsigned bus_of(device gpu) { return gpu; }
#endif
int nvmlDeviceGetCount_v2(unsigned *count) { *count = COUNT; return OK; }
int nvmlDeviceGetHandleByIndex_v2(unsigned index, device *gpu) { *gpu = FIRST - index; return number_in("handle-error-%u", *gpu); }
int nvmlDeviceGetPciInfo_v3(device gpu, pci *info) { *info = (pci){.bus = bus_of(gpu)}; return OK; }
int nvmlDeviceGetMinorNumber(device gpu, unsigned *minor) { *minor = 4 - gpu; return OK; }
int nvmlDeviceGetCpuAffinity(device gpu, unsigned words, unsigned long *mask) { mask[0] = 1; return OK; }
int nvmlDeviceGetNvLinkState(device gpu, unsigned link, unsigned *on) { *on = gpu % 2; return link ? NOT_SUPPORTED : OK; }
int nvmlDeviceGetNvLinkRemotePciInfo_v2(device gpu, unsigned link, pci *info) { *info = (pci){.bus = 4 - gpu}; return OK; }
int nvmlDeviceGetMigMode(device gpu, unsigned *now, unsigned *next) { *now = *next = gpu == 4; return OK; }
int nvmlDeviceGetMaxMigDeviceCount(device gpu, unsigned *count) { *count = 7; return OK; }
int nvmlDeviceGetMigDeviceHandleByIndex(device gpu, unsigned at, device *mig) { *mig = 101 + at; return at < 2 ? OK : NOT_FOUND; }
int nvmlDeviceGetGpuInstanceId(device mig, unsigned *id) { *id = mig - 100; return OK; }
int nvmlDeviceGetComputeInstanceId(device mig, unsigned *id) { *id = 0; return OK; }
int nvmlDeviceGetUUID(device any, char *text, unsigned size) {
  snprintf(text, size, "%s-%d", any > 100 ? "MIG" : "GPU", (int)any % 100);
  return OK;
}
int nvmlDeviceGetName(device any, char *text, unsigned size) {
  snprintf(text, size, "NVIDIA A100-SXM4-40GB%s", any > 100 ? " MIG 3g.20gb" : "");
  return OK;
}

/* The file action-MINOR has the recovery action of a GPU. */
typedef struct { unsigned id, scope; int64_t time, latency; unsigned type, status; uint64_t value; } field;
int nvmlDeviceGetFieldValues(device gpu, int count, field *first) {
  *first = (field){.id = first->id, .type = 1, .status = first->id == 230 ? OK : NOT_SUPPORTED, .value = number_in("action-%u", gpu)};
  return OK;
}

/* The file xid has the number of one event of the GPU with the minor number 1. */
typedef struct { device gpu; uint64_t type, data; unsigned gpu_instance, compute_instance; } event;
int nvmlEventSetCreate(void **set) { *set = set; return OK; }
int nvmlEventSetFree(void *set) { return OK; }
int nvmlDeviceRegisterEvents(device gpu, uint64_t types, void *set) { return OK; }
int nvmlEventSetWait_v2(void *set, event *found, unsigned wait_ms) {
  int error = number_in("event-error", 0), xid = number_in("xid", 0);
  if (error) return error;
  if (!xid) return TIMEOUT;
  unlink("/run/scenario/xid");
  *found = (event){.gpu = 3, .type = 8, .data = xid};
  return OK;
}

/* The file /run/scenario/load-MINOR has the load of a GPU in percent, and its used memory in MiB. Without the file the GPU
 * has no such counters. NVML then answers NOT_SUPPORTED, as for a GPU with MIG. AMD SMI reports success, with all bits set. */
static int load(unsigned minor, unsigned *percent, uint64_t *used) {
  char path[32];
  unsigned mib = 0;
  snprintf(path, sizeof path, "/run/scenario/load-%u", minor);
  FILE *file = fopen(path, "r");
  if (!file) return NOT_SUPPORTED;
  int found = fscanf(file, "%u %u", percent, &mib);
  fclose(file);
  *used = (uint64_t)mib << 20;
  return found == 2 ? OK : NOT_FOUND;
}
static const uint64_t CAPACITY = 40ull << 30;
int nvmlDeviceGetUtilizationRates(device gpu, unsigned rates[2]) { uint64_t used; return load(4 - gpu, rates, &used); }
/* While the file bursty-MINOR exists, a GPU works in one second of five, though never at the moment at which it is asked.
 * The driver then has five samples a second, for 14 seconds. */
typedef struct { uint64_t microseconds, value; } sample;
int nvmlDeviceGetSamples(device gpu, unsigned kind, uint64_t after, unsigned *type, unsigned *count, sample *all) {
  if (!number_in("bursty-%u", gpu)) return NOT_SUPPORTED;
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  uint64_t newest = now.tv_sec * 5 + now.tv_nsec / 200000000;
  *type = 1, *count = 70;
  for (int at = 0; all && at < 70; at++) all[at] = (sample){(newest - at) * 200000, (newest - at) / 5 % 5 ? 0 : 100};
  return OK;
}
/* The first version of this call counts the memory that the driver reserves as used. */
static const uint64_t RESERVED = 512 << 20;
typedef struct { unsigned version; uint64_t total, reserved, free, used; } memory;
int nvmlDeviceGetMemoryInfo_v2(device gpu, memory *bytes) {
  unsigned percent;
  enter_driver();
  int error = bytes->version == (sizeof *bytes | 2 << 24) ? number_in("memory-error-%u", gpu) : VERSION_MISMATCH;
  if (error) return error;
  bytes->total = CAPACITY, bytes->reserved = RESERVED;
  return load(4 - gpu, &percent, &bytes->used);
}
int nvmlDeviceGetMemoryInfo(device gpu, uint64_t bytes[3]) {
  memory exact = {.version = sizeof exact | 2 << 24};
  int error = nvmlDeviceGetMemoryInfo_v2(gpu, &exact);
  bytes[0] = CAPACITY, bytes[2] = exact.used + RESERVED;
  return error;
}

int rsmi_init(uint64_t flags) { return OK; }
int rsmi_shut_down(void) { return OK; }
int rsmi_num_monitor_devices(uint32_t *count) { *count = 2; return OK; }
int rsmi_dev_drm_render_minor_get(uint32_t gpu, uint32_t *minor) { *minor = 128 + gpu; return OK; }
int rsmi_dev_pci_id_get(uint32_t gpu, uint64_t *id) { *id = (0xf0 + gpu) << 8; return OK; }
int rsmi_dev_brand_get(uint32_t gpu, char *text, uint32_t size) { snprintf(text, size, "MI250X"); return OK; }

/* The file /run/scenario/gpu-MINOR has the joules of a GPU. Without it the GPU has no counter, and draws 50 W. */
static int counter(unsigned minor, uint64_t ticks_in_joule, uint64_t *ticks) {
  char path[32];
  unsigned joules = 0;
  snprintf(path, sizeof path, "/run/scenario/gpu-%u", minor);
  FILE *file = fopen(path, "r");
  if (!file) return NOT_SUPPORTED;
  int found = fscanf(file, "%u", &joules);
  fclose(file);
  *ticks = joules * ticks_in_joule;
  return found == 1 ? OK : NOT_FOUND;
}
int nvmlDeviceGetTotalEnergyConsumption(device gpu, uint64_t *mj) { return counter(4 - gpu, 1000, mj); }
int nvmlDeviceGetPowerUsage(device gpu, unsigned *mw) { *mw = 50000; return OK; }
int rsmi_dev_energy_count_get(uint32_t gpu, uint64_t *ticks, float *uj, uint64_t *ns) { *uj = 12.5; return counter(128 + gpu, 80000, ticks); }
int rsmi_dev_power_ave_get(uint32_t gpu, uint32_t sensor, uint64_t *uw) { *uw = 50000000; return OK; }

/* AMD SMI. One socket has both GPUs, whose handles are 1 and 2. */
int amdsmi_init(uint64_t flags) { return OK; }
int amdsmi_shut_down(void) { return OK; }
int amdsmi_get_socket_handles(uint32_t *count, uintptr_t *all) { *count = 1; all[0] = 9; return OK; }
int amdsmi_get_processor_handles(uintptr_t socket, uint32_t *count, uintptr_t *all) { *count = 2; all[0] = 1; all[1] = 2; return OK; }
int amdsmi_get_gpu_enumeration_info(uintptr_t gpu, uint32_t *info) { return rsmi_dev_drm_render_minor_get(gpu - 1, info); }
int amdsmi_get_gpu_bdf_id(uintptr_t gpu, uint64_t *id) { return rsmi_dev_pci_id_get(gpu - 1, id); }
int amdsmi_get_gpu_asic_info(uintptr_t gpu, char *info) { return rsmi_dev_brand_get(gpu - 1, info, 256); }
int amdsmi_get_gpu_activity(uintptr_t gpu, uint32_t *engines) { uint64_t used; *engines = 0xffff; load(127 + gpu, engines, &used); return OK; }
int amdsmi_get_gpu_memory_usage(uintptr_t gpu, uint32_t type, uint64_t *used) { unsigned percent; *used = ~0ull; load(127 + gpu, &percent, used); return OK; }
int amdsmi_get_gpu_memory_total(uintptr_t gpu, uint32_t type, uint64_t *total) { *total = CAPACITY; return OK; }
