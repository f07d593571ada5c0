#!/bin/bash
# A job whose output directory does not exist fails at once, with a state that says so; the node stays in service and
# nothing hangs
# Source: github DataBiosphere/toil#4633, SckyzO/slurm_exporter#171, thasso/pyjip#12
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -o no/such/dir/%j.out --wrap 'touch ran')
eventually 30 is_over "$id" || wrong "still $(shown job "$id" JobState)"
[ "$(shown job "$id" JobState)" = FAILED ] || wrong "state $(shown job "$id" JobState)"
[ ! -e ran ] || wrong "it ran without its output"
sinfo -h -N -o '%N %T %E' | grep -iE 'drain|down' && wrong "a node left service"
exit 0
