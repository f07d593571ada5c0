#!/bin/bash
# The examples of the guide to several clusters.
# docs/operating/several-clusters.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/dev.sh"
. "$(dirname "$0")/../lib/guides.sh"
CONTROLLERS=(c1)
start_guide_cluster --clusters 2
read_guides operating alice
# The two clusters list each other from their start, and the guide begins before that.
dev2() { SLURM_CONF=$DIR/etc/dev2/slurm.conf as alice "$@"; }
PORT=$(sed -n 's/^SlurmctldPort=//p' "$DIR/etc/dev2/slurm.conf")
export PORT
must as alice muster cluster remove dev2
must dev2 muster cluster remove dev
# The ports are random. After an address, the start of a port looks like a time.
VARYING='/: note: /d; s/TIME[0-9]{3}|[0-9]{5}/PORT/g'
transcript several-clusters "Add a cluster"
must dev2 muster cluster add dev "127.0.0.1:$(conf SlurmctldPort)"
transcript several-clusters "Accounts"
transcript several-clusters "Jobs"
