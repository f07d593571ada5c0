#!/bin/bash
# Jobs get their shares of a node's energy, from RAPL, the GPUs' libraries or the BMC. A wrap or a restart loses nothing.
# slurm.conf(5) AcctGatherEnergyType; acct_gather.conf(5); sacct(1), sstat(1) ConsumedEnergy;
# docs/internals/nodes.md#energy.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
need cc ipmi_sim ipmitool
# A meter that needs more than half a second gives an estimate, so other scenarios must not keep it waiting.
renice -n -10 -p $$ >/dev/null 2>&1

put() { echo "$2" >"$1.new" && mv "$1.new" "$1"; }
# rapl JOULES: sets all counters. Only the package and its memory count, so the node has twice as much.
rapl() { for zone in /sys/class/powercap/*; do put "$zone/energy_uj" "${1}000000"; done; }
used() { sacct -nP -j "$1" -o "${2:-ConsumedEnergyRaw,EnergyBasis}" "${@:3}" | one_line; }
metric() { curl -s --noproxy '*' http://127.0.0.{1,2,3}:6817/metrics/nodes | sed -n "s/^muster_node_$1{node=\"$2\"} //p"; }
# start_job OPTION...: returns when its step of one CPU is measured.
start_job() {
  submit alice "$@" --wrap 'srun -n1 -c1 --exact sleep 600'
  await 30 '*ed' sstat -nP -j "$JOB.0" -o EnergyBasis
}

mount -t tmpfs class /sys/class || exit 1
for zone in :0=package-0 :0:0=core :0:1=dram :1=psys -mmio:0=package-0; do
  folder=/sys/class/powercap/intel-rapl${zone%=*}
  mkdir -p "$folder" && echo "${zone#*=}" >"$folder/name" && echo 10000000000 >"$folder/max_energy_range_uj"
done
rapl 9000
start_rest_site AcctGatherEnergyType=acct_gather_energy/rapl AcctGatherNodeFreq=1 MetricsType=metrics/openmetrics \
  SlurmdParameters=config_overrides,muster_inlet=/run/scenario/inlet-%n
put "$DIR/inlet-n1" 21600

start_job -w n1 -c1 && quarter=$JOB
start_job -w n1 -c2 && half=$JOB
start_job -w n2 --exclusive && whole=$JOB
# Idle energy counts from a node's first reading in the log.
await 15 0 metric energy_joules_total n1
rapl 9500
await 15 '250|estimated' sstat -nP -j "$half.0" -o ConsumedEnergy,EnergyBasis
must_api alice GET "../../muster/v1/job/$half/usage?live=true"
expect '[500,250]' "$(got '[.steps[].energy.joules]')" "running steps"
kill -KILL "$(<"$DIR/run/n1.pid")"
until_true 60 "the end of n1" is_gone n1
rapl 2000
start_node n1
cancel "$quarter" "$half" "$whole"
expect '1500|estimated' "$(used "$quarter" '' -X)" "a quarter of a node"
expect '3K / 3K / 1.50K' "$(used "$half" ConsumedEnergy)" "a job, its script and its step"
expect '6000|measured' "$(used "$whole" '' -X)" "a whole node"
expect_part ',energy=6000,' "$(used "$whole" AllocTRES -X)"
await 15 6000 metric energy_joules_total n1
await 15 4500 metric job_energy_joules_total n1
await 15 22 shown node n1 InletCelsius
expect '' "$(shown node n2 InletCelsius)" "a node without its sensor"
must_api alice GET node/n1
expect 6000 "$(got '.nodes[0].energy.consumed_energy')"

# A job gets the energy of its own GPU. The other GPUs have no counter, and draw 50 W each.
mkdir n3 n4
cc -shared -fPIC -o n3/libnvidia-ml.so.1 "$SCENARIOS/steps/gpu-library.c" || exit 1
cp n3/libnvidia-ml.so.1 n4/librocm_smi64.so
for gpu in 0 1; do
  echo "drm_render_minor $((128 + gpu))" | install -D /dev/stdin "/sys/class/kfd/kfd/topology/nodes/$gpu/properties"
done
mount -t tmpfs driver /proc/driver || exit 1
printf '%s\n' "NodeName=n[1-2] Name=gpu File=$DIR/dev/gpu[0-1]" 'NodeName=n3 AutoDetect=nvml' 'NodeName=n4 AutoDetect=rsmi' \
  >"$DIR/etc/gres.conf"
put "$DIR/gpu-3" 100 && put "$DIR/gpu-128" 100
sed -i 's|energy/rapl|energy/gpu|' "$SLURM_CONF"
must scontrol reconfigure
for node in n3 n4; do LD_LIBRARY_PATH=$WORK/$node restart_node $node; done
await 20 150 shown node n3 CurrentWatts
await 20 50 shown node n4 CurrentWatts
start_job -w n3 --gres=gpu:1 && nvidia=$JOB
start_job -w n4 --gres=gpu:1 && amd=$JOB
put "$DIR/gpu-3" 800 && put "$DIR/gpu-128" 400
cancel "$nvidia" "$amd"
expect '700|measured / 300|measured' "$(used "$nvidia,$amd" '' -X)" "GPUs"

# The simulated BMC is on the network, so the nodes find an ipmitool that knows its address.
cc -shared -fPIC -o dcmi.so "$SCENARIOS/steps/dcmi-module.c" || exit 1
printf '%s\n' 'name "bmc"' "loadlib \"$WORK/dcmi.so\" \"\"" 'set_working_mc 0x20' 'startlan 1' 'addr 127.0.0.1 623' \
  'priv_limit admin' 'allowed_auths_admin md5' endlan 'user 2 true "admin" "secret" admin 60 md5' >lan.conf
printf '%s\n' 'mc_setbmc 0x20' 'mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02' 'mc_enable 0x20' >emu
start bmc ipmi_sim -n -c lan.conf -f emu -s .
printf '#!/bin/sh\nexec %s -I lan -H 127.0.0.1 -U admin -P secret "$@"\n' "$(command -v ipmitool)" >ipmitool
mount -t tmpfs sbin /usr/local/sbin && install ipmitool /usr/local/sbin || exit 1
await 15 '*Instantaneous power reading: * 515 Watts*' sh ipmitool dcmi power reading
sed -i 's|energy/gpu|energy/ipmi|; s|muster_inlet=.*|muster_inlet=dmci|' "$SLURM_CONF"
run scontrol reconfigure
expect_part 'muster_inlet=dmci is not dcmi or an absolute path' "$ERR"
sed -i 's/dmci/dcmi/' "$SLURM_CONF"
printf '%s\r\n' EnergyIPMIFrequency=2 EnergyIPMIPowerSensors=Node=DCMI EnergyIPMIPassword=secret >"$DIR/etc/acct_gather.conf"
must scontrol reconfigure
await 20 '*CurrentWatts=515 AveWatts=* InletCelsius=24*' scontrol show node n2
expect 'EnergyIPMIPassword has no effect' "$(grep -ho 'EnergyIPMI.* has no effect' "$DIR"/log/n2.* | sort -u)"
start_job -w n2 --exclusive
cancel "$JOB"
expect_match '[1-9][0-9]*\|estimated' "$(used "$JOB" '' -X)" "from samples of the power"
