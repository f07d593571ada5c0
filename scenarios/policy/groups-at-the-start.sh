#!/bin/bash
# A job starts with the groups that its user has then.
# slurm.conf(5), GroupUpdateTime
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() { printf '%s\n' left:x:2001:alice joined:x:2002: >>"$DIR/etc/group"; }
start_site plain GroupUpdateTime=1

# Each try needs a job from before the change.
for _ in $(seq 20); do new_job alice -H -o /dev/null --wrap 'id -G >groups; srun id -G >>groups'; done >held
sed 's/^left:.*/left:x:2001:/; s/^joined:.*/joined:x:2002:alice/' /etc/group >changed && cat changed >/etc/group
while read -r j; do
  sleep 1
  must scontrol release "$j"
  await_state "$j" COMPLETED
  [ "$(xargs <groups)" != "1001 2002 1001 2002" ] || break
done <held
expect "1001 2002 1001 2002" "$(xargs <groups)"
