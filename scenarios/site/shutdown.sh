#!/bin/bash
# At a reboot of its node, a job has KillWait to save its state in its home, and is then requeued. That also holds for
# a program whose batch script ends at SIGTERM.
. "$(dirname "$0")/lib/test.sh"
configure
cat >"$HOSTS/home/alice/saver" <<'SCRIPT'
#!/bin/bash
[ -z "$SLURM_RESTART_COUNT" ] || exec cat "$HOME/state-$SLURM_JOB_ID"
trap 'sleep 10; echo saved >"$HOME/state-$SLURM_JOB_ID"; exit' TERM
echo began
while true; do sleep 1; done
SCRIPT

submit -w n1 --wrap 'bash saver; true'
wrapped=$JOB
await 100 began output
submit -w n1 saver
await 100 began output
boot=$(boot_id n1)
guest n1 reboot
await_boot n1 "$boot"
await_requeue
expect_end COMPLETED
expect saved "$(output | tail -n 1)" "the state that the second run finds"
JOB=$wrapped
expect_end COMPLETED
expect saved "$(output | tail -n 1)" "the state of a program below a script"
