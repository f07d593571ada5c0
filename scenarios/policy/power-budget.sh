#!/bin/bash
# Jobs wait for the watts of a cluster, a rack, a partition and a period. They prefer cool nodes, and avoid hot ones.
# Muster's own: muster power --help
. "$(dirname "$0")/../lib/scenario.sh"
need jq
# inlet NODE CELSIUS
inlet() { echo "${2}000" >"$DIR/dev/inlet-$1"; }
write_site_files() {
  printf 'SwitchName=%s\n' 'r1 Nodes=n[1-2]' 'r2 Nodes=n[3-4]' 'top Switches=r[1-2]' >"$DIR/etc/topology.conf"
  inlet n1 20 && inlet n2 21 && inlet n3 25 && inlet n4 40
  cat >"$DIR/etc/job_submit.lua" <<'LUA'
function slurm_job_submit(job) if job.watts < 10 then job.watts = slurm.NO_VAL end return slurm.SUCCESS end
function slurm_job_modify() return slurm.SUCCESS end
LUA
}
start_site plain TopologyPlugin=topology/tree 'PartitionName=low Nodes=ALL' AcctGatherNodeFreq=1 JobSubmitPlugins=lua \
  SlurmdParameters=config_overrides,muster_inlet=/run/scenario/dev/inlet-%n
planned() { muster power show --json | jq -r '[.rules[] | select(.budget_watts) | "\(.name)=\(.planned_watts)"] | join(" ")'; }
# refused TEXT WORD...
refused() {
  run muster power "${@:2}"
  expect 1 "$RC" "exit code of ${*:2}"
  expect_part "$1" "$ERR"
}

must muster power set site --idle-watts 100 --cpu-watts 400 --gpu-watts 300 --budget 1200 --max-inlet 35
must muster power set r1 --rack r1 --budget 600
await 20 'drained Too hot' sinfo -h -n n4 -p debug -o '%T %E'
submit alice -c4 -t10 -w n1
await_state "$JOB" RUNNING
submit alice -c4 -t10
await 15 'RUNNING n3' queued "$JOB" '%T %N'
expect 'r1=600 site=1200' "$(planned)"

submit bob -t10 --node-watts=50
await_reason "$JOB" PowerNotAvail
expect 50 "$(shown job "$JOB" Watts)"
expect_part 'It needs 50 W, but the power budget "site" has 0 W free.' "$(muster why "$JOB")"
must muster power set site --budget 5k
must scontrol reconfigure
expect_part 'power budget "r1"' "$(muster why "$JOB")"
advised 'warning nodes n4: too hot' 'cool it; the node then returns by itself'
inlet n4 15
await 20 'RUNNING n4' queued "$JOB" '%T %N'
await_cure
cancel_all

must muster power set low --partition low --budget 300
submit alice -p low -G1 -t10 --node-watts=1
await_reason "$JOB" PowerNotAvail
expect_part 'It needs 400 W, but the power budget "low" has only 300 W for all jobs together.' "$(muster why "$JOB")"
must muster power set peak --budget 0 --start now+1hour --end now+2hours
submit alice -c4 -G2 -t30
await 15 'RUNNING n4' queued "$JOB" '%T %N'
submit alice -t90
await_reason "$JOB" PowerNotAvail
must muster power delete peak
await_state "$JOB" RUNNING

before=$(muster power show)
refused '--budget takes whole watts' set site --budget 5000M
refused 'Invalid node name' set x --nodes n9 --budget 1
refused 'no block or switch named r9' set x --rack r9 --budget 1
refused 'no node has the feature none' set x --feature none --budget 1
expect 1 "$(wc -l <<<"$ERR")" "no line of Slurm follows"
refused 'only one of' set x --rack r1 --nodes n1 --budget 1
refused 'a name has' set 'a b' --budget 1
refused 'needs a budget' set x
refused 'a name of its own' set site --end now+1hour
refused 'in the future' set x --budget 1 --end 2020-01-01
refused 'no power rule is named x' delete x
run as alice muster power delete site
expect_part 'Invalid user id' "$ERR"
expect "$before" "$(muster power show)"
expect_part 'name=r1 rack=r1 budget=600' "$(muster audit)"

must muster power set begun --budget 9k --start "$(date -d -2hours +%R)" --end "$(date -d +2hours +%R)"
sed -i 's/=r1/=r3/; s/r\[1-2/r[2-3/' "$DIR/etc/topology.conf"
must scontrol reconfigure
advised 'warning nodes cluster: the power rule r1 has no nodes' 'change or delete it with "muster power"'
must muster power delete r1
await_cure

echo 'User|Account|Submit|ElapsedRaw|NCPUS' >trace
for _ in 1 2 3 4; do echo 'alice|pa|2026-12-01T10:00:00|3600|4' >>trace; done
run muster simulate trace --json --power 'set site --idle-watts 100 --cpu-watts 400' \
  --with 'power set site --budget 1200' --with 'power set peak --budget 0 --end now+3hours'
expect '[2000,2000,2400,1200,3200,2000]' "$(jq -c '[.settings[].power | (.energy_kwh * 1000 | round), .peak_watts]' <<<"$OUT")" "$ERR"
expect '[0,3600,10800]' "$(jq -c '[.groups[0].waits[].longest_s]' <<<"$OUT")" "longest waits"
