#!/bin/bash
# All controllers get other addresses and ports at once. They elect a leader.
# docs/operating/controllers.md: Change an address
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
start_site plain

sed -E 's/\(127\.0\.0\.([1-3])\)/(127.0.1.1\1)/; $a SlurmctldPort=7817' "$SLURM_CONF" >"$DIR/etc/moved.conf"
must muster config apply --force "$DIR/etc/moved.conf"
kill_daemons "${CONTROLLERS[@]}"
mv "$DIR/etc/moved.conf" "$SLURM_CONF"
start_again "${CONTROLLERS[@]}"
expect_accepted "at the new addresses"
until_true 60 "the controllers" do_all_vote || exit 1
