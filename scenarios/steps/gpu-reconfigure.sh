#!/bin/bash
# After scontrol reconfigure, a node has the devices of its new lines, and running jobs keep theirs by file.
# docs/operating/gpus.md: Take a GPU out, or add one
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers devices
write_site_files() { mknod -m 666 "$DIR/dev/gpu2" c 1 9; }
start_site confined
confine ConstrainDevices=yes

# set_gpus COUNT FILES
set_gpus() {
  sed -i "s/Gres=gpu:./Gres=gpu:$1/" "$DIR/etc/confined.conf"
  write_for_node gres.conf "Name=gpu File=$DIR/dev/gpu$2"
}
opens() { as alice srun -Q --immediate=20 "$@" sh -c "cd $DIR/dev; for gpu in gpu?; do head -c1 \$gpu >/dev/null 2>&1 && echo \$gpu; done; true" | xargs; }
node_state() { sinfo -h -o '%T %E'; }

# An allocation without a step holds gpu0 when that is replaced.
must as alice salloc -Q --no-shell --gres=gpu:1
first=$(squeue -h -o %i)
set_gpus 2 '[1-2]'
expect 'gpu1 gpu2' "$(opens --gres=gpu:2)" "a new job"
expect gpu0 "$(opens --jobid "$first")" "a step of the running job"
await 15 'gpu:0(IDX:N/A)' sinfo -h -O GresUsed:
restart_node n1
expect 'gpu1 gpu2 / gpu0' "$(opens --gres=gpu:2) / $(opens --jobid "$first")" "both after a restart"
expect 'Index=1 Index=2' "$(muster-noded -G -N n1 | grep -o 'Index=[0-9]*' | xargs)" "the indexes of muster-noded -G"

set_gpus 2 '[2-3]'
await 15 'draining gres/gpu count*' node_state
expect gpu0 "$(opens --jobid "$first")" "a step on a node that lacks a device"

# The device of the running job comes back, and still goes to no other job.
set_gpus 2 '[0,2]'
expect gpu2 "$(opens --gres=gpu:1)"

# Two MIG devices take the place of the job's GPU. They wait for its end.
write_for_node gres.conf "Name=gpu MultipleFiles=$DIR/dev/gpu0,$DIR/dev/gpu"{1,2}
expect_match 'draining gres/gpu count.*' "$(node_state)"
cancel "$first"
await 15 'idle none' node_state
set_gpus 2 '[0,2]'
expect 'idle none' "$(node_state)" "a node without jobs whose GPUs are whole again"

# Only the node has this edit, so the version stays.
mkdir "$DIR/local" && cp "$DIR"/etc/*.conf "$DIR/local"
start_node() { start "$1" "$BIN/muster-noded" -D -f "$DIR/local/slurm.conf" -N "$1"; }
restart_node n1
await 15 'gpu0 gpu1 gpu2' opens --gres=gpu:2
echo "Name=gpu File=$DIR/dev/gpu[1-2]" >"$DIR/local/gres.conf"
must scontrol reconfigure
expect 'gpu1 gpu2' "$(opens --gres=gpu:2)" "a job after an edit of the node's own file"

mv "$DIR/dev/gpu2" gone
must scontrol reconfigure
expect_match 'drained gres/gpu count.*' "$(node_state)" "a node whose device file has gone"
mv gone "$DIR/dev/gpu2"
await 15 'idle none' node_state
echo "Name=gpu Flie=$DIR/dev/gpu1" >"$DIR/local/gres.conf"
must scontrol reconfigure
expect_match 'drained gres/gpu count.*' "$(node_state)" "a node whose own file has an error"
: >"$DIR/local/gres.conf"
must scontrol reconfigure
expect_match 'drained gres/gpu count.*' "$(node_state)" "a node whose last line has gone"

echo TmpFS=/var/tmp >>"$SLURM_CONF"
must scontrol reconfigure
expect_part 'TmpFS needs a restart of muster-noded on n1' "$ERR"
