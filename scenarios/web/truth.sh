#!/bin/bash
# Each view and export of the page has the facts of the commands, on an awkward cluster. MUSTER_FIRST_SEED chooses that cluster.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
RANDOM=${MUSTER_FIRST_SEED:-1}
start_web_site AccountingStorageTRES=gres/gpu,gres/shard GresTypes=gpu,shard MinJobAge=3600 \
  'PartitionName=short Nodes=n[1-2] MaxTime=200' 'PartitionName=shared Nodes=s1' 'NodeName=s1 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000'
sed -i 's/^NodeName=s1 .*/& Gres=gpu:a100:2,shard:8/' "$SLURM_CONF"
printf 'NodeName=s1 %s\n' "Name=gpu Type=a100 File=$DIR/dev/gpu[0-1]" 'Name=shard Count=8' >>"$DIR/etc/gres.conf"
must scontrol reconfigure
restart_node s1

add_account lattice parent=physics fairshare=parent
add_account arts fairshare=$((RANDOM % 50 + 2)) GrpJobs=$((RANDOM % 50 + 20))
add_user bob lattice fairshare=parent
add_user alice arts fairshare=$((RANDOM % 9 + 1))
add_qos relative flags=Relative MaxTRESPerUser=cpu=$((RANDOM % 40 + 50))
add_qos rare MaxJobsAccruePerUser=$((RANDOM % 9 + 1)) MaxTRESRunMinsPerUser=cpu=$((60 * (RANDOM % 900 + 100)))

# runs USER OPTION...
runs() {
  submit "$@" -t $((RANDOM % 100 + 30))
  await_state "$JOB" RUNNING
}

# These have ended, or wait again.
submit alice -J failed -c$((RANDOM % 4 + 1)) --gres=gpu:1 --wrap 'sleep 1; false'
await_end "$JOB"
submit bob -J whole -A lattice --exclusive -a 1-2 --wrap true
await 30 '' squeue -h
submit alice -J never-ran -H
must scancel "$JOB"
runs bob -J requeued -N$((RANDOM % 3 + 1)) --gpus-per-node=1
must scontrol requeuehold "$JOB"
await 30 PENDING queued "$JOB"

# Each node has at most one GPU in use before the job on several nodes starts, and not the same one.
runs alice -J first-gpu -A arts -w n$((RANDOM % 3 + 2)) --gres=gpu:1
runs bob -J several -N3 -w 'n[2-4]' --gres=gpu:1 --mem=$((RANDOM % 900 + 100))
runs alice -J range -w n1 -N1-$((RANDOM % 2 + 2)) --mem-per-cpu=$((RANDOM % 200 + 100))
runs carol -J shard -p shared --gres=shard:$((RANDOM % 3 + 1))
runs bob -J suspended -p short -w n1
await 10 '0:0[1-9]' queued "$JOB" %M
must scontrol suspend "$JOB"
must as alice sbatch -o /dev/null -D / -J parts -t 50 -w n1 --gres=gpu:1 : -J parts -t 50 -p shared --wrap 'exec sleep 1000'
submit carol -J throttled -p shared -t 60 -a 100-$((RANDOM % 900 + 101))%1

submit alice -J either -H -p debug,short -t 10 -n$((RANDOM % 4 + 1)) --gpus-per-task=1
submit bob -J later -A lattice --begin=now+1hour -t 10 --gpus=$((RANDOM % 4 + 1))
submit carol -J after -d "afterok:$JOB" -t 10

add_reservation repair Users=root StartTime=now Duration=60 Flags=MAINT,IGNORE_JOBS Nodes="n[2-$((RANDOM % 2 + 3))]"
add_reservation course Users=alice StartTime=now+1day Duration=$((RANDOM % 100 + 1)) Nodes=n1
must scontrol update NodeName=n$((RANDOM % 3 + 2)) State=DRAIN Reason=fan
browse truth
