"""Calls CUDA's driver. `list` prints the UUID of each GPU that it shows, and `crash` runs a kernel that writes to address 8."""
import ctypes
import sys
import uuid

KERNEL = b""".version 6.0
.target sm_50
.address_size 64
.visible .entry crash() { .reg .u64 %at; mov.u64 %at, 8; st.global.u32 [%at], 1; ret; }
"""
NO_DEVICE = 100

cuda = ctypes.CDLL("libcuda.so.1")


def check(code: int) -> None:
    if code != 0:
        name = ctypes.c_char_p()
        cuda.cuGetErrorName(code, ctypes.byref(name))
        sys.exit((name.value or b"an unknown error").decode())


def list_gpus() -> None:
    count, name = ctypes.c_int(), ctypes.create_string_buffer(16)
    check(cuda.cuDeviceGetCount(ctypes.byref(count)))
    for device in range(count.value):
        check(cuda.cuDeviceGetUuid(name, device))
        print(f"GPU-{uuid.UUID(bytes=name.raw)}")


def crash() -> None:
    context, module, kernel = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_void_p()
    check(cuda.cuDevicePrimaryCtxRetain(ctypes.byref(context), 0))
    check(cuda.cuCtxSetCurrent(context))
    check(cuda.cuModuleLoadData(ctypes.byref(module), KERNEL))
    check(cuda.cuModuleGetFunction(ctypes.byref(kernel), module, b"crash"))
    check(cuda.cuLaunchKernel(kernel, 1, 1, 1, 1, 1, 1, 0, None, None, None))
    check(cuda.cuCtxSynchronize())


if (code := cuda.cuInit(0)) != NO_DEVICE:
    check(code)
    {"list": list_gpus, "crash": crash}[sys.argv[1]]()
