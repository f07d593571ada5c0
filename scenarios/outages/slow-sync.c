/* Preloaded into a controller. If SLOW_SYNC is a symbolic link to a number, each sync takes so many milliseconds longer. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int fd) {
  char ms[16] = "";
  if (readlink(getenv("SLOW_SYNC"), ms, sizeof ms - 1) > 0) usleep(atoi(ms) * 1000);
  return (int)syscall(call, fd);
}

int fsync(int fd) { return slowly(SYS_fsync, fd); }
int fdatasync(int fd) { return slowly(SYS_fdatasync, fd); }
