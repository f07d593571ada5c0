"""The commands that are measured. They run in bash, after the prelude."""

# $N is the size of the site, $JOB a waiting job, $JOBS a twentieth of them, and $NODES half of the nodes.
# A row that begins with "muster" has no counterpart in Slurm.
QUESTIONS = {
    "sacctmgr dump": "sacctmgr dump $CLUSTER file=dumped && cat dumped && rm dumped",
    "sacctmgr show assoc": "sacctmgr -P show assoc",
    "sacctmgr show assoc, one user": "sacctmgr -P show assoc user=u7",
    "sacctmgr show user withassoc": "sacctmgr -P show user withassoc",
    "sacctmgr show qos": "sacctmgr -P show qos",
    "sshare -a": "sshare -a",
    "sshare, one user": "as u7 sshare -U",
    "sprio": "sprio",
    "sprio -j": "sprio -j $JOB",
    "sinfo": "sinfo",
    "sinfo -Nl": "sinfo -Nl",
    "sinfo -O gresused": "sinfo -N -O nodelist,gres,gresused,cpusstate,allocmem",
    "sinfo --json": "sinfo --json",
    "scontrol show node": "scontrol show node",
    "scontrol show node, one": "scontrol show node c0007",
    "scontrol show partition": "scontrol show partition",
    "scontrol show reservation": "scontrol show reservation",
    "scontrol show assoc_mgr": "scontrol show assoc_mgr",
    "scontrol show job, one": "scontrol show job $JOB",
    "squeue -S": "squeue -S -p,u,i -o '%i %P %u %Q %T %R'",
    "squeue --start": "squeue --start",
    "squeue -r": "squeue -r",
    "squeue --me": "as u7 squeue --me",
    "squeue -w, half of the nodes": "squeue -w $NODES",
    "sbatch --test-only": "as u7 sbatch --test-only -N4 -t 60 --wrap true 2>&1",
    "srun -n1 true": "srun -n1 true",
    "sreport, accounts and users": "sreport cluster AccountUtilizationByUser start=now-1days end=now+1days",
    "sdiag": "sdiag",
    "metrics of nodes": "metrics /nodes",
    "metrics of users": "metrics /jobs-users-accts",
    "REST nodes": "rest slurm nodes/",
    "REST shares": "rest slurm shares",
    "REST one job": "rest slurm job/$JOB",
    "REST associations": "rest slurmdb associations/",
    "REST one user": "rest slurmdb user/u7",
    "muster metrics": "metrics ''",
    "muster web, jobs": "web jobs",
    "muster web, counts of jobs": "web queue",
    "muster web, nodes": "web nodes",
    "muster web, jobs on nodes": "web nodes/jobs?nodes=$NODES",
    "muster web, associations": "web associations",
    "muster web, shares": "web shares",
    "muster web, runs": "web runs",
    "muster why": "muster why $JOB",
    "muster doctor": "muster doctor --no-jobs || true",
    "muster waste": "muster waste",
    "muster audit": "muster audit --user u7",
    "muster config diff": "muster config diff || true",
    "muster adopt": "muster adopt $(dirname $SLURM_CONF) --dry-run --force || true",
    "muster simulate": "muster simulate trace",
}
CHANGES = {
    "sbatch, 10 times": "for i in {1..10}; do as u7 sbatch -p p0 -t 60 -o /dev/null --wrap true; done",
    "sacctmgr add user, 10 times": "for i in {1..10}; do sacctmgr -i add user new$i account=a$i; done",
    "sacctmgr modify user, 10 times": "for i in {1..10}; do sacctmgr -i modify user u$i set MaxJobs=77; done",
    "sacctmgr modify qos, 10 times": "for i in {0..9}; do sacctmgr -i modify qos q$i set MaxJobsPerUser=88; done",
    "sacctmgr load of a dump": "sacctmgr dump $CLUSTER file=again && sacctmgr -i load again",
    "drain and resume half of the nodes": "scontrol update node=$NODES state=drain reason=x && scontrol update node=$NODES state=undrain",
    "drain and resume a node, 5 times": "for n in c000{1..5}; do scontrol update node=$n state=drain reason=x;"
    " scontrol update node=$n state=undrain; done",
    "hold and release many jobs": "scontrol hold $JOBS && scontrol release $JOBS",
    "create and delete a reservation, 5 times": "for i in {1..5}; do scontrol create reservation=x users=u1 nodes=c[0004-0010]"
    " start=now+40days duration=60 && scontrol delete reservation=x; done",
    "scontrol reconfigure": "scontrol reconfigure && sinfo -s",
    "scrontab": "as u7 scrontab crontab && as u7 scrontab -l && as u7 scrontab -r",
    "scancel --name": "scancel --state=PENDING --name=job3",
    "srun, output of one task": "srun -n1 cat text | wc -c",
    "srun, output of 32 tasks with --label": "srun -N4 -n32 --label head -c $((N * 1000000)) text | wc -c",
    "srun --unbuffered": "srun -n1 --unbuffered head -c $((N * 3000000)) text | wc -c",
    "srun, input of one task": "srun -n1 wc -c <text",
    "sbcast": "salloc -Q -N4 sbcast -f text $PWD/copy.%n && cat copy.* | wc -c && rm copy.*",
    "10 jobs with a large environment": "for i in $(seq $((N * 100))); do printf -v V$i %01000d $i; export V$i; done; for i in {1..10}; do"
    " sbatch -Q -o /dev/null --wrap 'srun true'; done; finish",
    "a chain of dependencies": "id=$(sbatch --parsable -H -o /dev/null --wrap true); first=$id; for i in $(seq $((N * 3))); do"
    " id=$(sbatch --parsable -d afterok:$id -o /dev/null --wrap true); done; scontrol release $first; finish",
    "100 tasks of a long array with %8": "id=$(sbatch --parsable -a 1-$((N * 10000))%8 -o /dev/null --wrap 'echo >>ran'); :>>ran;"
    " until [ $(wc -l <ran) -ge 100 ]; do sleep 0.2; done; scancel $id; finish",
    "many steps at once, with sstat": "salloc -Q -N4 -n32 bash -c ':>up; for i in $(seq $((N * 20))); do srun -N1 -n1 --overlap --mem=0 sh -c"
    " \"echo >>up; exec flock -s gate true\" & done; until [ $(wc -l <up) -ge $((N * 20)) ]; do sleep 0.2; done; sstat -a -j $SLURM_JOB_ID;"
    " flock -u 9; wait' 9>&9",
    "MPI start": "srun -N4 -n$((N * 16)) --overcommit --mpi=pmi2 bash rank",
}
PRELUDE = """set -o pipefail
as() { setpriv --reuid "$1" --regid users --clear-groups "${@:2}"; }
get() { curl -fsSg --unix-socket "$REST_SOCKET" -H "X-SLURM-USER-TOKEN: $TOKEN" "http://localhost/$1"; }
rest() { get "$1/v0.0.44/$2"; }
web() { get "muster/v1/$1"; }
metrics() { curl -fsSk --noproxy '*' "$METRICS$1"; }
finish() { while [ -n "$(squeue -h -p debug -u root -o %i)" ]; do sleep 1; done; }
"""
# One rank of an MPI program as PMI-1 sees it: it publishes its address, waits for all others, and reads 16 addresses.
RANK = """ask() { echo "$*" >&$PMI_FD; read -r -u $PMI_FD answer; }
ask cmd=init pmi_version=1 pmi_subversion=1
ask cmd=get_my_kvsname; space=${answer##*kvsname=}
ask cmd=put kvsname=$space key=k$PMI_RANK value=$(printf %0200d $PMI_RANK)
ask cmd=barrier_in
for other in {0..15}; do ask cmd=get kvsname=$space key=k$other; done
[[ $answer == *0015* ]] && echo ok; ask cmd=finalize
"""
