#!/bin/bash
# muster adopt says what becomes of a Slurm site's files, and applies them only if nothing is let in that Slurm keeps out.
# docs/operating/configure.md.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

mkdir -p site/plugstack.conf.d && cp "$DIR"/etc/{slurm,plain}.conf site
printf '%s\n' JobSubmitPlugins=lua MCSPlugin=mcs/user MaxJobCount=77 SchedulerParameters=defer,bf_window=60 >>site/slurm.conf
printf '%s\n' StoragePass=secret PrivateData=usage >site/slurmdbd.conf
echo "include $WORK/site/plugstack.conf.d/*.conf" >site/plugstack.conf
echo 'required gate.so' >site/plugstack.conf.d/gate.conf
cp "$SCENARIOS/../deploy/package/examples/job_submit.lua" site

run muster adopt site --dry-run
rows() { sed -n "s/^$1  *//p" <<<"$OUT" | tr -s ' ' | cut -d: -f1 | one_line; }
expect "1 slurm.conf MCSPlugin / slurmdbd.conf PrivateData" "$RC $(rows 'NOT ENFORCED')"
expect "slurm.conf SchedulerParameters=defer / slurmdbd.conf StoragePass" "$(rows ignored)"
expect_match "job_submit.lua the file .* / plugstack.conf gate.so / slurm.conf JobSubmitPlugins, MaxJobCount" "$(rows enforced)"
expect_part "SchedulerParameters=defer,bf_window=60,bf_job_part_count_reserve=0" "$OUT"
cp -r site policies
printf '%s\n' PurgeJobAfter=90days ArchiveJobs=yes ArchiveDir=/archive ArchiveSteps=no >>policies/slurmdbd.conf
expect_part 'DIFFERS slurmdbd.conf ArchiveDir=/archive, ArchiveJobs=yes, PurgeJobAfter=90days: add these lines' \
  "$(words muster adopt policies --dry-run | tr -s ' ')"
mv policies/slurmdbd.conf policies/included.conf
printf '%s\n' 'Include included.conf' 'Include slurmdbd.conf' Parameters=PreserveCaseUser >policies/slurmdbd.conf
expect_match '.*DIFFERS.*PurgeJobAfter=90days.*' "$(words muster adopt policies --dry-run)" "an included file"
expect_part 'DIFFERS slurmdbd.conf Parameters' "$(words muster adopt policies --dry-run | tr -s ' ')"
[[ $OUT != *secret* ]] || wrong "the password is printed"

run muster config check site/slurm.conf
expect_match "1 muster: error: not enforced: .*MCSPlugin.*" "$RC $ERR"

run muster adopt site
expect "1 10000" "$RC $(conf MaxJobCount)"
must muster adopt site --force
expect_part "SchedulerParameters=defer is accepted, but this version does not act on it" "$ERR"
expect_match "77 2 .*/site/slurm.conf +muster adopt" "$(conf MaxJobCount) $(muster config history | tail -1)"

rm site/{slurmdbd.conf,plugstack.conf}
sed -i /MCSPlugin/d site/slurm.conf
must muster adopt site --dry-run

# Every host would get a private file, unless it is one of the controllers.
chmod 600 site/{plain.conf,job_submit.lua}
run muster adopt site --dry-run
expect_match "1 plain.conf not all users can read this file.*" "$RC $(rows 'NOT ENFORCED')"
[[ $(rows 'NOT ENFORCED') != *job_submit.lua* ]] || wrong "a script of the controllers counts as published"
chmod 644 site/plain.conf

# Nor does a later version publish one.
(umask 077 && echo '# hush' >site/more.conf)
echo 'Include more.conf' >>site/slurm.conf
SLURM_CONF=$PWD/site/slurm.conf run scontrol reconfigure
expect_match "1 .*more.conf: not all users can read this file.*apply --force.*" "$RC $ERR"
sed -i /more.conf/d site/slurm.conf

# The copy for "muster init" hides the secrets that only a folder has hidden.
mkdir -m 700 closed
printf '%s\n' ClusterName=other 'SlurmctldHost=x(127.0.0.1)' SlurmctldPort=7999 NodeName=m1 >closed/slurm.conf
echo 'NodeName=m1 Agent=/bin/true Parameters="community=hush"' >closed/fence.conf
must env -u SLURM_CONF "MUSTER_HOME=$PWD/copy" muster adopt closed
expect "600 644" "$(stat -c %a copy/conf/{fence,slurm}.conf | xargs)" "the modes of the copy"

# A site without slurmdbd keeps its next job id, also in a cluster without accounting.
mkdir old
printf '%s\n' 'ClusterName = old' 'NEXT_JOB_ID = 700' 'AccountingStorageType = (null)' >old/config
echo 1714521600 >old/until
: >old/queue
must muster import slurm --from old --last
expect 700 "$(conf NEXT_JOB_ID)" "the next job id"

echo '- {topology: t, ring: {rings: []}}' >site/topology.yaml
run muster config check site/slurm.conf
expect_match "1 .*topology t: ring is not supported.*" "$RC $OUT"
echo 'SwitchName=s Nodes=n1' >site/topology.conf
must muster config check site/slurm.conf
expect_part "ring is not supported by this version, so topology.conf is used" "$OUT"
echo '- {topology: t, flat: true}' >site/topology.yaml
must muster adopt site --dry-run
touch site/resources.yaml
run muster config check site/slurm.conf
expect_match "1 .*not enforced: resources.yaml. See.*" "$RC $ERR"
run muster adopt site --dry-run
expect_match "1 resources.yaml .*" "$RC $(rows 'NOT ENFORCED')"

sed -i 's/bf_window=60/&,max_switch_wait=24:00:00/' site/slurm.conf
run muster adopt site --dry-run
expect ignored "$(awk '/max_switch_wait/ && !/bf_job_part_count_reserve/ { print $1 }' <<<"$OUT")" "a value that is no number"
