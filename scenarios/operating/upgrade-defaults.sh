#!/bin/bash
# With "muster upgrade finish", an older cluster gets the defaults of a new one. "muster upgrade check" names them before.
# A job and a crontab go on, and no administrator locks himself out.
# docs/operating/upgrade.md
# It has cgroups of its own.
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/../formats/recorded.bash"
need_controllers pids
expect_homes_to_serve homes-0.1.0

# edit HOST FILE SCRIPT
edit() { on "$1" env EDITOR="sed -i -E '$3'" muster config edit "$2"; }
advised_lines() { muster upgrade check --json | jq -r '.changed_defaults[]' | sed -n 's/.*To avoid that: //p' | xargs; }
tracking() { if srun -Q -D / "$@" cat /proc/self/cgroup | grep -q /step_; then echo cgroup; else echo tree; fi; }
install_crontab() { printf '%s\n' '#SCRON --job-name=cron' '0 0 29 2 * true' | scrontab -; }

# At level 14, the cluster keeps its defaults.
must edit n1 slurm.conf /^ScronParameters=/d
must edit n1 plain.conf /^ProctrackType=/d
await 30 '*every controller supports level*' muster upgrade status
expect "ScronParameters=enable ProctrackType=proctrack/linuxproc PreemptParameters=suspend_grace_time=0 \
SlurmctldParameters=muster_admin_hosts=ALL" "$(advised_lines)" "the lines that keep the behaviour"
must install_crontab
expect tree "$(tracking -w n1)" "the tracking at level 14"
submit root -w n1 -o "$WORK/pids" --wrap '(setsid sleep 1000 & echo $!); exec sleep 1000'
await 15 '[0-9]*' cat "$WORK/pids"
detached=$(<"$WORK/pids")
await_state "$JOB" RUNNING

refused 'would be no admin host after the upgrade' on n1 muster upgrade finish
must on c1 muster upgrade finish
expect '' "$(advised_lines)" "the advice after the upgrade"
refused 'run this on the host of a controller' edit n1 slurm.conf /^SlurmdTimeout=/d

# The node follows without a restart or a new configuration. The job has steps of both kinds, and all of them end.
await 60 cgroup tracking -w n1
expect 'RUNNING 0' "$(sacct -nPX -j "$JOB" -o state,restarts | tr '|' ' ')" "the job from before the upgrade"
expect cgroup "$(tracking --jobid="$JOB" --overlap)" "a new step of that job"
cancel "$JOB"
await 30 '' ps -o pid= "$detached"
await 30 idle sinfo -h -n n1 -o %T

refused 'lacks ScronParameters=enable' install_crontab
expect PENDING "$(squeue -h -n cron -o %T)" "the job of the installed crontab"
must scrontab -r

# The advised lines bring the former behaviour back.
# shellcheck disable=SC2016 # it is a command of sed
must edit c1 slurm.conf '$a ScronParameters=enable\nProctrackType=proctrack/linuxproc\nSlurmctldParameters=muster_admin_hosts=ALL'
must install_crontab
await 30 tree tracking -w n1
must edit n1 slurm.conf /^SlurmdTimeout=/d
