"""An owner's `scontrol update`: each field × a job that has named it and one that has not, and some fields of a running job.

An answer has the exit code, the output, and each field of `scontrol show job` that has changed.
"""
from pages import text_fields
from site_commands import Answers, Chosen, await_state, empty_the_queue, must
from user_commands import USER, masked, run_as, set_up, text_lines

# The option of sbatch that names a field, and changes of that field.
FIELDS = {
    "-A guests": ["Account=crew", "Account=nosuch"], "-q second": ["QOS=normal", "QOS=nosuch"],
    "-p short": ["Partition=main", "Partition=main,short", "Partition=nosuch"],
    "--reservation=own": ["ReservationName=own", "ReservationName="],
    "-J old": ["JobName=new", "Name=new"], "--comment=old": ["Comment=new", "Comment=", "AdminComment=new"], "--extra=old": ["Extra=new"],
    "--wckey=old": ["WCKey=new"], "--mail-type=end": ["MailType=begin,fail", "MailType=none"], "--mail-user=old": ["MailUser=new"],
    "-o old": ["StdOut=/tmp/new.%j", "StdOut=new"], "-e old": ["StdErr=/tmp/new"], "-i old": ["StdIn=/tmp/new"],
    "-D /var": ["WorkDir=/tmp"],
    "-t20": ["TimeLimit=10", "TimeLimit=40", "TimeLimit+=5", "TimeLimit-=5", "TimeLimit=UNLIMITED", "EndTime=2036-01-02T03:04:05"],
    "-t20 --time-min=5": ["TimeMin=8", "TimeMin=30"], "-t20 --deadline=2036-06-01": ["Deadline=2036-05-01", "Deadline=2036-07-01"],
    "--begin=2036-06-01": ["StartTime=2036-01-02T03:04:05", "StartTime=now+3daysT09:30:00", "EligibleTime=2036-01-02"],
    "-d singleton": ["Dependency=singleton", "Dependency=", "Dependency=afterok:699999"],
    "--nice=10": ["Nice=20", "Nice=5", "Nice", "Priority=0", "SiteFactor=5", "ResetAccrueTime"], "--no-requeue": ["Requeue=1", "Requeue=0"],
    "-a 1-4%2": ["ArrayTaskThrottle=3"], "-L matlab:2": ["Licenses=matlab:1", "Licenses=", "Licenses=matlab:9"],
    "-N2": ["NumNodes=3", "NumNodes=1-2", "ReqNodes=1", "NumNodes=9"], "-n4": ["NumTasks=2", "NumCPUs=6", "ReqProcs=6"],
    "-c2": ["CPUsPerTask=4", "CPUsPerTask=1"], "--ntasks-per-node=2": ["TasksPerNode=3"], "--mincpus=2": ["MinCPUsNode=4"],
    "--mem=600": ["MinMemoryNode=900", "MinMemoryNode=2G", "MinMemoryCPU=200", "MinMemoryNode=9000"], "--tmp=1": ["MinTmpDiskNode=0"],
    "--gres=gpu:1": ["Gres=gpu:2", "Gres=gpu:0", "TresPerNode=gres/gpu:2", "Gres=gpu:9"],
    "-B 1:2:1": ["ReqSockets=1", "ReqCores=4", "ReqThreads=1"], "-S1": ["CoreSpec=2", "ThreadSpec=1"],
    "-C fast": ["Features=slow", "Features=", "Features=nosuch"], "--prefer=fast": ["Prefer=slow"],
    "-w n1": ["ReqNodeList=n[2-3]", "ReqNodeList=", "NodeList=n2"], "-x n1": ["ExcNodeList=n2", "ExcNodeList="],
    "--contiguous": ["Contiguous=no", "Contiguous=yes"], "--exclusive": ["OverSubscribe=yes", "OverSubscribe=no"],
    "--switches=1@5": ["Switches=2@10", "wait-for-switch=60"], "--delay-boot=5": ["DelayBoot=10", "Reboot=no"],
    "--mcs-label=old": ["MCSLabel=new"],
}
OF_RUNNING = ["TimeLimit=10", "TimeLimit=40", "JobName=new", "Comment=new", "Account=guests", "QOS=second", "Partition=short",
              "MinMemoryNode=300", "NumCPUs=2", "Licenses=matlab:1", "Requeue=0", "MailType=end", "StdOut=/tmp/new", "Nice=5",
              "Dependency=singleton", "NumNodes=2"]
# These fields change with time alone.
VARYING = {"RunTime", "LastSchedEval", "Scheduler", "AccrueTime"}


def answers(is_chosen: Chosen) -> Answers:
    cases = [(options, change) for named, changes in FIELDS.items() for change in changes for options in ("-H", f"-H {named}")]
    cases += [("-t20 -w n1 --mem=600 -L matlab:2", change) for change in OF_RUNNING]
    names = {f"sbatch {options}: scontrol update {change}": (options, change) for options, change in cases}
    if not any(map(is_chosen, names)):
        return
    set_up()
    must(f"scontrol create reservation=own users={USER} nodes=n4 starttime=now+5days duration=60")
    for name, (options, change) in names.items():
        if is_chosen(name):
            yield name, update(options, change)
    must("scontrol delete reservation=own")


def update(options: str, change: str) -> list[str]:
    code, job = run_as(f"sbatch --parsable -o /dev/null {options} --wrap 'exec sleep 600' 2>/dev/null")
    if code != "0":
        return [f"exit of sbatch={code}"]
    job = job.strip()
    if not options.startswith("-H"):
        await_state(job, "RUNNING")
    before = fields_of(job)
    code, printed = run_as(f"scontrol update jobid={job} {change}")
    after = fields_of(job)
    empty_the_queue(USER)
    changed = [f"{key}={after.get(key, '(not shown)')}" for key in sorted({*before, *after}) if before.get(key) != after.get(key)]
    return [f"exit={code}", *text_lines("printed", printed), *changed]


def fields_of(job: str) -> dict[str, str]:
    # The owner has the time zone of the host, and a scenario has another one.
    return {key: masked(value) for key, value in text_fields(f"env -u TZ scontrol show job {job}") if key not in VARYING}
