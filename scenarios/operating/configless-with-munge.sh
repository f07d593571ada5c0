#!/bin/bash
# Without TLS, nodes fetch their configuration with --conf-server. A diskless one needs the site's option, and does not
# look idle while it is refused. They get plugstack.conf too.
# slurmd(8): --conf-server; docs/operating/dynamic-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/hosts.sh"
need cc
install_hosts TLSType=tls/none JobCompLoc=http://me:sesame@127.0.0.1/slurm/_doc
found_cluster
expect "" "$(grep -rl sesame "$DIR"/hosts/*/home/conf)" "copies with the password"
must on c2 scontrol reconfigure
expect_part sesame "$(on c2 muster config show)"
expect "" "$(find "$DIR/hosts" -name '*.pem')" "certificates"
boot() { on "$1" muster-noded --conf-server 127.0.0.2 --pidfile "$DIR/run/$1.pid" -L "$DIR/log/$1.out"; }
set_parameters() {
  sed -i '/^SlurmctldParameters=/d' "$SLURM_CONF"
  echo "SlurmctldParameters=$1" >>"$SLURM_CONF"
  must on c1 scontrol reconfigure
}

refused "--conf-server needs SlurmctldParameters=enable_configless" boot n1
set_parameters enable_configless
must boot n1
await 20 idle sinfo -hn n1 -o %T
must on login env SLURM_CONF_SERVER=127.0.0.3:6817 srun -w n1 printenv SLURMD_NODENAME
expect n1 "$OUT"

must cc -shared -fPIC -o "$DIR/trace.so" "$SCENARIOS/lib/spank.c"
printf '# ge\xe4ndert\nrequired %s /dev/null\n' "$DIR/trace.so" >"${SLURM_CONF%/*}/plugstack.conf"
must on c1 scontrol reconfigure
await 20 'red*' on login env SLURM_CONF_SERVER=127.0.0.3:6817 srun -Q -w n1 --colour=red printenv OF_STEP
rm "${SLURM_CONF%/*}/plugstack.conf"
must on c1 scontrol reconfigure
expect_part "an empty file replaces it" "$ERR"
touch "${SLURM_CONF%/*}/plugstack.conf"
must on c1 scontrol reconfigure
await 20 '*unrecognized option*' on login env SLURM_CONF_SERVER=127.0.0.3:6817 sh -c 'srun --colour=red true 2>&1'

# With a job that is still completing, it would be "draining" below.
await 20 idle sinfo -hn n1 -o %T
power_off n1
must boot n1@second
await 30 "*Refused: n1 is another machine*" sinfo -hn n1 -o %E
expect_match "drained\*?|down\*?" "$(sinfo -hn n1 -o %T)"
set_parameters enable_configless,muster_diskless_nodes
await 30 idle sinfo -hn n1 -o %T
must srun -w n1 true
