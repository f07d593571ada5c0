#!/bin/bash
# No command passes the control characters of a user's text to the terminal. JSON, scripts and the output of tasks keep them.
# docs/reference/protection.md
. "$(dirname "$0")/../lib/scenario.sh"
need jq script
start_site plain AccountingStorageType=accounting_storage/slurmdbd TrackWCKey=yes ScronParameters=enable \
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
  VARIABLE=$TEXT new_job alice -J "$TEXT" --comment "$TEXT" --extra "$TEXT" --wckey "$TEXT" --network "$TEXT" -A "$TEXT" \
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

cat >filter.lua <<'LUA'
function slurm_job_submit(job)
  job.comment = "was " .. job.name
  slurm.log_user("%s", job.name)
  return slurm.SUCCESS
end
function slurm_job_modify() return slurm.SUCCESS end
LUA
must muster snapshot save snapshot
# A crontab and a trace have one entry in each line.
LINE=${TEXT%$'\n'*}
printf '%s\n' 'JobID|User|Account|Submit|ElapsedRaw|TimelimitRaw|AllocNodes|AllocCPUS' \
  "1|alice|$LINE|2026-01-01T00:00:00|60|2|1|1" >trace
printf '#SCRON -J "%s"\n@yearly true %s\n' "$LINE" "$LINE" >entries
printf '#SCRON "%s"\n@yearly true\n' "$LINE" >refused-entries
must as bob scrontab entries

check 'größe?[31m??????' <<'LINES'
squeue -u bob -o %j
muster waste
muster snapshot try snapshot -- squeue -o %j
LINES
check 'größe [31m    \u202e\u2067' <<'LINES'
batch alice -H -J "$TEXT"; muster filter test filter.lua --last 1
muster filter test filter.lua -- -J "$TEXT" --wrap true
muster doctor --no-jobs
LINES
check 'größe\u001b[31m\u0007' <<'LINES'
salloc -v -J "$TEXT" --comment "$TEXT" true
salloc "$TEXT"
sbcast -v -j "$running" "$TEXT.sh" "$TEXT.copy"
sbcast -j "$running" "$TEXT.missing" copy
scrontab refused-entries
script -qc 'scrontab -u bob -l' /dev/null | sed 's/\r$//'
muster waste --json
LINES
check größe <<'LINES'
muster doctor --no-jobs --json
muster simulate trace
muster simulate trace --json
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
muster waste --now
muster drain n1
muster status
muster node faults
muster automation status
muster snapshot inspect snapshot
LINES

# Messages, and stored files on a terminal.
expect_part 'größe\u001b[31m\u0007' "$(muster why "$TEXT" 2>&1)" "a message"
for line in "scontrol write batch_script $held -" "sacct -B -j $failed" "sacct --env-vars -j $failed"; do
  expect_part 'größe\u001b[31m\u0007' "$(script -qc "$line" /dev/null </dev/null)" "$line on a terminal"
  expect_part "$TEXT" "$(eval "$line")" "$line in a pipe"
done

# What stays as it is.
expect "$(<entries)" "$(scrontab -u bob -l)" "a crontab in a pipe"
expect "$TEXT" "$(squeue -j "$running" --json | jq -r '.jobs[0].name')" "Slurm's JSON"
expect_part "$TEXT" "$(muster why "$failed" --json | jq -r '.causes[]')" "Muster's JSON"
expect "$TEXT" "$(as alice srun -Q echo "$TEXT")" "the output of a task"
expect $'\e[1mn1' "$(sinfo -h -n n1 -o $'\e[1m%N')" "the reader's format"
expect "$failed"$'\x1falice' "$(sacct -nXP -j "$failed" -o jobid,user --delimiter $'\x1f')" "the reader's delimiter"
