#!/bin/bash
# A dialog lists the nodes or jobs that it changes, and changes no others. The dashboard remembers ended jobs.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site MinJobAge=2 RebootProgram=/bin/true
printf 'SwitchName=%s\n' 'left Nodes=n[1-3]' 'right Nodes=n4' 'top Switches=left,right' >"$DIR/etc/topology.conf"
printf '%s\n' TopologyPlugin=topology/tree 'NodeSet=pair Nodes=n[1-2]' >>"$SLURM_CONF"
must muster config apply

# submit_sweep COUNT: held jobs of alice. One curl costs much less than as many sbatch.
submit_sweep() {
  curl --no-progress-meter --noproxy '*' --parallel --parallel-max 16 -H "X-SLURM-USER-TOKEN: $(token alice)" \
    --json "$(job true 'hold: true, name: "sweep-learning-rate"')" "$URL$API/job/submit?number=[1-$1]" >/dev/null
}
export URL API
browse dialogs
