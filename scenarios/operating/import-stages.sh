#!/bin/bash
# The import takes or names what only the running slurmctld knows, and never changes a node that has joined.
# docs/operating/move-from-slurm.md. The lists have the form of Slurm 26.05. deploy/move-in tests a whole move.
HERE=$(dirname "$(readlink -f "$0")")
. "$HERE/../lib/scenario.sh"
start_site policy ScronParameters=enable
EDITOR="sed -i \\\$aNodeName=m[1-3]" must muster config edit --why test
EDITOR="printf '%s\n' 'NodeName=k1 State=CLOUD' SuspendProgram=/bin/true ResumeProgram=/bin/true SuspendTime=9999 >>" must muster config edit
cp -r "$HERE/old-site/later" old
echo 1714521600 >old/until
: >old/events
sed -i 's,^SuspendProgram .*,SuspendProgram = /off,' old/config
sed -Ei '/^5011.batch/s/@0:15@/@@/' old/jobs

# node NAME STATE REASON [LINE]
node() { printf 'NodeName=%s\n   State=%s\n   Reason=%s [root@1]\n   %s\n\n' "$1" "$2" "$3" "${4:-}"; }
# reservation NAME START NODES FLAGS: it lasts two hours.
reservation() {
  local start
  start=$(date -d "$2" +%s)
  printf 'ReservationName=%s StartTime=%s EndTime=%s\n   Nodes=%s Flags=%s\n   Users=alice State=ACTIVE\n' "$1" "$start" $((start + 7200)) "$3" "$4"
}
drains() { scontrol -o show node | sed -n 's/^NodeName=\([^ ]*\).* Reason=\(.*\) \[.*/\1 \2/p' | one_line; }

{
  node n1 DOWN gone 'Weight=7 Gres=(null)'
  node m1 IDLE+DRAIN 'bad DIMM a=b' 'Comment=rack 4'
  node m2 DOWN fan
  node d1 DOWN+DYNAMIC_NORM disk CPUTot=2
  node m3 IDLE+DRAIN muster
  node k1 IDLE+CLOUD ''
} >old/nodes
printf 'PartitionName=main\n   AllowAccounts=physics Default=YES\n' >old/partitions
{
  reservation daily '-1 hour' m1 DAILY,SPEC_NODES
  reservation cores '-1 hour' 'n[2-3]' SPEC_NODES
  printf '     NodeName=%s CoreIDs=%s\n' n2 0-1 n3 0,2-3
  reservation stop '-1 hour' 'n[1-4]' MAINT,ALL_NODES
  reservation 'my res' '-1 hour' m2 SPEC_NODES
} >old/reservations
printf '%s\n' '1 node n1 down 20 root PERM /bin/echo a b' '2 node * up 0 bob /bin/true' '3 node * up 0 root /bin/false' >old/triggers
printf '%s\n' 5017,PENDING,3,alice 5016,PENDING,1,bob >old/owners
echo 'JobId=5016 CronJob=Yes Partition=main' >old/descriptions
echo '0 3 29 2 * true' >old/crontab-bob
echo JobId=5017 >old/description-5017
echo '#!/bin/sh' >old/script-5017

# stops TEXT [OPTION]...: the import changes nothing, and says this.
stops() {
  run muster import slurm --from old "${@:2}"
  expect_part "$1" "$ERR" "the refusal"
  expect '1 root' "$RC $(sacctmgr -nP show account format=account)$(drains)" "the cluster after the refusal"
}

# Nothing that the old site restricts is lost unless the operator names it.
stops 'add PrivateData=none'
printf '%s\n' StoragePass=secret PrivateData=jobs >"$DIR/etc/slurmdbd.conf"
echo 'AccountingStorageEnforce = limits' >>old/config
echo 'physics|alice||cpu=600' >old/runminutes
sed -i 's/^low|/&Novel/' old/qos
echo 'two words|||root|1||||||||||||||||||' >>old/associations
LOST=main/AllowAccounts,reservation/my_res,reservation/stop
stops "--accept AccountingStorageEnforce,Flags=Novel,MaxTRESRunMins=cpu,PrivateData,main/AllowAccounts,refused,${LOST#*,}"
stops 'MaxTRESRunMins=cpu=600 of physics alice' --accept "$LOST,PrivateData"
echo StoragePass=secret >"$DIR/etc/slurmdbd.conf"
LOST+=,AccountingStorageEnforce,Flags=Novel,MaxTRESRunMins=cpu,refused
stops reservation/stop --dry-run

must muster import slurm --from old --accept "$LOST" --last --dry-run
expect '' "$(drains; strigger --get; scrontab -u bob -l 2>/dev/null; find . -name 'slurm-jobs-*')" "after a dry run"

must muster import slurm --from old --accept "$LOST"
for part in 'NodeName=n1 Weight=7 # without Gres' 'PartitionName=main AllowAccounts=physics' 'n1 Reason=gone' 'SuspendExcNodes=m3,n1' \
  'part of the move: stop' '3, for job 5017' 'crontabs, until --last: bob' 'NOT be read: licenses' \
  'NodeName=d1 CPUs=2' 'd1 Reason=disk' 'the reason slurm: k1' 'stays open until' 'get 0:9: 5011.batch' 'as accepted: my res'; do
  expect_part "$part" "$OUT" "the summary"
done
expect 'm1 bad DIMM a=b / m2 fan' "$(drains)" "drains"
expect CANCELLED "$(sacct -DnP -j 5011.batch -o state | head -1)" "a step without an exit code"
expect_part 'Comment=rack 4' "$(scontrol show node m1)"
expect 'cores / daily' "$(scontrol -o show reservation | sed 's/^[^=]*=//; s/ StartTime.*//' | sort | one_line)" "reservations, after $OUT"
expect_part CoreCnt=5 "$(scontrol show reservation cores)"
expect_part 'job 5017 belongs to Slurm' "$(words sbatch -d afterany:5017 --wrap true)"
expect_part 'm[1-3]: left to Slurm' "$(muster doctor --no-jobs)"

# m1 moves while it is broken, and only Muster has a drain of m2. The last import can be repeated.
{ node m1 IDLE+DRAIN muster && node m2 IDLE '' && node k1 IDLE+CLOUD ''; } >old/nodes
must scontrol update NodeName=k1 State=DRAIN Reason=slurm
must muster import slurm --from old --accept "$LOST" --last
expect_part 'scontrol update NodeName=k1 State=RESUME' "$OUT" "a node that was left to Slurm"
[[ $OUT != *'stays open'* ]] || wrong "the last import calls the move open"
must scontrol update NodeName=k1 State=RESUME
as alice cmp old/script-5017 slurm-jobs-*/alice/5017.sh || wrong "the script was not saved for its owner"
must muster import slurm --from old --accept "$LOST" --last
expect_match '.*--clear --id=1.*scrontab -u bob -r.*scancel --state=PENDING 5017.*' "$OUT" "the commands for Slurm"
expect_part 'drains that only Muster has, kept: m2' "$OUT"
expect 'm1 bad DIMM a=b / m2 fan' "$(drains)" "drains at the end"
expect '1 node n1 down 20 root PERM /bin/echo a b' "$(words strigger --get --noheader)" "triggers"
must sbatch -d afterany:5017 --wrap true

# A crontab that its owner has written in Muster stays.
echo '0 4 29 2 * true' >old/crontab-bob
run muster import slurm --from old --accept "$LOST" --last
expect '1 0 3 29 2 * true' "$RC $(scrontab -u bob -l)" "another crontab"
