#!/bin/bash
# srun --pty gives a terminal of the right size, passes what is typed, and exits with the shell's code
# Source: github ROCm/spur#482, #820, centre FAQs on interactive jobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf 'stty size; tty >/dev/null && echo a terminal; exit 6\n' >typed
{
  eventually 15 grep -aq 'ready>' shown
  cat typed
  eventually 15 test -e ended
} | {
  timeout 40 script -qec 'stty rows 33 cols 101; srun --pty env PS1="ready>" bash --norc -i' log >shown
  echo $? >ended
}
rc=$(<ended)
grep -aq '33 101' log || wrong "size: $(tr -d '\r' <log | tail -5)"
grep -aq '^a terminal' log || wrong "no terminal: $(tr -d '\r' <log | tail -5)"
[ "$rc" = 6 ] || wrong "exit $rc, not 6"
