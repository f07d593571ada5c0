/* For LD_PRELOAD: a directory that needs 100 ms for each group, and cannot be asked for the group "broken". */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <grp.h>
#include <string.h>
#include <unistd.h>

int getgrgid_r(gid_t gid, struct group *group, char *buffer, size_t size, struct group **found) {
    __typeof__(getgrgid_r) *real = dlsym(RTLD_NEXT, "getgrgid_r");
    usleep(100000);
    int error = real(gid, group, buffer, size, found);
    return *found && strcmp(group->gr_name, "broken") == 0 ? (*found = NULL, EIO) : error;
}

int getgrnam_r(const char *name, struct group *group, char *buffer, size_t size, struct group **found) {
    __typeof__(getgrnam_r) *real = dlsym(RTLD_NEXT, "getgrnam_r");
    usleep(100000);
    return strcmp(name, "broken") == 0 ? (*found = NULL, EIO) : real(name, group, buffer, size, found);
}
