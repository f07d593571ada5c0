#!/bin/bash
# The store of a controller that was killed at feature level 13 has entries that only an older program can apply. Each
# program refuses it unchanged, and names the steps. deploy/check-upgrade follows them.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2-level-13-killed
store=$DIR/state/pol/c1
steps="it has feature level 13,.*only an older program can apply.*0\.6\.0.*SIGTERM.*muster-migrate $store.*older-releases\.md"

expect_refusal "$store" "$steps" muster-controller -D --name c1
expect_refusal "$store" "$steps" migrate "$store"
expect_refusal "$store" "$steps" migrate --force "$store"
expect_refusal "$store" "$steps" muster-controller --name c1 --skip-entry 99999 --accept-loss
expect_refusal "$store" "$steps" muster-controller --name c1 --recover --accept-loss
