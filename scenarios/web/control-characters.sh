#!/bin/bash
# The CSV files of the page have none of the control characters in a user's texts.
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
# Usage is reported when an hour is over.
set_local_time 11 59 0
start_web_site MinJobAge=3600
TEXT=$'größe\e[31m\a\r\n\t=\x7f\xc2\x9b\xe2\x80\xae'
# The name of an account cannot have the other characters.
ACCOUNT=$'größe\xe2\x80\xae\xe2\x81\xa7x'
add_account "$ACCOUNT"
add_user alice "$ACCOUNT"
submit alice -J "$TEXT" --comment "$TEXT" -A "$ACCOUNT" --wrap 'sleep 2'
await_end "$JOB"
must scontrol update NodeName=n1 State=DRAIN "Reason=$TEXT"
await 120 '*alice*' sreport -nP cluster AccountUtilizationByUser start=11:00 end=12:00
browse control-characters
