"""A node with its own network, processes, name and boot id. Its faults are files that the programs of the site look for."""
import os
import subprocess
import uuid
from pathlib import Path

from setting import Setting, sh


class Node:
    def __init__(self, setting: Setting, name: str, number: int) -> None:
        self.setting = setting
        self.name = name
        self.address = f"10.77.1.{number}"
        self.link = f"v{number}"
        self.machine: subprocess.Popen[bytes] | None = None

    def flag(self, fault: str) -> Path:
        return self.setting.folder / "faults" / f"{self.name}.{fault}"

    def boot(self) -> None:
        folder = self.setting.folder
        boot_id = folder / "run" / f"{self.name}.boot"
        boot_id.write_text(f"{uuid.uuid4()}\n")
        (folder / "spool" / self.name).mkdir(exist_ok=True)
        slurmd = "slurmd -b" if self.machine else "slurmd"
        init = self.setting.program(f"init.{self.name}", f"""hostname {self.name}
mount --bind {boot_id} /proc/sys/kernel/random/boot_id
until ip link set eth0 up 2>/dev/null; do sleep 0.2; done
ip link set lo up
ip addr add {self.address} peer 10.77.0.1 dev eth0
ip route add default via 10.77.0.1
{"muster-noded" if self.setting.is_muster else slurmd} -D -N {self.name} & wait""")
        isolate = "unshare --net --uts --mount --propagation unchanged --pid --kill-child --mount-proc"
        self.machine = self.setting.spawn(self.name, f"{isolate} {init}")
        pid = self.machine.pid
        self.setting.wait_for(self.name, lambda: os.readlink(f"/proc/{pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        sh(f"ip link add {self.link} type veth peer name eth0 netns {pid}")
        sh(f"ip link set {self.link} up")
        sh(f"ip route add {self.address} dev {self.link} src 10.77.0.1")

    def cut(self) -> None:
        sh(f"ip link del {self.link}", check=False)

    def switch_off(self) -> None:
        # A machine without power closes no connection.
        self.cut()
        if self.machine:
            self.machine.kill()
            self.machine.wait()
        self.flag("off").touch()
