#!/bin/bash
# The page shows the GPUs that are idle now, and the use of running jobs and of arrays.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_web_site "${GPU_SITE[@]}" SlurmdTimeout=300
add_gpus
browse live
