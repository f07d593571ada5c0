#!/bin/bash
# A controller whose state differs ends, and names the way back. After that way it votes again with the others' state.
# docs/operating/backup.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"

# c3 lacks the entries that 0.3.0 has applied on the others, and this version computes another QOS from one of them.
unpack 2-level-10-unfinished
rm -r "$DIR/state/pol/c3"
tar -xzf "$FORMATS/2-level-10/stored.tar.gz" -C "$DIR" state/pol/c3
for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done
eventually 60 is_gone c3 || fail "the end of c3" "$(muster status)"
expect_match '.*the replicated state differs.*move its state directory .* aside.*' "$(cat "$DIR/log/c3.out")"

mv "$DIR/state/pol/c3" "$DIR/c3.differs"
start_controller c3
until_true 60 "the vote of c3" do_all_vote || exit 1
eventually 30 muster replica transfer c3 || fail "c3 to lead" "$(muster status)"
sed '/^SlurmctldHost=c[12]/d' "$SLURM_CONF" >"$DIR/etc/c3.conf"
expect normal "$(SLURM_CONF=$DIR/etc/c3.conf squeue -h -t all -n two-qos -o %q)" "the QOS in the state of c3"
