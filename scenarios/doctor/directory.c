// Stands in for sssd. Two files choose its fault.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pwd.h>
#include <unistd.h>

#define UNCACHED_UID 1002

int getpwuid_r(uid_t uid, struct passwd *user, char *buffer, size_t size, struct passwd **found) {
    static int has_timed_out;
    __typeof__(getpwuid_r) *real = dlsym(RTLD_NEXT, "getpwuid_r");
    *found = NULL;
    if (uid != 0 && access("/run/scenario/sssd-is-stopped", F_OK) == 0) {
        return EIO;
    }
    if (uid == UNCACHED_UID && access("/run/scenario/ldap-hangs", F_OK) == 0) {
        // The first look-up outlasts the controller's patience. Then sssd is offline, and answers at once.
        sleep(has_timed_out ? 0 : 6);
        has_timed_out = 1;
        return 0;
    }
    return real(uid, user, buffer, size, found);
}
