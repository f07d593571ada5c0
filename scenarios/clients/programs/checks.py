"""Assertions for the programs of this directory."""
import subprocess
import time


def expect(wanted, got):
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def await_value(wanted, read, seconds=90):
    limit = time.monotonic() + seconds
    while read() != wanted and time.monotonic() < limit:
        time.sleep(0.5)
    expect(wanted, read())


def output_of(command):
    return subprocess.check_output(command, shell=True, text=True).strip()
