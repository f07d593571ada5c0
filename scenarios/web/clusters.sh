#!/bin/bash
# The page links to the other clusters of the site. Each names the address of its page itself.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
. "$(dirname "$0")/../lib/clusters.sh"
# shellcheck disable=SC2119 # it needs no further line
start_web_site
start_beta AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830
must muster cluster add beta 127.0.1.1
browse clusters
