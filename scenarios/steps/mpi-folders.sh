#!/bin/bash
# A step with PMIx has the two paths that enroot's hook 50-slurm-pmi.sh mounts, and leaves neither behind.
# shellcheck disable=SC2016 # the tasks expand them
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps MpiDefault=pmix TmpFS=/run/scenario/tmp
chmod 1777 "$DIR/tmp"
spool=$DIR/spool/n1
prefix=$DIR/tmp/spmix_appdir_$(id -u alice)
left_over() { find "$DIR"/{spool,tmp} -name '*pmix*' -prune 2>/dev/null; }
folders() {
  as alice srun -Q -w n1 sh -c 'cd -P "$0/pmix.$SLURM_JOB_ID.0" && [ "$PWD" = "$PMIX_SERVER_TMPDIR" ] && stat -c "%n %U:%a" "$PWD"' "$spool"
}

expect "${prefix}_1.0 alice:700" "$(folders)" "the paths"
await 30 "" left_over

# What has that name already is neither used nor removed.
as alice mkdir own
as bob ln -s "$WORK/own" "${prefix}_2.0"
as bob mkdir -m 777 "${prefix}_3.0"
for job in 2 3; do
  expect_match "${prefix}_$job.0-[0-9a-f]+ alice:700" "$(folders)" "a name that is taken"
done
must rm -d own "$prefix"_{2,3}.0
await 30 "" left_over

# The hook builds the path from the variables of a task, which name the first component.
must as alice srun -Q -n1 -w n2 true : -n1 -w n1 sh -c 'test -d "$0/pmix.$SLURM_JOB_ID.$SLURM_STEP_ID"' "$spool"

chmod 755 "$DIR/tmp"
expect_match "/tmp/spmix_appdir_.* alice:700" "$(folders)" "a TmpFS that is closed to users"

# The daemon removes the link of a supervisor that was killed.
run srun -Q -w n1 sh -c 'kill -9 $PPID'
await 30 "$DIR/tmp/spmix_appdir_0_7.0" left_over
