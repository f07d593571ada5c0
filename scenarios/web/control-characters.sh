#!/bin/bash
# The CSV files of the page have none of the control characters in a user's texts.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site MinJobAge=3600
TEXT=$'größe\e[31m\a\r\n\t=\x7f\xc2\x9b\xe2\x80\xae'
submit alice -J "$TEXT" --comment "$TEXT" --wrap true
await_end "$JOB"
must scontrol update NodeName=n1 State=DRAIN "Reason=$TEXT"
browse control-characters
