#!/bin/bash
# The tasks of a job run in an image of Apptainer on two nodes, as their user. scancel ends what runs in the image.
# Debian 12 lacks Apptainer. Put DIR/bin on PATH after: micromamba create -p DIR -c conda-forge apptainer
. "$(dirname "$0")/../lib/scenario.sh"
need apptainer busybox
start_site steps

install -D "$(type -P busybox)" root/bin/busybox
chroot root /bin/busybox --install -s /bin
echo inside >root/where
HOME=$WORK/root-home must apptainer build image.sif root

cat >task <<'TASK'
echo "$SLURM_PROCID $SLURMD_NODENAME $(id -u) $(cat /where)"
exec sleep 4242
TASK
# --unsquash: without it, the user needs access to /dev/fuse.
submit alice -w 'n[1-2]' --mem=1000 -D "$WORK" -o out --wrap 'srun apptainer --silent exec --unsquash image.sif sh task'
await 30 '0 n1 1001 inside?1 n2 1001 inside' sort out
await 5 2 pgrep -cfx 'sleep 4242'
cancel "$JOB"
expect 0 "$(pgrep -cfx 'sleep 4242')" "the processes that are left"
