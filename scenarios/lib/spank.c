/* A SPANK plug-in for scenarios. Its first argument is a file, to which it appends a line for each callback.
 * Two more say when it misbehaves, and how: `remote:init fail`, `crash`, `hang`, or a program to run. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char plugin_name[] = "trace", plugin_type[] = "spank";
const unsigned plugin_version = 0x160508; /* 22.05.8 */

struct spank_option {
    const char *name, *value_name, *usage;
    int has_value, number, (*callback)(int, const char *, int);
};
int spank_context(void);
int spank_get_item(void *, int, ...);
int spank_option_register(void *, struct spank_option *);
int spank_option_getopt(void *, struct spank_option *, char **);
int spank_setenv(void *, const char *, const char *, int);
int spank_job_control_setenv(void *, const char *, const char *, int);
int spank_prepend_task_argv(void *, int, const char **);
void slurm_spank_log(const char *, ...);

enum { UID = 0, GID = 1, GLOBAL_ID = 12, EXIT_STATUS = 13 };
static const char *contexts[] = {"", "local", "remote", "allocator", "slurmd", "job_script"};

static int check(int number, const char *value, int is_remote) { return !strcmp(value, "none"); }
static struct spank_option colour = {"colour", "NAME", "paint the job", 1, 0, check};

static void paint(const char *name, void *handle) {
    char *value;
    int task = -1, status = -1, uid = -1, gid = -1;
    if (!strcmp(name, "init")) spank_option_register(handle, &colour);
    if (!strcmp(name, "init_post_opt")) spank_job_control_setenv(handle, "PATH", "/nowhere", 1);
    if (spank_option_getopt(handle, &colour, &value)) return;
    spank_get_item(handle, UID, &uid);
    spank_get_item(handle, GID, &gid);
    spank_get_item(handle, GLOBAL_ID, &task);
    spank_get_item(handle, EXIT_STATUS, &status);
    if (!strcmp(name, "local_user_init")) setenv("OF_SRUN", value, 1);
    if (!strcmp(name, "local_user_init") && getenv("TELL_OWNER")) slurm_spank_log("the job is of %d:%d", uid, gid);
    if (!strcmp(name, "user_init")) spank_setenv(handle, "OF_STEP", value, 1);
    if (!strcmp(name, "task_init")) spank_prepend_task_argv(handle, 2, (const char *[]){"env", "WRAPPED=yes"});
    if (status > 0) slurm_spank_log("task %d has status %#x", task, status);
    if (!strcmp(name, "job_epilog")) slurm_spank_log("the job was %s", value);
}

static int misbehave(const char *how) {
    if (!strcmp(how, "crash")) raise(SIGKILL);
    while (!strcmp(how, "hang") && !chdir("/")) pause();
    return strcmp(how, "fail") ? system(how) : -1;
}

static int call(const char *name, void *handle, int count, char **words) {
    /* Tasks write to the descriptor that the supervisor has opened. */
    static int trace;
    char place[64];
    if (!trace) trace = open(words[0], O_WRONLY | O_APPEND | O_CLOEXEC);
    snprintf(place, sizeof place, "%s:%s", contexts[spank_context()], name);
    dprintf(trace, "%s%s\n", place, getuid() ? "(user)" : geteuid() ? "(effective)" : "");
    paint(name, handle);
    return count == 3 && !strcmp(words[1], place) ? misbehave(words[2]) : 0;
}

#define ON(name) \
    int slurm_spank_##name(void *handle, int count, char **words) { return call(#name, handle, count, words); }
ON(init) ON(init_post_opt) ON(local_user_init) ON(user_init) ON(exit) ON(job_prolog) ON(job_epilog) ON(slurmd_exit)
ON(task_init_privileged) ON(task_post_fork) ON(task_init) ON(task_exit)
