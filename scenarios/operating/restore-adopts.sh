#!/bin/bash
# A restore adopts the jobs that began after the snapshot, and starts no job a second time.
# docs/operating/backup.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site policy

# The job notes each of its starts, and ends with this exit code when the file NAME exists.
until_file() { echo "echo \$SLURM_JOB_ID >>$WORK/starts; until [ -e $WORK/$1 ]; do sleep 0.2; done; exit ${2:-0}"; }
result() { sacct -nPX -j "$1" -o user,state,exitcode; }
adopted() { muster snapshot adopted | awk -v job="$1" '$1 == job { $1 = $3 = ""; print }' | xargs; }

install -m 666 /dev/null starts
submit alice -w n1 --wrap "$(until_file early)" && vanished=$JOB
submit alice -w n1 -H --wrap "$(until_file early)" && finished=$JOB
submit alice -w n4 -H --wrap "$(until_file late)" && waiting=$JOB
submit alice -w n2 -H -a 1-2%1 --wrap "$(until_file late)" && array=$JOB
await_state "$vanished" RUNNING
for job in "$waiting" "$finished" "$array"; do must scontrol update JobId="$job" StartTime=now+1hour; done
must scontrol release "$waiting,$finished,$array"
must muster snapshot save "$DIR/snapshot"

for job in "$waiting" "$finished" "$array"; do must scontrol update JobId="$job" StartTime=now; done
touch early
await_state "$vanished" COMPLETED
await_state "$finished" COMPLETED
submit bob -w n1 -t 77 -c 8 --wrap "$(until_file late 3)" && new=$JOB
submit carol -w 'n[2-3]' -N2 --wrap "srun -J long bash -c '$(until_file late)'; srun -J next touch $WORK/next" && wide=$JOB
submit bob -w n3 --wrap "$(until_file never)" && cancelled=$JOB
submit bob -w n3 --wrap "$(until_file outage 4)" && meanwhile=$JOB
eventually 20 has_lines starts 9 || fail "9 starts" "$(cat starts)"
# The node has to forget the two jobs that are over. It asks for that with a heartbeat.
restart_node n1
await 20 '*as node n1 of cluster*as node n1 of cluster*registered as node*' cat "$DIR/log/n1.out"

for name in "${CONTROLLERS[@]}" n4; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
for name in "${CONTROLLERS[@]}" n4; do until_true 60 "the end of $name" is_gone "$name" || exit 1; done
touch outage
rm -rf "$DIR"/state/*
muster snapshot restore "$DIR/snapshot" --name c1 >"$DIR/log/restore.out" 2>&1 || fail "a restore" "$(cat "$DIR/log/restore.out")"
for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done
until_true 60 "the controllers" do_all_vote || exit 1

await 30 '*have not reported: n4.*' muster snapshot adopted
expect "bob RUNNING 1:17:00 n1" "$(queued "$new" '%u %T %l %N')"
expect "carol RUNNING n[2-3]" "$(queued "$wide" '%u %T %N')"
expect RUNNING "$(queued "${array}_1")"
expect "bob n1 adopted" "$(adopted "$new")"
expect 8 "$(shown node n1 CPUAlloc)"
await 15 'bob|FAILED|4:0' result "$meanwhile"
expect 'PENDING ran after the snapshot, held' "$(queued "$vanished" '%T %r')"
expect 'PENDING ran after the snapshot, held' "$(queued "$finished" '%T %r')"

# After its release, the job on the silent node could start elsewhere. A new job does.
expect 'PENDING held after a restore' "$(queued "$waiting" '%T %r')"
must muster snapshot release
expect_part 'have not reported: n4' "$OUT"
must scontrol update JobId="$waiting" StartTime=now ReqNodeList=n3
submit bob -w n3 --wrap true
await_state "$JOB" COMPLETED
await_reason "$waiting" Cleaning
start_node n4
await 30 '*All nodes have reported.' muster snapshot adopted
expect "RUNNING n4" "$(queued "$waiting" '%T %N')"

cancel "$cancelled"
expect_part 'bob|CANCELLED by 0' "$(result "$cancelled")"
touch late
await 20 'bob|FAILED|3:0' result "$new"
await 20 'alice|COMPLETED|0:0' result "$waiting"
await 20 'carol|COMPLETED|0:0' result "$wide"
expect "$wide.0|long|2 $wide.1|next|2" "$(sacct -nP -j "$wide" -o jobid,jobname,nnodes | grep '\.[01]' | xargs)"
expect "$wide" "$(sort starts | uniq -d)" "jobs with two starts; this one has two tasks"
