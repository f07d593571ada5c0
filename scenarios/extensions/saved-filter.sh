#!/bin/bash
# A saved job_submit.lua counts for the next submit on the leader's host, and soon on the others.
# docs/operating/extensions.md: Change the filter
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/own_files.sh"
. "$(dirname "$0")/../lib/share.sh"
filter() { echo "function slurm_job_submit(j) j.comment = '$1' end function slurm_job_modify() end"; }
prepare_files() { filter first >"$DIR/etc/job_submit.lua"; }
start_site plain JobSubmitPlugins=lua MaxJobCount=100
await_comparisons
make_leader c1
save() { filter "$2" >"$DIR/$1/job_submit.lua"; }
comment() { shown job "$(sbatch --parsable -H --wrap true)" Comment; }

# Neither the edit of slurm.conf beside it is sent, nor is a change by scontrol reset.
must scontrol update PartitionName=debug MaxTime=7
set_count c1 200
for text in second third second; do
  save c1 $text
  expect $text "$(comment)" "the next submit"
done
expect "4 100 7:00" "$(version) $(conf MaxJobCount) $(sinfo -h -o %l)"

# A broken script and an old copy on another host leave the one in force.
echo 'x = = 1' >"$DIR/c1/job_submit.lua"
expect second "$(comment)"
await 10 '*c1, for * the old script stays in force: *unexpected symbol*' muster status
save c2 third
await 10 '*c2, for * the old script stays in force: it has the text of version 3*' muster status
save c2 fourth
await 10 fourth comment

# A file that hangs blocks no submit.
mount_share
filter fourth >"$SHARE/job_submit.lua"
ln -sf "$SHARE/job_submit.lua" "$DIR/c1/job_submit.lua"
hang_share
for _ in 1 2 3; do expect fourth "$(comment)" "a file that hangs"; done
wake_share
