#!/bin/bash
# A controller that an operator has removed does not return by itself. The advice brings it back.
# docs/operating/controllers.md: Remove a controller
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
make_leader c1

must muster replica remove c3
until_true 30 "the end of c3" is_gone c3 || exit 1
advised 'FAILED controllers c3: its store was removed' \
  'stop it, move its state directory aside, remove /var/lib/muster/controller.state, and start it'
expect_part 'c3: its store was removed from the cluster' "$(muster status)"
mv "$DIR/state/plain/c3" c3.removed
start_again c3
await_cure
await 30 '*3 of 3 voters answer*' muster status
