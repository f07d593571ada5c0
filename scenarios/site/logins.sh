#!/bin/bash
# With the lines of docs/operating/confinement.md, sshd admits only a user with a job, and the login ends with that job.
. "$(dirname "$0")/lib/test.sh"
configure PrologFlags=Contain

at_end guest n1 mv /etc/pam.d/sshd.old /etc/pam.d/sshd
at_end guest n1 mv /etc/pam.d/common-session.old /etc/pam.d/common-session
must_on n1 'sed -i.old "s/user_readenv=1//; /pam_systemd/d" /etc/pam.d/{sshd,common-session}'
must_on n1 'grep "required pam_exec.so" /usr/share/doc/muster/docs/operating/confinement.md >>/etc/pam.d/sshd'

start_ticker n1
expect_part 'you have no active jobs on this node' "$(as bob ssh -n -o LogLevel=INFO n1 true 2>&1)" "a user without a job"
as alice ssh -n n1 'cat /proc/self/cgroup; nproc; exec sleep infinity' &>"$SCENARIO_LOGS/login" &
await 100 $'*/step_extern/*\n2' cat "$SCENARIO_LOGS/login"
finish_ticker 1 n1
await 100 0 guest n1 pgrep -c -u alice
