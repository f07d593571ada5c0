#!/bin/bash
# A trigger on a node runs once when the node is drained or goes down, with the node's name as argument.
# strigger(1) --node, --drained, --down.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

need strigger
u=$(conf SlurmUser | sed 's/(.*//')
t() {
  printf '#!/bin/sh\necho "%s $*" >>%s/fired\n' "$2" "$WORK" >"p.$2"
  chmod 755 "p.$2"
  as "$u" strigger --set --node="$1" "--$2" --program="$WORK/p.$2" || fail "--set --$2" "a refusal"
}
t n4 drained
t n3 down
expect "node n4 drained~node n3 down~" "$(as "$u" strigger --get | awk '$1 ~ /^[0-9]+$/ { print $2, $3, $4 }' | tr '\n' '~')" "--get"
scontrol update nodename=n4 state=drain reason=x
scontrol update nodename=n3 state=down reason=x
eventually 35 has_lines fired 2 || fail "both to run" "$(xargs <fired)"
expect "down n3~drained n4~" "$(sort fired | tr '\n' '~')"
expect "" "$(as "$u" strigger --get | awk '$1 ~ /^[0-9]+$/')" "gone after that"
