#!/bin/bash
# SQUEUE_FORMAT and SACCT_FORMAT change the columns, and -o wins over them
# Source: github Parsl/parsl#2293, llnl/maestrowf#431
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --hold -o /dev/null --wrap true)
[ "$(SQUEUE_FORMAT='%T/%i' squeue -h -j "$id")" = "PENDING/$id" ] || wrong "$(SQUEUE_FORMAT='%T/%i' squeue -h -j "$id")"
[ "$(SQUEUE_FORMAT='%T/%i' squeue -h -j "$id" -o %i)" = "$id" ] || wrong "-o does not win: $(SQUEUE_FORMAT='%T/%i' squeue -h -j "$id" -o %i)"
acct() { [ "$(SACCT_FORMAT=State,JobID sacct -n -X -P -j "$id")" = "PENDING|$id" ]; }
eventually 8 acct || wrong "sacct: $(SACCT_FORMAT=State,JobID sacct -n -X -P -j "$id")"
[ "$(SACCT_FORMAT=State,JobID sacct -n -X -P -j "$id" -o JobID)" = "$id" ] || wrong "sacct -o does not win"
