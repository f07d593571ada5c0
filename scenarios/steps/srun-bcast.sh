#!/bin/bash
# --bcast runs a copy of the program on each node, and --send-libs copies its libraries. sbcast needs -f to replace.
# srun(1) --bcast, --send-libs; sbcast(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

printf '#!/bin/sh\necho $0\n' >program
chmod +x program
must as alice srun -Q -w 'n[1-2]' --bcast program
expect "$WORK/slurm_bcast_1.0_n1 $WORK/slurm_bcast_1.0_n2" "$(sort <<<"$OUT" | xargs)"
expect "$WORK/copy alice" "$(as alice srun -Q --bcast="$WORK/copy" ./program) $(stat -c %U copy)"
expect_part "$WORK/cat_libs/libc.so" "$(as alice srun -Q --bcast="$WORK/cat" --send-libs --bcast-exclude=NONE cat /proc/self/maps)"
run srun --bcast=/nowhere/copy program
expect_match "1 .*Failed to broadcast '$WORK/program'. Step launch aborted." "$RC $ERR"
expect "17 0" "$(salloc -Q bash -c 'sbcast program copy; echo $?; sbcast -f program copy; echo $?' 2>err | xargs)"

seq 300000 >numbers
must as alice salloc -Q sh -c 'sbcast --compress numbers packed && sbcast --send-libs --exclude=NONE /bin/cat sent'
must cmp numbers packed
expect_part libc.so "$(ls sent_libs)"
expect "$WORK/small" "$(as alice srun -Q --bcast="$WORK/small" --compress=lz4 ./program)"
submit alice --hold
run as alice sbcast -j "$JOB" program early
expect "255 sbcast: error: Slurm job $JOB lookup error: Job is pending execution" "$RC $ERR"

held=$(squeue -h -j "$JOB" -O SLUID | xargs)
run as alice salloc -Q sbcast -j "$held" program early
expect "255 sbcast: error: Slurm job $held lookup error: Job is pending execution" "$RC $ERR" "another job, by its SLUID"
must as alice salloc -Q sh -c 'own=$(squeue -h -j $SLURM_JOB_ID -O SLUID); SLURM_JOB_ID=999 sbcast -j $own program named'
must cmp program named
expect "Invalid job id specified" "$(scontrol listpids "$held" n1 2>&1)"

# The loader is one of the libraries. An unknown compression is only reported. Of --multi-prog, the file is copied.
expect_part ld-linux "$(ls sent_libs)"
echo '0 /bin/echo ran' >tasks
must srun -Q --bcast="$WORK/tasks.copy" --compress=zlib --multi-prog tasks
expect "ran srun: error: Compression type 'zlib' unknown, disabling compression support." "$OUT $ERR"
must cmp tasks tasks.copy

mkdir of_site
echo "BcastParameters=DestDir=$WORK/of_site" >>"$SLURM_CONF"
must salloc -Q sbcast program relative
must cmp program of_site/relative
