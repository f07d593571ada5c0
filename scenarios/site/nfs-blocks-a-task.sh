#!/bin/bash
# While NFS is away, task 0 hangs in exec, where it holds a lock of its files in /proc. The output of task 1 still flows.
. "$(dirname "$0")/lib/test.sh"
configure JobAcctGatherType=jobacct_gather/cgroup JobAcctGatherFrequency=2
cat >"$HOSTS/home/alice/tasks.pl" <<'PERL'
$| = 1;
if ($ENV{SLURM_PROCID} == 1) {
  until (-e "/tmp/done") { print "tick\n"; sleep 1 }
  exit;
}
open my $log, ">", "/home/alice/log" or die;
syswrite $log, "a";
print "open\n";
sleep 1 until -e "/tmp/go";
syswrite $log, "b";
system "/bin/touch", "/tmp/done";
PERL

at_end guest n1 rm -f /tmp/go /tmp/done
lines=$SCENARIO_LOGS/srun.out
as alice srun -w n1 -n2 -D /tmp perl /home/alice/tasks.pl &>"$lines" &
await 100 '*open*tick*' cat "$lines"
hang_nfs
must_on n1 'touch /tmp/go'
await_blocked n1
# Ten lines take several samples.
eventually 100 has_lines "$lines" $(($(wc -l <"$lines") + 10)) || wrong "the output of task 1 has stopped"
wake_nfs
wait $! || wrong "srun failed: $(tail -n 3 "$lines")"
