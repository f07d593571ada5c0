#!/bin/bash
# Clusters that share a slurm.key instead of a munge key. A user's credentials come from the daemons of this host's cluster.
# docs/operating/several-clusters.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clusters.sh"
KEYED=(AuthType=auth/slurm CredType=cred/slurm)
write_site_files() { (umask 077 && head -c 32 /dev/urandom >"$DIR/etc/slurm.key"); }
start_site policy "$ENFORCED" "${KEYED[@]}"
kill "$(cat "$DIR/run/munged.pid")"
start_beta "${KEYED[@]}"
IS_SETUP=yes must muster cluster add beta 127.0.1.1

add_account x
add_user alice x
must as alice sbatch -M beta --wait -D "$WORK" -o far --wrap 'srun id -un'
expect "Submitted batch job 1 on cluster beta" "$OUT"
await 15 alice without_step_waits far
expect "b1 b2" "$(as alice srun -Q -M beta -N2 printenv SLURMD_NODENAME | sort | xargs)"
expect "CLUSTER: beta PARTITION gpu CLUSTER: pol PARTITION" "$(words as alice sinfo -M all -p gpu -o %R)"
