/* Preloaded into a controller: while the file SLOW_DISK exists, each sync takes 300 ms longer. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int fd) {
  if (access(getenv("SLOW_DISK"), F_OK) == 0) usleep(300000);
  return (int)syscall(call, fd);
}

int fsync(int fd) { return slowly(SYS_fsync, fd); }
int fdatasync(int fd) { return slowly(SYS_fdatasync, fd); }
