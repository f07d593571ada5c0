#!/bin/bash
# More GPUs than any node has, and names that no node has, are refused at once.
# sbatch(1) --gres.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

e() {
  as alice sbatch "$@" --wrap true 2>&1
  echo "rc=$?"
}
expect "sbatch: error: Batch job submission failed: Requested node configuration is not available~rc=1~" "$(e --gres=gpu:3 -N1 | tr '\n' '~')" "gpu:3"
expect "sbatch: error: Batch job submission failed: Requested node configuration is not available~rc=1~" "$(e --gpus=9 | tr '\n' '~')" "--gpus=9"
expect_part "Invalid generic resource (gres) specification" "$(e --gres=fpga:1)" "fpga"
expect_part "rc=1" "$(e --gres=fpga:1)" "fpga"
expect "Valid gres options are:~gpu[[:type]:count]~" "$(srun --gres=help | tr '\n' '~')" "--gres=help"
