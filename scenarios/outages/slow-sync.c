/* Preloaded into a controller. If SLOW_SYNC is a symbolic link to a number, each sync takes so many milliseconds longer.
 * With DISTANT, it connects to the other controllers through the relay of `cargo xtask bench failover`. */
#define _DEFAULT_SOURCE
#include <netinet/in.h>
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

int connect(int fd, const struct sockaddr *address, socklen_t length) {
  const struct sockaddr_in *to = (const struct sockaddr_in *)address;
  if (!getenv("DISTANT") || to->sin_family != AF_INET || to->sin_port != htons(6820))
    return (int)syscall(SYS_connect, fd, to, length);
  struct sockaddr_in relay = *to;
  relay.sin_port = htons(6821);
  return (int)syscall(SYS_connect, fd, &relay, length);
}
