#!/bin/bash
# The view of a job says what was measured, which of its parts were idle, and first of all why it failed.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_web_site "${GPU_SITE[@]}"
add_gpus
browse measured
