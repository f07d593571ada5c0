"""The nodes, accounts, reservations and jobs of a site. They are the same in each run, and on both systems."""
import random
import time

# A job as the REST API takes it, with the number of its user.
Job = tuple[int, dict[str, object]]

SETTINGS = """AccountingStorageEnforce=associations,limits,qos AccountingStorageTRES=gres/gpu GresTypes=gpu DefMemPerCPU=100
JobAcctGatherType=jobacct_gather/linux PriorityType=priority/multifactor PriorityWeightAge=1000 PriorityWeightFairshare=10000
PriorityWeightJobSize=1000 PriorityWeightPartition=1000 PriorityWeightQOS=2000 MaxJobCount=500000 MaxArraySize=100001 MinJobAge=300
MaxTasksPerNode=512 MessageTimeout=100 ScronParameters=enable MetricsType=metrics/openmetrics SuspendProgram=/bin/true
ResumeProgram=/bin/true SuspendTime=36000 ResumeTimeout=36000 ResumeRate=0 SuspendExcNodes=n[1-4] SlurmdTimeout=36000
SchedulerParameters=bf_interval=30""".split()
# Once the idle cost is known, the periodic cycles of both schedulers become rare, or they would count for other rows.
RARE_CYCLES = "SchedulerParameters=batch_sched_delay=0,bf_interval=3000,sched_interval=3000"


def nodes(first: int, count: int) -> str:
    return f"c[{first + 1:04}-{first + count:04}]"


def rack(number: int) -> str:
    return nodes(50 * number, 50)


def has_gpus(number: int) -> bool:
    return number % 4 == 1


class Workload:
    """Racks of 50 nodes, every fourth with GPUs. p0 has all racks without GPUs, p1 the others, and each further partition one rack."""

    def __init__(self, size: int) -> None:
        self.size, self.racks, self.accounts, self.users, self.qos = size, 4 * size, 50 * size, 500 * size, 10 * size
        self.half_of_the_nodes = nodes(0, 100 * size)

    def user_names(self) -> list[str]:
        return [f"u{n}" for n in range(self.users)] + [f"new{n}" for n in range(100)]

    def slurm_conf(self) -> list[str]:
        lines = []
        for number in range(self.racks):
            gpus = "Gres=gpu:a100:4" if has_gpus(number) else ""
            hardware = f"Sockets=2 CoresPerSocket=32 RealMemory=256000 Features=ib,gen{number % 3},rack{number} {gpus}"
            lines.append(f"NodeName={rack(number)} NodeAddr=127.1.{number}.[1-50] State=CLOUD {hardware}")
        for number in range(self.racks):
            racks = [number] if number > 1 else [other for other in range(self.racks) if has_gpus(other) == has_gpus(number)]
            lines.append(f"PartitionName=p{number} Nodes={','.join(map(rack, racks))} MaxTime=2-0 PriorityJobFactor={1 + number % 5}")
        return lines

    def gres_conf(self) -> list[str]:
        return [f"NodeName={rack(number)} Name=gpu Type=a100 File=/dev/nvidia[0-3]" for number in range(self.racks) if has_gpus(number)]

    def account_of(self, user: int) -> int:
        return user % self.accounts

    def accounts_file(self) -> list[str]:
        lines = ["Parent - 'root'"] + [f"Account - 'f{n}':Fairshare={10 + n}" for n in range(5 * self.size)]
        for n in range(self.accounts):
            lines += [f"Parent - 'f{n // 10}'", f"Account - 'a{n}':Fairshare={1 + n % 9}:GrpTRES=cpu=20000:QOS='normal,q{n % self.qos}'"]
        for n in range(self.accounts):
            lines += [f"Parent - 'a{n}'"] + [f"User - 'u{u}':DefaultAccount='a{n}':MaxJobs=500" for u in range(n, self.users, self.accounts)]
        return lines

    def reservations(self) -> list[str]:
        return [
            f"reservation=r{n} accounts=a{n} nodes={nodes(10 * n, 10)} start=now+{72 + n % 90}hours duration=240{' flags=weekly' * (n % 4 == 0)}"
            for n in range(20 * self.size)
        ]

    def running_jobs(self) -> list[Job]:
        """They fill all nodes."""
        size: dict[str, object] = {"minimum_nodes": 5, "tasks": 320}
        return [
            (n, size | {"partition": f"p{int(has_gpus(n // 10))}", "required_nodes": [nodes(5 * n, 5)], "time_limit": 600 + n * 37 % 2000})
            for n in range(40 * self.size)
        ]

    def waiting_jobs(self) -> list[Job]:
        """A tenth are arrays. A fifth wait for the job before them. Few users own most jobs."""
        dice, jobs, user = random.Random(1), [], 0
        for n in range(2000 * self.size):
            user = user if n % 5 == 1 else int(self.users * dice.random() ** 3)
            partition, count = dice.choice([0, 0, 1, dice.randrange(self.racks)]), dice.choice([1, 1, 1, 1, 2, 4, 16])
            job: dict[str, object] = {
                "name": f"job{n // 5 % 20}",
                "partition": f"p{partition}",
                "minimum_nodes": count,
                "tasks": count * dice.choice([1, 4, 16, 64]),
                "time_limit": dice.choice([10, 60, 240, 720, 1440, 2880]),
                "qos": dice.choice(["normal", f"q{self.account_of(user) % self.qos}"]),
            }
            job |= {"tres_per_node": f"gres/gpu:{dice.choice([1, 2, 4])}"} if has_gpus(partition) else {}
            job |= {1: {"dependency": "afterok:"}, 6: {"dependency": "afterany:"}, 4: {"constraints": "ib"}}.get(n % 10, {})
            job |= {3: {"array": "1-20%5"}, 13: {"array": "1-20"}}.get(n % 20, {})
            jobs.append((user, job))
        return jobs

    def trace(self) -> list[str]:
        """Past jobs for `muster simulate`."""
        lines = ["JobID|User|Account|Partition|Submit|ElapsedRaw|TimelimitRaw|AllocNodes|AllocCPUS"]
        for n, (user, job) in enumerate(self.waiting_jobs()[: 100 * self.size], 1):
            submit = time.strftime("%FT%T", time.gmtime(1.7e9 + n * 100 // self.size))
            limit = int(str(job["time_limit"]))
            cells = [n, f"u{user}", f"a{self.account_of(user)}", job["partition"], submit, limit * 20, limit, job["minimum_nodes"], job["tasks"]]
            lines.append("|".join(map(str, cells)))
        return lines
