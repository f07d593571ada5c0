"""Trains a small network, and continues from its checkpoint. With --faults, its first run crashes and its second one hangs."""
import os
import sys
import time
from pathlib import Path

# Otherwise cuBLAS may add in another order in each run.
os.environ["CUBLAS_WORKSPACE_CONFIG"] = ":4096:8"
import torch

checkpoint, has_faults = Path(sys.argv[1]), "--faults" in sys.argv
run = int(os.environ.get("SLURM_RESTART_COUNT", 0))
torch.use_deterministic_algorithms(True)
torch.manual_seed(0)
model = torch.nn.Sequential(torch.nn.Linear(1024, 4096), torch.nn.GELU(), torch.nn.Linear(4096, 1024)).cuda()
optimizer = torch.optim.SGD(model.parameters(), lr=1)
done = 0
if checkpoint.exists():
    done, weights = torch.load(checkpoint)
    model.load_state_dict(weights)

for step in range(done + 1, 301):
    inputs = torch.randn(4096, 1024, device="cuda", generator=torch.Generator("cuda").manual_seed(step))
    optimizer.zero_grad()
    loss = torch.nn.functional.mse_loss(model(inputs), inputs.roll(1, 1))
    loss.backward()
    optimizer.step()
    if step % 50 == 0:
        torch.save((step, model.state_dict()), checkpoint.with_suffix(".new"))
        checkpoint.with_suffix(".new").replace(checkpoint)
        print(f"saved step {step}")
        # This leaves time to kill the leader.
        time.sleep(1)
    if has_faults and (run, step) == (0, 120):
        print("crash in run 0")
        os.abort()
    if has_faults and (run, step) == (1, 220):
        print("hang in run 1")
        time.sleep(3600)
print(f"final loss {loss.item():.6f}")
