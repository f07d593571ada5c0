#!/bin/bash
# A command makes one connection, whichever controller leads. A wrong or foreign hint changes no result.
# docs/internals/clients.md#finding-the-leader
export SCENARIO_CONTROLLERS="c1 c2 c3"
. "$(dirname "$0")/../lib/scenario.sh"
need strace
start_site plain
HINT=/dev/shm/.muster-1001-127.0.0.1:6817

# Prints the controllers that a submit of alice calls.
called() {
  strace -f -qq -e trace=connect -o calls setpriv --reuid=1001 --regid=1001 --clear-groups sbatch -Q -H --wrap true &&
    sed -n 's/.*htons(6817).*"127.0.0.\(.\)".*/c\1/p' calls | xargs
}
lead() { [ "$(leader)" = "$1" ] || muster replica transfer "$1" >/dev/null; }
# A busy machine may cause an election, or make a command try a second controller.
calls_are() { lead "$1" && eval "$3" && [ "$(called)" = "$2" ]; }

until_true 60 "one connection" calls_are c3 c3 : || exit 1
expect 127.0.0.3:6817 "$(readlink $HINT)"
run as alice sbatch -p nosuch --wrap true
expect "" "$(readlink $HINT)" "after a refusal"
ln -sfn 127.0.0.3:6817 $HINT && chown -h alice $HINT
MUSTER_STALE=1 must as alice squeue
expect "" "$(readlink $HINT)" "after a stale read"
until_true 60 "a wrong hint" calls_are c2 "c3 c2" "ln -sfn 127.0.0.3:6817 $HINT && chown -h alice $HINT" || exit 1
until_true 60 "a foreign hint" calls_are c2 "c1 c2" "ln -sfn 127.0.0.2:6817 $HINT && chown -h bob $HINT" || exit 1
