#!/bin/bash
# A researcher finds an error in a long output, corrects the job, and submits it again.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site MinJobAge=300
browse again
