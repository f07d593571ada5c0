#!/bin/bash
# A researcher finishes each task in the page, also after a job has left the queue.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_web_site "${GPU_SITE[@]}" MinJobAge=2 AccountingStoreFlags=job_script AccountingStorageTRES=gres/gpu
add_gpus
browse researcher
