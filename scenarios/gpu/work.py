"""Holds memory of a GPU, and computes for one second between pauses.

The last line has the percentage of its whole life in which it computed, the MiB in use, and the joules of NVML's counter.
"""
import argparse
import ctypes
import time

began = time.monotonic()
nvml = ctypes.CDLL("libnvidia-ml.so.1")
nvml.nvmlInit_v2()


def joules() -> int:
    """With ConstrainDevices, NVML lists only the job's GPU. 0: it has no counter."""
    gpu, millijoules = ctypes.c_void_p(), ctypes.c_ulonglong()
    nvml.nvmlDeviceGetHandleByIndex_v2(0, ctypes.byref(gpu))
    nvml.nvmlDeviceGetTotalEnergyConsumption(gpu, ctypes.byref(millijoules))
    return millijoules.value // 1000


def work(gib: int, seconds: float, pause: float) -> tuple[float, int]:
    """Returns the seconds of work, and the MiB in use."""
    # The import takes seconds, which belong to the job.
    import torch

    tensors = [torch.zeros(gib << 30, dtype=torch.uint8, device="cuda"), *torch.randn(2, 4096, 4096, device="cuda")]
    print("ready")
    end, busy = time.monotonic() + seconds, 0.0
    while (start := time.monotonic()) < end:
        while time.monotonic() < start + 1:
            for _ in range(8):
                torch.mm(tensors[1], tensors[1], out=tensors[2])
            torch.cuda.synchronize()
        busy += time.monotonic() - start
        time.sleep(pause)
    free, total = torch.cuda.mem_get_info()
    return busy, (total - free) >> 20


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--gib", type=int, default=1)
parser.add_argument("--seconds", type=float, required=True)
parser.add_argument("--pause", type=float, default=0)
given = parser.parse_args()
joules_before = joules()
busy_seconds, mib = work(given.gib, given.seconds, given.pause)
print(round(100 * busy_seconds / (time.monotonic() - began)), mib, joules() - joules_before)
