"""Writes the files of the site, and starts its daemons."""
import shutil
from pathlib import Path

from lane import Lane
from setting import Setting, sh, table


def controllers(setting: Setting) -> range:
    return range(1, 4 if setting.is_muster else 2)


def configure(setting: Setting, lanes: list[Lane]) -> None:
    folder = setting.folder
    nodes = [node for lane in lanes for node in lane.nodes]
    with_gpu = [node.name for node in nodes if node.name.startswith("gpu")]
    for name in with_gpu:
        sh(f"mknod {folder}/dev/{name} c 1 3")
    hosts = [f"10.77.0.{at} c{at}" for at in controllers(setting)] + [f"{node.address} {node.name}" for node in nodes]
    node_lines = [f"NodeName={it.name} NodeAddr={it.address} CPUs=1" + " Gres=gpu:1" * (it.name in with_gpu) for it in nodes]
    files = {
        "slurm.conf": base_lines(setting) + profile_lines(setting) + node_lines + partition_lines(setting, lanes),
        "gres.conf": [f"NodeName={name} Name=gpu File={folder}/dev/{name}" for name in with_gpu],
        "hosts": ["127.0.0.1 localhost", *hosts],
    }
    if not setting.is_muster:
        files["cgroup.conf"] = ["CgroupPlugin=disabled"]
    else:
        files["slurm.conf"].append("TLSType=tls/none")
        if setting.profile != "default":
            files["fence.conf"] = fence_lines(setting, lanes)
    for name, lines in files.items():
        (folder / "etc" / name).write_text("\n".join(lines) + "\n")
    shutil.copy(Path(__file__).with_name("train.py"), folder / "etc")
    setting.program("other", f"""[ -e {folder}/faults/$SLURMD_NODENAME.broken ] && end=failed || end=ran
echo $(date +%s.%N) $SLURMD_NODENAME $end >>others
[ $end = ran ] && exec sleep 120""")


def base_lines(setting: Setting) -> list[str]:
    folder = setting.folder
    mail = setting.program("mail", f'echo "$*" >>{folder}/log/mail')
    return [f"SlurmctldHost=c{at}(10.77.0.{at})" for at in controllers(setting)] + f"""ClusterName=recovery
SlurmUser=root
AuthInfo=socket={folder}/run/munge.sock
StateSaveLocation={folder}/state
SlurmdSpoolDir={folder}/spool/%n
SlurmctldPidFile={folder}/run/slurmctld.pid
SlurmdPidFile={folder}/run/%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SlurmdParameters=config_overrides
GresTypes=gpu
MinJobAge=3600
MailProg={mail}""".splitlines()


def profile_lines(setting: Setting) -> list[str]:
    lines = []
    if setting.has_checks:
        flag = f"{setting.folder}/faults/$SLURMD_NODENAME"
        scontrol = f"SLURM_CONF={setting.folder}/etc/slurm.conf {shutil.which('scontrol')}"
        health = setting.program("health", f"""[ -e {flag}.sick ] || exit 0
rm {flag}.sick
{scontrol} update NodeName=$SLURMD_NODENAME State={"DOWN" if setting.is_tuned else "FAIL"} Reason='health check'""")
        epilog = setting.program("epilog", f"[ ! -e {flag}.epilog ]")
        lines += [f"HealthCheckProgram={health}", "HealthCheckInterval=5", f"Epilog={epilog}"]
    if setting.is_tuned:
        lines += ["SlurmdTimeout=10", "KillWait=5", "RequeueExit=75", "SchedulerParameters=requeue_delay=0,bf_interval=5"]
        lines += ["SlurmctldParameters=enable_expedited_requeue"]
    if setting.profile == "resume":
        lines += ["SlurmctldParameters=enable_expedited_requeue,muster_gpu_faults,muster_suspect_nodes"]
    if setting.profile == "preempt":
        lines += ["PreemptType=preempt/partition_prio", "PreemptMode=CANCEL"]
    return lines


def partition_lines(setting: Setting, lanes: list[Lane]) -> list[str]:
    lines = [f"PartitionName={lane.fault} Nodes={lane.fault}[1-5] PriorityTier=2" for lane in lanes]
    if setting.profile == "preempt":
        lines += [f"PartitionName={lane.fault}-low Nodes={lane.fault}[1-5] PriorityTier=1" for lane in lanes]
    return lines


def fence_lines(setting: Setting, lanes: list[Lane]) -> list[str]:
    agent = setting.program("bmc", f"""while IFS== read -r key value; do
  case $key in action) action=$value ;; nodename) node={setting.folder}/faults/$value ;; esac
done
[ ! -e "$node.no-bmc" ] || {{ sleep 3; exit 1; }}
case $action in off) touch "$node.fenced"; sleep 1 ;; status) [ ! -e "$node.off" ] || exit 2 ;; esac""")
    proof = " ProofOfDeath=witness LeaseSec=20" if setting.is_tuned else ""
    return [f"MaxFences=10{proof}"] + [f"NodeName={lane.fault}[1-5] Agent={agent}" for lane in lanes]


def start_cluster(setting: Setting, lanes: list[Lane]) -> None:
    folder = setting.folder
    make_network(setting)
    sh(f"umask 077; head -c 1024 /dev/urandom >{folder}/etc/munge.key")
    setting.spawn("munged", f"munged -F --force --key-file={folder}/etc/munge.key --socket={folder}/run/munge.sock "
                  f"--pid-file={folder}/run/munged.pid --log-file={folder}/log/munged.log --seed-file={folder}/run/munge.seed")
    setting.wait_for("munged", (folder / "run/munge.sock").exists)
    for at in controllers(setting):
        muster = f"muster-controller -D --name c{at} --pidfile {folder}/run/c{at}.pid"
        setting.spawn(f"c{at}", muster if setting.is_muster else "slurmctld -D")
    if setting.is_muster:
        sh("muster init")
    for lane in lanes:
        for node in lane.nodes:
            node.boot()
    setting.wait_for("the nodes", lambda: count_idle() == 5 * len(lanes))


def make_network(setting: Setting) -> None:
    """Packets for a node without a link go into a sink, so that the sender hears nothing."""
    sh(f"""set -e
hostname c1
mount --bind {setting.folder}/etc/hosts /etc/hosts
ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward
ip link add sink type veth peer name sunk
ip link set sink arp off up
ip link set sunk up
ip route add 10.77.1.0/24 dev sink""")
    for at in controllers(setting):
        sh(f"ip addr add 10.77.0.{at} dev lo")


def count_idle() -> int:
    """A node that starts later than SlurmdTimeout may have been set DOWN, and is resumed."""
    states = table("sinfo -hN -o '%N %T'")
    if late := [name for name, state in states.items() if state.startswith("down")]:
        sh(f"scontrol update NodeName={','.join(late)} State=RESUME", check=False)
    return list(states.values()).count("idle")
