#!/bin/bash
# A partition is taken out of slurm.conf while jobs of it wait and have ended: the controller takes the reconfiguration
# or refuses it, answers, and other jobs go on
# Source: github SlinkyProject/slurm-operator#138, SlinkyProject/slurm-bridge#43
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cp -p "$SLURM_CONF" conf
node=$(sinfo -h -N -o %N | tail -1)
echo "PartitionName=shortlived Nodes=$node MaxTime=60 State=UP" >>"$SLURM_CONF"
scontrol reconfigure || wrong "adding a partition: exit $?"
there() { [ "$(sinfo -h -p shortlived -o %R)" = shortlived ]; }
eventually 15 there || wrong "the new partition is not there"
done=$(new_job root -p shortlived -o /dev/null --wrap true)
eventually 30 is_over "$done" || wrong "did not end"
runs=$(new_job root -p shortlived -o /dev/null --wrap 'sleep 45') waits=$(new_job root -p shortlived --hold -o /dev/null --wrap true)
eventually 30 is_state "$runs" RUNNING || wrong "did not start"
other=$(new_job root -o other --wrap 'sleep 8; echo fine')
cat conf >"$SLURM_CONF"
scontrol reconfigure >said 2>&1
echo "exit $?: $(cat said)"
sleep 3
timeout 20 squeue -h >/dev/null || wrong "the controller does not answer"
eventually 30 is_over "$other" || wrong "the other job did not end"
[ "$(cat other)" = fine ] || wrong "the other job: $(shown job "$other" JobState)"
id=$(new_job root -o after --wrap 'echo fine') || wrong "nothing can be submitted"
eventually 30 is_over "$id" && [ "$(cat after)" = fine ] || wrong "a new job does not run"
echo "running: $(squeue -h -t all -j "$runs" -o '%T %r %P'); waiting: $(squeue -h -t all -j "$waits" -o '%T %r %P')"
