#!/bin/bash
# Each command works in the clusters that -M names, with Slurm's output.
# Observed on Slurm 26.05 with two clusters. docs/operating/several-clusters.md
# shellcheck disable=SC2016 # the jobs expand them
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clusters.sh"
start_clusters
add_account both
add_user alice both
add_account far cluster=beta
add_user alice far cluster=beta

# A job goes to the named cluster, and its own commands mean that cluster.
must as alice sbatch -M BETA -p gpu --wait -J far -o far.out --wrap 'echo $SLURM_CLUSTER_NAME $(srun printenv SLURMD_NODENAME)'
expect "Submitted batch job 1 on cluster beta" "$OUT"
expect "beta b2" "$(<far.out)"
printf '#!/bin/sh\n#SBATCH --cluster=beta\n' >script
expect "2;beta" "$(new_job alice -H -J held script)"
expect 1 "$(new_job alice -H -J held --wrap true)"
run as alice sbatch -M nosuch script
expect_part "No cluster 'nosuch' known by database." "$ERR"

# Listings have a block for each cluster, in the order of the names.
expect $'CLUSTER: beta\nJOBID\n2\n\nCLUSTER: pol\nJOBID\n1' "$(squeue -M all -n held -o %i)"
expect_match "beta {24}2 .*"$'\n'"pol {25}1 .*" "$(squeue -M pol,beta -h -n held)" "without titles"
expect "2 1" "$(SLURM_CLUSTERS=beta words squeue -h -o %i) $(SLURM_CLUSTERS=beta words squeue -M pol -h -o %i)"
expect_match "[A-Z][a-z]{2} .*:.* CLUSTER: beta JOBID 2 CLUSTER: pol JOBID 1" "$(words squeue -M all -l -o %i)" "the date stands once"
expect "beta pol" "$(squeue -M all --json | words jq -r .meta.slurm.cluster)"
expect_match "beta    main\* .*"$'\n'"pol     high .*" "$(sinfo -M all -h)"
expect "CLUSTER: beta both far CLUSTER: pol both" "$(words sshare -M all -nP -A both,far -o account | sed 's/\(both\|far\) \1/\1/g')"
expect "sprio: fatal: Only one cluster can be used at a time with sprio" "$(sprio -M all 2>&1)"

# Muster's own views of jobs. Both clusters have a job 1, and only beta has a job 2.
expect "beta COMPLETED pol PENDING" "$(muster why -M all 1 --json | words jq -r '.cluster, .state')" "a document for each"
expect "CLUSTER: beta Job 1 is COMPLETED." "$(SLURM_CLUSTERS=beta words muster why 1)" "the variable"
expect_part '"scontrol -M pol release 1"' "$(SLURM_CLUSTERS=beta muster why -Mpol 1)" "the option wins"
expect_part '"scontrol release 1"' "$(muster why 1)" "no cluster is named"
must muster why 2 --clusters=all
read -ra release < <(grep -o 'scontrol [^"]*' <<<"$OUT")
must scontrol -M beta update job 2 StartTime=now+1hour
must as alice "${release[@]}"
await 15 BeginTime squeue -M beta -h -j 2 -o %r
expect "beta pol" "$(seff -M all 1 | words sed -n 's/^Cluster: //p')" "seff in both"
must env SLURM_CLUSTERS=all seff 2
expect_match "Job ID: 2.Cluster: beta.*" "$OUT" "seff where the job is"
run seff -M all 99
expect 2 "$RC" "no cluster has the job"
expect "beta 1 pol 0" "$(muster waste -M all --until now+1hours --json | words jq -r '.cluster, (.users | length)')" "waste"

# Changes act in the named cluster, and in no other.
must scontrol -M beta update job 2 comment=there
expect "there (null)" "$(words squeue -M all -h -n held -o %k)"
expect "beta pol" "$(printf '%s\n' 'cluster beta' 'show config' cluster 'show config' | scontrol | words sed -n 's/^ClusterName *= //p')"
run scontrol -M beta reconfigure
expect_part "this host's files are not those of beta" "$ERR"
must scancel -M beta -n held
expect "CANCELLED PENDING" "$(words squeue -M all -h -t all -n held -o %T)"
must scancel -M all 1

# The history is one table, mixed by the time of submission.
expect "3;beta" "$(new_job alice -M beta --wait -o /dev/null --wrap true)"
expect "beta|1 beta|2 pol|1 beta|3" "$(words sacct -L -j 1,2,3 -XnP -o cluster,jobid)"
expect "beta|1|far beta|1.batch|batch beta|1.0|printenv pol|1|held" "$(words sacct -M all -j 1 -nP -o cluster,jobid,jobname)"
expect "beta beta pol beta" "$(sacct -L -j 1,2,3 --json | words jq -r '.jobs[].cluster')"
expect "pol|1" "$(SLURM_CLUSTERS=beta words sacct -j 1,2,3 -XnP -o cluster,jobid)"
expect "Cluster" "$(words sacct -M nosuch -P -o cluster)"

# The shell of salloc works in its allocation. A job that it submits does not inherit that.
must as alice salloc -Q -M beta -p gpu sh -c 'echo $SLURM_WORKING_CLUSTER; srun printenv SLURMD_NODENAME
  sbatch -Q --wait -w n3 -o own.out --wrap "srun printenv SLURMD_NODENAME"; srun -M pol true'" 2>&1; true"
expect_match "beta:127.0.1.1:6817:11520.b2.srun: error: job [0-9]+ is in cluster beta.*" "$OUT"
expect n3 "$(<own.out)"
must as alice srun -Q -M beta -n1 printenv SLURMD_NODENAME : -n1 -p gpu printenv SLURM_CLUSTER_NAME
expect_part beta "$OUT" "a heterogeneous job"

# Of several clusters, that with the first start gets the job. In a tie it is the own one.
expect_match "[0-9]+;pol" "$(batch alice -M beta,pol -N4 --exclusive)"
await 15 RUNNING squeue -h -o %T
expect beta "$(SLURM_CLUSTERS=all as alice srun -Q printenv SLURM_CLUSTER_NAME)" "pol is full"
must batch alice -M all -A far -N2 -H
expect_match "[0-9]+;beta" "$OUT"
expect_part "Problem with submit to cluster pol: Invalid account" "$ERR"
run batch alice -M all -p nosuch
expect "1 sbatch: error: Can't run on any of the specified clusters" "$RC $(tail -1 <<<"$ERR")"
expect_part " on cluster beta a using 1 processors" "$(as alice sbatch -M all --test-only --wrap true 2>&1)"
