#!/bin/bash
# The report of `muster doctor` has no secret of the configuration, a reason, an agent, a job, a variable or the log.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/deep.sh"
start_site plain SlurmctldLogFile=/run/scenario/controller.log AccountingStoragePass=hushone \
  'JobCompLoc=http://me:hushtwo@127.0.0.1:9/hushthree?key=hushfour' SchedulerParameters=bf_interval=7,hushfive \
  AccountingStorageParameters=token=73519046 PriorityWeightTRES=cpu=10 RequeueExit=42
printf '%s\n' '#!/bin/sh' 'tr "=\n" "  " >&2; exit 1' >"$DIR/etc/agent"
chmod 755 "$DIR/etc/agent"
install -m 600 <(echo hushsix) "$DIR/etc/bmc.key"
write_for_node fence.conf '# hushseven' \
  "NodeName=n1 Agent=$DIR/etc/agent Parameters=\"community=hushnine ip=73519046\" PasswordFile=$DIR/etc/bmc.key"
must scontrol update NodeName=n2 State=DRAIN Reason='the password is hushten' Comment=hushten
export TOKEN=husheleven
must new_job alice -J hushtwelve --wrap 'sleep 100 # hushtwelve'
echo '2027-01-01T00:00:00Z  WARN hush thirteen: No such file or directory' >>"$DIR/controller.log"

run muster doctor --deep n1 --report report
cp report "$DIR/log"
expect_part hushnine "$OUT" "what the agent has printed"
expect '' "$(grep -E 'hush|73519046' report)" "secrets"
expect 600 "$(stat -c %a report)"
for part in 'n1: c1 has asked its fence device' 'n2: out of service' bf_interval=7 PriorityWeightTRES=cpu=10 RequeueExit=42 "Linux $(uname -r)" 'cgroup v' \
  '*** No such file or directory'; do
  expect_part "$part" "$(cat report)"
done

# A report is needed most when the cluster does not answer.
kill -9 "$(cat "$DIR/run/c1.pid")"
run muster doctor --report report
expect_part 'Configuration of this host' "$(cat report)"
expect '' "$(grep -E 'hush|73519046' report)" "secrets of this host's files"
