#!/bin/bash
# The job of an entry keeps its id and waits again after a run. scancel disables the entry. A bad crontab changes nothing.
# scrontab(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf '%s\n' 'WORD=ran' '#SCRON -J again' '0 3 * * * echo $WORD $USER >>log; exit 1' >tab
must as alice scrontab tab
j=$(squeue -h -n again -o %i)
printf '%s\n' '@daily true' '#SCRON -p nosuch' '@daily true' >bad
run as alice scrontab bad
expect_part "1 scrontab: error: the job of line 3 is refused" "$RC $ERR"
expect "$j" "$(squeue -h -t all -o %i)" "after a refusal"
for option in -l -r; do
  run as bob scrontab -u alice $option
  expect "1 scrontab: error: Access/permission denied" "$RC $ERR"
done
for count in 1 2; do
  must scontrol update jobid="$j" starttime=now
  await 15 $count shown job "$j" Restarts
done
expect "ran alice ran alice" "$(xargs <log)"
expect_match "PENDING BeginTime .*T03:00:00" "$(queued "$j" '%T %r %S')"
cancel "$j"
expect 2 "$(as alice scrontab -l | grep -c '^#DISABLED: ')"
must as alice env VISUAL='sed -i s/^#DISABLED:.//' scrontab -e
expect "$(cat tab) again" "$(scrontab -u alice -l) $(squeue -h -o %j)" "after the edit"
