#!/bin/bash
# When srun returns, the cluster knows that its step has ended. If no controller answers, srun returns after 5 s.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

signal_controllers() { for name in "${CONTROLLERS[@]}"; do kill "-$1" "$(cat "$DIR/run/$name.pid")"; done; }

cat >x <<'X'
#!/bin/bash
srun touch first
until [ -e settled ]; do sleep 0.1; done
for _ in {1..20}; do srun --immediate true; done
srun bash -c 'touch runs; until [ -e end ]; do sleep 0.1; done'
touch returned
X
j=$(new_job alice -o out -n1 x)
# The node has found the leader, which may be a new one.
eventually 30 test -e first || wrong "the first step did not start: $(cat out)"
await 30 "$j.batch" squeue -hs -o %i
touch settled
eventually 30 test -e runs || wrong "the last step did not start: $(cat out)"
expect "" "$(cat out)" "steps that follow each other"

signal_controllers STOP
touch end
eventually 10 test -e returned || wrong "srun waits for the controllers"
[ $(($(stat -c %Y returned) - $(stat -c %Y end))) -ge 4 ] || wrong "srun did not wait for the cluster"
signal_controllers CONT
await_state "$j" COMPLETED
expect "" "$(cat out)" "an end without controllers"
