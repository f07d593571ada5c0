#!/bin/bash
# A node with another munge key is drained with that cause, fails no job, and returns when its key is right. No node is
# drained if the controllers have another key than most nodes.
# docs/operating/automation.md: Health checks
. "$(dirname "$0")/../lib/scenario.sh"
# A node that has a report needs the right key for a new leader. So this scenario chooses the time of the election.
unset SCENARIO_KILL_LEADER
start_site plain SlurmdTimeout=12

# set_key FOLDER LETTER [SECONDS]: starts the munged of this folder again, after a pause, with a key of this letter.
set_key() {
  local DIR=$1
  if [ -e "$DIR/run/munged.pid" ]; then
    kill "$(cat "$DIR/run/munged.pid")"
    until_true 60 "the end of munged" is_gone munged || exit 1
  fi
  sleep "${3:-0}"
  printf "$2%.0s" {1..64} | install -m 600 /dev/stdin "$DIR/etc/munge.key"
  start_munged || exit 1
}
await_doctor() { await 20 "*$1*" muster doctor --no-jobs; }
drains() { sinfo -hR -o '%N %E'; }

# n4 shares the munged of the controllers. The other nodes get their own, each with a configuration that names it.
set_key "$DIR" a
for name in n1 n2 n3; do
  mkdir -p "$DIR/$name"/{etc,run,log}
  set_key "$DIR/$name" a
  sed "s,$DIR/run/munge.sock,$DIR/$name/run/munge.sock," "$SLURM_CONF" >"$DIR/etc/$name.conf"
  kill "$(cat "$DIR/run/$name.pid")"
  until_true 60 "the end of $name" is_gone "$name" || exit 1
  start "$name" muster-noded -D -f "$DIR/etc/$name.conf" -N "$name"
done
must srun -N4 true
await_doctor 'n\[1-4\]: credentials are accepted'
submit alice -w n1 -o "$WORK/out" --wrap "echo begun; until [ -e $WORK/go ]; do sleep 0.2; done; SLURM_CONF=$DIR/etc/n1.conf srun true"
await 15 begun cat out

# A rotation begins with the controllers. The sleep is the time of three more tests.
set_key "$DIR" b
await_doctor "n\[1-3\]: its key differs from the leader's"
touch go
await 15 '*Invalid authentication credential*Waiting until*' cat out
sleep 6
expect '' "$(drains)" "drains while most nodes differ"

# The rotation misses n1, which stays drained and connected under the next leader.
set_key "$DIR/n2" b
set_key "$DIR/n3" b
await 20 "n1 auth/munge key differs from the leader's (health check)" drains
drain=$(sinfo -hn n1 -o '%T %H %E')
kill_leader
await_doctor 'clocks  *c\[1-3\],n\[1-4\]: differs by less'
await_doctor 'n\[2-4\]: credentials are accepted'
await 10 "$drain" sinfo -hn n1 -o '%T %H %E'

advised 'FAILED munge n1' \
  'run munged with the same munge.key on all hosts (with auth/slurm: copy slurm.key), and set their clocks'
# The srun that waits asks again while munged is away.
set_key "$DIR/n1" b 8
await_state "$JOB" COMPLETED 30
await 20 idle sinfo -h -o %T
await_cure
