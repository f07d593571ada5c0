#!/bin/bash
# The version in the log is in force. Files with a stale base do not undo it, and scontrol's changes are differences.
# docs/operating/configure.md; scontrol(1) reconfigure.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain
unset VISUAL

# Another host's copy of the files.
mkdir login && cp "$DIR"/etc/{slurm,plain}.conf login
on_login() { SLURM_CONF=$WORK/login/slurm.conf "$@"; }

echo MaxJobCount=77 >>"$SLURM_CONF"
run muster config diff
expect "1 --- version 1 / +++ $SLURM_CONF / + MaxJobCount=77" "$RC $(one_line <<<"$OUT")"
must scontrol reconfigure
expect " scontrol: version 2 is in force / scontrol: + MaxJobCount=77" "$OUT $(one_line <<<"$ERR")"

echo MinJobAge=55 >>login/slurm.conf
run on_login scontrol reconfigure
expect_match "1 stale base: .*version 2 by root on .*\+ MaxJobCount=77.*--force.*" "$RC $ERR"
expect "77 300 sec" "$(conf MaxJobCount) $(conf MinJobAge)"
echo MaxJobCount=77 >>login/slurm.conf
must on_login muster config apply --why 'shorter queue'
expect_part "login/gres.conf does not exist, so that of version 2 stays" "$ERR"
run scontrol reconfigure
expect_match "1 .*version 3 by root on .*: shorter queue.*" "$RC $ERR"

# A tool writes the same files to all hosts, and reconfigures from any of them.
cp login/slurm.conf "$SLURM_CONF"
sed -i s/MinJobAge=55/MinJobAge=66/ "$SLURM_CONF"
must scontrol reconfigure
must on_login muster config diff 3 3
run on_login scontrol reconfigure
expect 1 "$RC" "before the tool has run"
cp login/slurm.conf "$SLURM_CONF"
must on_login scontrol reconfigure
expect "55 sec" "$(conf MinJobAge)"

EDITOR='sed -i s/KillWait=4/KillWait=5/' must muster config edit plain.conf
expect "- KillWait=4 / + KillWait=5" "$(muster config diff 5 6 | one_line)"
EDITOR='echo KilWait=1 >>' run muster config edit
expect_match "1 .*unrecognized key: KilWait.*your edit is kept in .*" "$RC $ERR"
EDITOR='muster config rollback 1 --why test; echo WaitTime=1 >>' run muster config edit
expect_match "1 .*version 7 has replaced version 6.*your edit is kept in .*" "$RC $ERR"
expect "10000 4 sec" "$(conf MaxJobCount) $(conf KillWait)"
expect_match "7 .* root +$(uname -n) +rollback to version 1: test" "$(muster config history | tail -1)"
expect_match "VERSION +APPLIED +BY_UID +HASH / 7 +[-0-9T:]+ +0 +[0-9a-f]{12}" "$(muster config versions | sed -n '1p;$p' | one_line)"
expect "$(muster config history --json)" "$(muster config versions --json)"
expect "$(muster config show 7)" "$(muster config show 0 2>&1)" "0 is the version in force"
run scontrol reconfigure
expect 1 "$RC" "the files that were rolled back"
must muster config apply --force
run as alice muster config apply
expect "1 77" "$RC $(conf MaxJobCount)"

must scontrol update partition=debug maxtime=5
must scontrol update nodename='n[1-2]' weight=3
must scontrol create partitionname=idle nodes=n1
must scontrol create partitionname=busy nodes=n1
submit alice --hold -p busy
changes=('NodeName=n[1-2] Weight=3' 'PartitionName=busy Nodes=n1 (created)' 'PartitionName=debug MaxTime=5')
expect "${changes[*]} PartitionName=idle Nodes=n1 (created)" "$(muster config diff | sed -n 's/^! //p' | xargs)"
must scontrol reconfigure
expect_part "reset to the files: PartitionName=debug MaxTime=5" "$ERR"
expect "busy infinite debug infinite" "$(sinfo -ho '%R %l' | sort | xargs)"

# Only the change that causes a note prints it. A warning is repeated.
EDITOR='echo JobSubmitPlugins=pbs >>' run muster config edit
expect_match "1 .*JobSubmitPlugins=pbs has no effect.*" "$RC $ERR" "an edit"
printf '%s\n' AccountingStorageType=accounting_storage/slurmdbd MCSPlugin=mcs/user >>"$SLURM_CONF"
run scontrol reconfigure
expect_match "1 .*MCSPlugin has no effect.*apply --force.*" "$RC $ERR" "a new restriction that is not enforced"
must muster config apply --force
expect "note: accounting / warning: MCSPlugin" "$(grep -oE '(note|warning): \w+' <<<"$ERR" | one_line)" "new findings"
echo WaitTime=9 >>"$SLURM_CONF"
must scontrol reconfigure
expect "warning: MCSPlugin" "$(grep -oE '(note|warning): \w+' <<<"$ERR" | one_line)" "known findings"
