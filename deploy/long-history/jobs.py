"""Five years of made-up jobs from history.c, as an export for Muster and as rows for slurmdbd."""
import os
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path

DAY_S = 86400
PERIOD_S = 1826 * DAY_S
STATES = {"COMPLETED": 3, "FAILED": 5, "OUT_OF_MEMORY": 11}
STEP_IDS = {"batch": -5, "extern": -4}
NO_TASK = 4294967294
JOB_COLUMNS = (
    "job_db_inx,id_job,id_array_job,id_array_task,job_name,id_user,id_group,account,work_dir,submit_line,state,"
    "time_submit,time_eligible,time_start,time_end,nodelist,node_inx,cpus_req,tres_alloc,tres_req"
)
JOB_CONSTANTS = (
    "id_assoc=2,id_qos=1,id_resv=0,id_wckey=0,het_job_id=0,het_job_offset=4294967294,state_reason_prev=0,"
    "nodes_alloc=1,`partition`='main',priority=1,timelimit=2880"
)
STEP_COLUMNS = (
    "job_db_inx,id_step,step_name,nodelist,node_inx,time_start,time_end,tres_alloc,"
    "tres_usage_in_ave,tres_usage_in_max,tres_usage_in_min,tres_usage_in_tot"
)


@dataclass(frozen=True)
class History:
    """The same two numbers always give the same jobs."""

    jobs: int
    until_s: int = field(default_factory=lambda: int(time.time()) - DAY_S)

    def generator(self, folder: Path) -> list[str]:
        """Compiles history.c into the folder, and returns the command that prints the jobs."""
        program = str(folder / "history")
        subprocess.run(["cc", "-O2", "-o", program, Path(__file__).with_name("history.c"), "-lm"], check=True)
        return [program, str(self.jobs), "1", str(self.until_s - PERIOD_S), str(self.until_s)]

    def start_export(self, folder: Path) -> subprocess.Popen[bytes]:
        """Makes the files of `muster import slurm --export`. That of the jobs is a pipe, and its writer is returned."""
        folder.mkdir()
        for name in "accounts organizations users wckeys usage events queue".split():
            (folder / name).touch()
        (folder / "qos").write_text("normal||00:00:00||cluster||1.000000||||||||||||||0|||||||||||||Normal QOS default\n")
        (folder / "associations").write_text("root||||1|normal|||||||||||||||||\n")
        (folder / "config").write_text(f"ClusterName = old\nNEXT_JOB_ID = {self.jobs + 1}\nSLURM_VERSION = 22.05.8\n")
        (folder / "until").write_text(f"{self.until_s}\n")
        os.mkfifo(folder / "jobs")
        # The shell opens the pipe, because that waits for the reader.
        return subprocess.Popen(["sh", "-c", 'exec "$@" >jobs', "sh", *self.generator(folder)], cwd=folder)

    def write_tables(self, folder: Path) -> str:
        """Writes the rows of slurmdbd's tables into the folder, and returns the SQL that loads them."""
        with (
            subprocess.Popen(self.generator(folder), stdout=subprocess.PIPE, text=True) as export,
            open(folder / "job.tsv", "w") as jobs,
            open(folder / "step.tsv", "w") as steps,
        ):
            assert export.stdout
            names = export.stdout.readline().rstrip().split("|")
            for line in export.stdout:
                row = dict(zip(names, line.rstrip().split("|")))
                if "." in row["JobIDRaw"]:
                    print(*step_values(row), sep="\t", file=steps)
                else:
                    print(*job_values(row), sep="\t", file=jobs)
        return f"""
            load data local infile '{folder}/job.tsv' into table peer_job_table ({JOB_COLUMNS}) set {JOB_CONSTANTS};
            load data local infile '{folder}/step.tsv' into table peer_step_table ({STEP_COLUMNS})
                set nodes_alloc=1,state=3,task_cnt=1;
            insert into peer_event_table (time_start,time_end,node_name,cluster_nodes,reason,tres)
                values (1,{self.until_s},'','r[1-1000]','Cluster Registered TRES','1=32000');
            analyze table peer_job_table, peer_step_table"""


def job_values(row: dict[str, str]) -> list[object]:
    job = row["JobIDRaw"]
    array, _, task = row["JobID"].partition("_")
    ids = [job, job, array if task else 0, task or NO_TASK]
    texts = [row[name] for name in ("JobName", "UID", "GID", "Account", "WorkDir", "SubmitLine")]
    times = [row[name] for name in ("Submit", "Eligible", "Start", "End")]
    cpus, tres = resources(row)
    return [*ids, *texts, STATES[row["State"]], *times, *node(row), cpus, tres, tres]


def step_values(row: dict[str, str]) -> list[object]:
    job, _, step = row["JobIDRaw"].partition(".")
    _, tres = resources(row)
    used = f"1={job}000,2={job}024,3=0,6={job},7={job}048,8=0"
    return [job, STEP_IDS.get(step, step), row["JobName"], *node(row), row["Start"], row["End"], tres, *[used] * 4]


def resources(row: dict[str, str]) -> tuple[str, str]:
    """Returns the number of CPUs, and all resources by slurmdbd's ids."""
    amounts = dict(item.split("=") for item in row["AllocTRES"].split(","))
    return amounts["cpu"], f"1={amounts['cpu']},2={amounts['mem'][:-1]},4=1"


def node(row: dict[str, str]) -> tuple[str, int]:
    """Returns the name of the node, and its index."""
    return row["NodeList"], int(row["NodeList"][1:]) - 1
