#!/bin/bash
# A node that cannot confine jobs as the site asks runs none, and says why.
# docs/operating/confinement.md.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined

confine CgroupMountpoint=/nowhere
run as alice srun -I5 touch ran
expect "1 " "$RC $(ls)"
await 20 "drained cannot confine jobs: no freezer controller in /nowhere*" sinfo -ho '%T %E'
confine
run scontrol update NodeName=n1 State=RESUME
must as alice srun true
