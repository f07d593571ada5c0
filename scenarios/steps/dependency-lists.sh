#!/bin/bash
# `,` needs all, `?` needs any. A dependency that can never be met keeps the job, or cancels it with
# --kill-on-invalid-dep=yes.
# sbatch(1) --dependency, --kill-on-invalid-dep.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

g=$(new_job alice --wrap true)
b=$(new_job alice --wrap 'exit 1')
h=$(new_job alice --hold --wrap true)
await_end "$g"
await_end "$b"
all=$(new_job alice -d afterok:"$g":"$h" --wrap true)
any=$(new_job alice -d "afterok:$g?afterok:$h" --wrap true)
await_end "$any"
expect COMPLETED "$(job_state "$any")" "?"
await_reason "$all" Dependency
never=$(new_job alice -d afterok:"$h" --wrap true)
kill=$(new_job alice --kill-on-invalid-dep=yes -d afterok:"$h" --wrap true)
scancel "$h"
await_reason "$never" DependencyNeverSatisfied
await_end "$kill"
expect CANCELLED "$(job_state "$kill")" "--kill-on-invalid-dep=yes"
