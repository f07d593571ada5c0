#!/bin/bash
# The examples of the guide to several clusters.
# docs/operating/several-clusters.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clusters.sh"
. "$(dirname "$0")/../lib/guides.sh"
start_site policy "$ENFORCED"
start_beta
read_guides operating root
VARYING='/: note: /d'
transcript several-clusters "Add a cluster"
must beta muster cluster add pol 127.0.0.1
transcript several-clusters "Accounts"
transcript several-clusters "Jobs"
