#!/bin/bash
# namespace/linux gives each job its own /tmp. With contain_spank, three callbacks of the supervisor see it too.
# namespace.yaml(5); slurm.conf(5) SlurmdParameters
. "$(dirname "$0")/../lib/scenario.sh"
need cc

write_site_files() {
  printf '%s\n' "defaults: {auto_base_path: true, base_path: $DIR/base/%n}" >"$DIR/etc/namespace.yaml"
}
start_site plain NamespaceType=namespace/linux PrologFlags=Contain
mount -t tmpfs host /tmp || exit 1
cc -shared -fPIC -o "$DIR/marks.so" -x c - <<'C' || exit 1
#include <sys/stat.h>
const char plugin_name[] = "marks", plugin_type[] = "spank";
const unsigned plugin_version = 0x1a0500, spank_plugin_version = 1;
#define MARK(call) int slurm_spank_##call(void *spank, int count, char **words) { mkdir("/tmp/" #call, 0755); return 0; }
MARK(user_init) MARK(task_post_fork) MARK(task_exit)
C
write_for_node plugstack.conf "required $DIR/marks.so"
# Prints the /tmp of a job after its first step.
marks() { as alice salloc -Q -w n1 sh -c 'srun true; srun ls -m /tmp'; }
ALL="task_exit, task_post_fork, user_init"

expect "" "$(marks)" "the job's /tmp"
expect "$ALL" "$(ls -m /tmp)" "the host's /tmp"
echo SlurmdParameters=config_overrides,contain_spank >>"$SLURM_CONF"
must scontrol reconfigure
await 15 "$ALL" marks
