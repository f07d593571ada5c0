#!/bin/bash
# A node reads the output of a job with the rights of the user who asks, in bounded parts. A file system that hangs blocks
# nothing else. The view of a job has all its records. docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/share.sh"
# shellcheck disable=SC2119 # it needs no further line
start_rest_site
mount_share
API=/muster/v1
# output USER FILTER [QUERY]
output() { api "$1" GET "job/$JOB/output?${3:-}" && got "$2"; }

submit alice -w n2 -o "$WORK/out" -e "$WORK/err" --wrap 'seq 100000; echo oops >&2'
await_end "$JOB"
chmod 600 out
expect 'n2 65536 588895' "$(output alice '"\(.node) \(.end - .offset) \(.size)"')" "the end of the file"
expect '2 / 3' "$(output alice .text 'start=2&length=3' | one_line)"
expect 262144 "$(output alice '.text | length' 'start=0&length=9999999')" "the longest part"
expect oops "$(output alice .text stream=error)"
expect 'Permission denied' "$(output bob .problem)" "another user"

# The owner puts something else in its place.
install -m 600 /dev/stdin "$DIR/secret" <<<secret
ln -sf "$DIR/secret" out
expect 'Permission denied' "$(output root .problem)" "root, through a link of the owner"
rm out && mkfifo -m 666 out
expect 'it is not a regular file' "$(output alice .problem)" "a pipe"

readable=$JOB
submit root -w n2 -o "$SHARE/out" --wrap 'echo shared'
await_end "$JOB"
hang_share
expect_part 'has not answered' "$(output root .problem)" "a file system that hangs"
must srun -w n2 true
expect oops "$(JOB=$readable output alice .text stream=error)" "another file meanwhile"
kill -CONT "$(cat "$DIR/run/share.pid")"
await 20 shared output root .text

# The view of a job has its earlier attempts, and that of an array its tasks.
submit alice -w n2
await_state "$JOB" RUNNING
must scontrol requeue "$JOB"
await_restart "$JOB"
api alice GET "job/$JOB"
expect 'RUNNING REQUEUED n2' "$(got '"\(.state) \(.earlier_attempts[] | "\(.state) \(.nodes)")"')"
submit alice -a 1-9:2%1
await 15 '{"PENDING":4,"RUNNING":1} 1-9:2%1' eval "api alice GET job/$JOB && got '\"\(.counts) \(.request.array)\"'"
