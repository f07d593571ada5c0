# The first line of every scenario sources this file. It starts the scenario again in namespaces of its own. Ports,
# users and processes are then private, and the kernel removes all of them when the scenario ends.
# shellcheck shell=bash

SCENARIOS=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
if [ $$ -ne 1 ]; then
  isolate=(unshare --mount --net --pid --fork --kill-child --mount-proc)
  if ! "${isolate[@]}" true 2>/dev/null; then
    echo "scenarios need root and namespaces"
    exit 77
  fi
  if grep -qE '^(start_site confined|confine_machines|# It has cgroups of its own)' "$0"; then isolate=("$SCENARIOS/../deploy/lib/in-cgroups" "${isolate[@]}"); fi
  exec "${isolate[@]}" bash "$0" </dev/null
fi

export LC_ALL=C
# Clearing huge pages is a sixth of the time of a short scenario.
export MIMALLOC_ALLOW_THP=0
unset "${!SLURM_@}" "${!SBATCH_@}" "${!SALLOC_@}" "${!SQUEUE_@}" "${!SACCT_@}" "${!SINFO_@}"
umask 022
. "$SCENARIOS/../deploy/lib/cluster.sh"
. "$SCENARIOS/lib/site.sh"
. "$SCENARIOS/lib/expect.sh"
. "$SCENARIOS/lib/cgroups.sh"
. "$SCENARIOS/lib/doctor.sh"
. "$SCENARIOS/lib/jobs.sh"
. "$SCENARIOS/lib/pam.sh"
. "$SCENARIOS/lib/policy.sh"
set_local_time 12 0 0
