#!/bin/bash
# scrontab installs a crontab from a file or `-`, lists it with -l, removes it with -r; each entry is a job that waits
# for its time.
# scrontab(1). From the manual alone: Debian's Slurm has no scrontab, so this was not seen on real Slurm.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

need scrontab
printf '%s\n' '#SCRON -J nightly -t 5' '0 3 * * * /bin/true' >tab
as alice scrontab tab 2>err
expect 0 $? "install"
expect "$(cat tab)" "$(as alice scrontab -l | grep -v '^# ')" "-l"
eventually 5 eval '[ -n "$(squeue -h -u alice -n nightly -o %i)" ]' || fail "a job named nightly" none
d=$(squeue -h -u alice -n nightly -o %S)
expect "03:00:00" "${d#*T}" "its start"
expect "PD" "$(squeue -h -u alice -n nightly -o %t)"
echo '99 * * * * /bin/true' | as alice scrontab - 2>err
expect_match "[1-9][0-9]*" $? "a bad minute"
as alice scrontab -r
expect "" "$(squeue -h -u alice)" "-r cancels what has not begun"

# With explicit_scancel, scancel ends the job of an entry only with --cron. It still ends the other jobs.
sed -i /^ScronParameters=/d "$SLURM_CONF"
must scontrol reconfigure
run as alice scrontab tab
expect_match "1 .*scrontab is disabled on this cluster.*" "$RC $ERR"
echo ScronParameters=enable,explicit_scancel >>"$SLURM_CONF"
must scontrol reconfigure
must as alice scrontab tab
entry=$(squeue -h -n nightly -o %i)
for selection in "$entry" --me; do
  submit alice --hold
  [ "$selection" = --me ] || selection+=,$JOB,999
  run as alice scancel "$selection"
  expect "50 scancel: error: Kill job error on job id $entry: Cannot cancel scrontab jobs without --cron flag." "$RC $ERR"
  expect "$entry" "$(squeue -h -o %i)" "scancel $selection"
done
must as alice scancel --cron "$entry"
expect "" "$(squeue -h)"
