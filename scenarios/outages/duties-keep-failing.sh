#!/bin/bash
# Snapshots, the completion feed and mail fail. muster doctor names each of them for as long as it does.
# docs/operating/monitor.md: Failing paths and programs
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() { mount --mkdir -t tmpfs -o ro,mode=1777 backup "$DIR/backup"; }
start_site plain JobCompType=jobcomp/filetxt JobCompLoc=/run/scenario/backup/jobs MailProg=/run/scenario/backup/mail \
  SlurmctldParameters=muster_snapshot_dir=/run/scenario/backup,muster_snapshot_interval=1
subjects() { muster doctor --no-jobs | sed -n 's/.* duties  *[^ ]*: \([^,]*\), for .*/\1/p' | LC_ALL=C sort -u | xargs; }

must srun true
await 60 'JobCompLoc MailProg muster_snapshot_dir' subjects
await 30 'MUSTER CRITICAL: duties*' muster doctor --no-jobs --nagios
advised 'FAILED duties .*JobCompLoc' 'fix it on that host: docs/operating/monitor.md, Failing paths and programs'
expect_in_manual monitor 'Failing paths and programs' reference/probes.md

mount -o remount,rw "$DIR/backup"
install -m 755 /bin/true "$DIR/backup/mail"
sed -i 's/muster_snapshot_interval=1/muster_snapshot_interval=2/' "$SLURM_CONF"
must scontrol reconfigure
await 60 '' subjects
