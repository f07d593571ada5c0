#!/bin/bash
# Maestro runs a study of three steps that depend on each other.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool maestro
start_clients_site
cat >study.yaml <<'END'
description: {name: chain, description: Three steps.}
batch: {type: slurm, host: plain, bank: test, queue: debug}
study:
  - name: first
    description: Writes a line.
    run: {cmd: "echo 1 >result", nodes: 1, procs: 1, walltime: "00:02:00"}
  - name: second
    description: Starts a step.
    run: {cmd: "$(LAUNCHER) printenv SLURM_STEP_ID >result", nodes: 1, procs: 1, walltime: "00:02:00", depends: [first]}
  - name: third
    description: Joins the results.
    run: {cmd: "cat $(first.workspace)/result $(second.workspace)/result >result", nodes: 1, procs: 1, walltime: "00:02:00", depends: [second]}
END
must maestro run -y -fg -s 2 -o out study.yaml
expect "1 0" "$(xargs <out/third/result)"
