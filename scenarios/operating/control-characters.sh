#!/bin/bash
# No command passes the control characters of a user's text to the terminal. JSON, scripts and the output of tasks keep them.
# docs/reference/protection.md
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
need jq script
start_site plain AccountingStorageType=accounting_storage/slurmdbd TrackWCKey=yes \
  AccountingStoreFlags=job_comment,job_env,job_extra,job_script JobCompType=jobcomp/filetxt JobCompLoc=/run/scenario/completed
# ESC, BEL, CR, DEL, CSI, a right-to-left override and isolate, and a line break.
TEXT=$'größe\e[31m\a\r\x7f\xc2\x9b\xe2\x80\xae\xe2\x81\xa7\nFORGED'
CONTROLS='[\x00-\x08\x0b-\x1f\x7f]|\xc2[\x80-\x9f]|\xe2\x80[\xa8-\xae]|\xe2\x81[\xa6-\xa9]'
lines_with() { LC_ALL=C grep -aP -e "$1" | cat -v; }

# check PART: each line of the input is a command. It prints PART, no control character and no forged line.
check() {
  local line output
  while read -r line; do
    output=$(eval "$line" 2>&1 </dev/null)
    expect_part "$1" "$output" "$line"
    expect '' "$(lines_with "$CONTROLS|^FORGED" <<<"$output")" "$line"
  done
}

mkdir -m 777 "$TEXT"
touch "$TEXT/$TEXT.in"
# shellcheck disable=SC2016 # the job expands these
printf '#!/bin/sh\nsrun -J "$1" sh -c "$2" "$1"\nexit\n%s\n' "$TEXT" >"$TEXT.sh"
hostile_job() {
  VARIABLE=$TEXT new_job alice -J "$TEXT" --comment "$TEXT" --extra "$TEXT" --wckey "$TEXT" --network "$TEXT" \
    -D "$WORK/$TEXT" -i "$TEXT.in" -o %x.out -e "$TEXT.err" "${@:2}" "$TEXT.sh" "$TEXT" "$1"
}
running=$(hostile_job 'touch ../started; exec sleep 1000' -w n1)
failed=$(hostile_job false)
unopened=$(hostile_job true -o "/proc/$TEXT/out")
held=$(hostile_job true -H -a 1-2)
must scontrol update job "$held" "AdminComment=$TEXT"
must strigger --set --jobid "$running" --fini --program "/bin/true $TEXT"
await_end "$failed"
await_end "$unopened"
eventually 30 test -e started || wrong "the step has not started"
must scontrol update NodeName=n1 State=DRAIN "Reason=$TEXT"
muster watch --jobs --steps --nodes >events &
muster watch --jobs --steps --nodes --json >events.json &
await 30 '*changes follow*' cat events
await 30 '*state_ends*' cat events.json
await 30 '*größe*' cat "$DIR/completed"

check größe <<LINES
squeue -t all -o %all
squeue -s -o %j
squeue --json
squeue --yaml
scontrol -d show job
scontrol show step
scontrol --json show step
scontrol show node
sinfo -R
sacct -aP -o all
sacct -a --json
sacct -cP -o jobname
strigger --get
scancel -i $running
muster why $failed
muster why $failed --json
muster why $unopened
muster audit
muster audit --json
cat events
cat events.json
LINES
# These commands show none of the texts today, or only at some sites.
check '' <<LINES
seff $failed
seff $running
sstat -aP -j $running
sattach --layout $running.0
sprio -l
sshare -al
sdiag
scontrol show assoc_mgr
sacctmgr -P list wckey
sacctmgr -P list event
sacctmgr dump plain file=dump; cat dump
sreport cluster WCKeyUtilizationByUser
muster why $held
muster waste
muster waste --now
muster drain n1
muster status
muster doctor --no-jobs --json
LINES

# Messages, and stored files on a terminal.
expect_part 'größe\u001b[31m\u0007' "$(muster why "$TEXT" 2>&1)" "a message"
for line in "scontrol write batch_script $held -" "sacct -B -j $failed" "sacct --env-vars -j $failed"; do
  expect_part 'größe\u001b[31m\u0007' "$(script -qc "$line" /dev/null </dev/null)" "$line on a terminal"
  expect_part "$TEXT" "$(eval "$line")" "$line in a pipe"
done

# What stays as it is.
expect "$TEXT" "$(squeue -j "$running" --json | jq -r '.jobs[0].name')" "Slurm's JSON"
expect_part "$TEXT" "$(muster why "$failed" --json | jq -r '.causes[]')" "Muster's JSON"
expect "$TEXT" "$(as alice srun -Q echo "$TEXT")" "the output of a task"
expect $'\e[1mn1' "$(sinfo -h -n n1 -o $'\e[1m%N')" "the reader's format"
expect "$failed"$'\x1falice' "$(sacct -nXP -j "$failed" -o jobid,user --delimiter $'\x1f')" "the reader's delimiter"
