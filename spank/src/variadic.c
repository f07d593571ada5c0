/* The variadic functions of SPANK. They only unpack their arguments for exports.rs. */
#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

enum { MESSAGE_BYTES_MAX = 8192 };
enum { JOB_ARGV = 9, PID_TO_GLOBAL_ID = 15, GLOBAL_TO_LOCAL_ID = 18, SUPPLEMENTARY_GIDS = 19 };

int muster_spank_item(void *handle, int item, uint32_t key, void *first, void *second);
void muster_spank_log(int level, const char *text);

int spank_get_item(void *handle, int item, ...) {
    va_list rest;
    va_start(rest, item);
    uint32_t key = item >= PID_TO_GLOBAL_ID && item <= GLOBAL_TO_LOCAL_ID ? va_arg(rest, uint32_t) : 0;
    void *first = va_arg(rest, void *);
    void *second = item == JOB_ARGV || item == SUPPLEMENTARY_GIDS ? va_arg(rest, void *) : first;
    va_end(rest);
    return muster_spank_item(handle, item, key, first, second);
}

#define LOG(name, level)                            \
    void name(const char *format, ...) {            \
        int before = errno;                         \
        char text[MESSAGE_BYTES_MAX] = "";          \
        va_list rest;                               \
        va_start(rest, format);                     \
        vsnprintf(text, sizeof text, format, rest); \
        va_end(rest);                               \
        muster_spank_log(level, text);              \
        errno = before;                             \
    }

/* The numbers are those of `Level`. */
LOG(slurm_spank_log, 0)
LOG(slurm_error, 1)
LOG(slurm_info, 2)
LOG(slurm_verbose, 3)
LOG(slurm_debug, 4)
LOG(slurm_debug2, 4)
LOG(slurm_debug3, 4)
