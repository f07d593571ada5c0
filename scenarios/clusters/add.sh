#!/bin/bash
# muster cluster add checks the other cluster before it lists it. A cluster with TLS needs its own authority.
# docs/operating/several-clusters.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/clusters.sh"
# shellcheck disable=SC2119 # it needs no further line
start_rest_site
BETA_TLS=yes start_beta
AUTHORITY=$DIR/beta/pki/ca_cert.pem
# refused TEXT WORD...: muster cluster add fails so, and lists nothing.
refused() {
  run muster cluster add "${@:2}"
  expect_match "1 .*$1.*" "$RC $ERR"
  expect plain "$(muster cluster list --json | jq -r '.clusters[] | select(.own) | "plain"')$(muster cluster list | grep beta)"
}

refused "TLS" beta 127.0.1.2
refused "cluster gamma was not added" gamma 127.0.0.2
refused "has no certificate" beta 127.0.1.2 --authority "$SLURM_CONF"
refused "Web must begin with" beta 127.0.1.2 --authority "$AUTHORITY" --web javascript:x
run as alice muster cluster add beta 127.0.1.2 --authority "$AUTHORITY"
expect 1 "$RC" "a user"

# The file as an editor on Windows saves it.
sed '1s/^/\xef\xbb\xbf/; s/$/\r/' "$AUTHORITY" >saved.pem
must muster cluster add Beta 127.0.1.2:6817 --authority saved.pem --web https://beta.example.org
expect_part "beta does not list" "$ERR"
expect_part "Controllers=d1(127.0.1.1),d2(127.0.1.2),d3(127.0.1.3) Port=6817" "$(<"$DIR/etc/clusters.conf")"
expect "b1 b2" "$(srun -Q -M beta -N2 printenv SLURMD_NODENAME | sort | xargs)"
must scontrol reconfigure
must muster cluster list
API=/muster/v1 must_api alice GET session
expect '[{"name":"beta","url":"https://beta.example.org"}]' "$(got .other_clusters)"

# A token is a secret of its own cluster.
run env "SLURM_JWT=$(token alice)" squeue -M beta
expect_part "SLURM_JWT is not sent to another cluster" "$ERR"

# A mistake in the file is refused before it is in force.
echo "ClusterName=gamma" >>"$DIR/etc/clusters.conf"
run scontrol reconfigure
expect_part "clusters.conf:2: cluster gamma needs Controllers" "$ERR"
sed -i 2d "$DIR/etc/clusters.conf"
must muster cluster remove beta
expect_part "No cluster 'beta' known by database." "$(sinfo -M beta 2>&1)"
