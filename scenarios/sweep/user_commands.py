"""Runs lines of bash as an ordinary user, with the same environment on both systems. scenarios/lib/sweep-users.sh adds the users."""
import os
import pwd
import re
import shutil
import signal
import socket
import subprocess
from functools import cache
from pathlib import Path
from typing import IO

from site_commands import COMMAND_SECONDS_MAX, await_output, must

WORK = Path.cwd()
# Each case finds this folder empty, except for the programs of the sweep.
FOLDER = WORK / "case"
# This user has bash as the login shell, and a second group.
USER = "bash"
USERS = [USER, "dash", "zsh", "tcsh", "nologin", "slow"]
COMMANDS = ["sacct", "sacctmgr", "salloc", "sattach", "sbatch", "sbcast", "scancel", "scontrol", "sinfo", "sprio", "squeue", "srun",
            "sshare", "sstat"]
# They are unlike the limits of any host, so that a task shows whether it has the limits of the command.
LIMITS = "ulimit -Sn 900 -Ss 4000; umask 027"
# The year 2036 stays, because cases name dates in it.
MASKS = [(re.escape(os.environ.get("SLURM_CONF", "slurm.conf")), "CONF"), (re.escape(str(WORK)), "WORK"), (r"/[\w./-]*/spool/", "SPOOL/"),
         (r"\bs[0-9A-Z]{13}\b", "SLUID"), (r"(?<!\d)7\d{5}(?!\d)", "JOB"), (r"\b(?!2036)\d{4}-\d\d-\d\dT[\d:]+(\.\d+)?", "TIME"),
         (r"\b1\d{9}\b", "TIME"), (rf"\b({re.escape(socket.gethostname())}|localhost)\b", "HOST")]
# Whether a command prints these depends on how fast its job starts.
WAITING = re.compile(r"queued and waiting for resources|has been allocated resources|Pending job allocation"
                     r"|Waiting for resource configuration|are ready for job|Prolog is finished")


@cache
def set_up() -> None:
    """Gives the users two accounts and two QOS. The links give the commands of both systems the same path."""
    (WORK / "bin").mkdir()
    for name in COMMANDS:
        (WORK / "bin" / name).symlink_to(shutil.which(name) or name)
    must("sacctmgr -i add qos second && sacctmgr -i add account crew,guests qos=normal,second defaultqos=normal")
    must(f"sacctmgr -i add user {','.join(USERS)} account=crew,guests defaultaccount=crew")
    await_output(f"sshare -nP -u {USERS[-1]} -A guests -o user", lambda users: USERS[-1] in users)
    FOLDER.mkdir()
    FOLDER.chmod(0o777)


def start(line: str, user: str, source: int, sink: int | IO[bytes], has_terminal: bool = False) -> subprocess.Popen[bytes]:
    entry = pwd.getpwnam(user)
    variables = {"PATH": f"{WORK}/bin:/usr/bin:/bin", "HOME": entry.pw_dir, "USER": user, "LOGNAME": user, "SHELL": entry.pw_shell,
                 "SLURM_CONF": os.environ["SLURM_CONF"], "TERM": "dumb", "CARRIED": "a b"}
    # A sweep in the background ignores SIGINT, which a user's shell does not.
    command = ["setsid", *(["--ctty"] if has_terminal else []), "env", "--default-signal", "bash", "--norc", "-c", f"{LIMITS}\n{line}"]
    return subprocess.Popen(command, env=variables, cwd=FOLDER, stdin=source, stdout=sink, stderr=sink,
                            user=entry.pw_uid, group=entry.pw_gid, extra_groups=os.getgrouplist(user, entry.pw_gid))


def finish(process: subprocess.Popen[bytes], seconds: float = COMMAND_SECONDS_MAX) -> str:
    """Returns the exit code. A command that hangs is killed, and that is its answer."""
    try:
        return str(process.wait(seconds))
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        return "none, it hangs"


def run_as(line: str, user: str = USER) -> tuple[str, str]:
    """Returns the exit code and both outputs."""
    # A pipe would stay open as long as a process that the line has left behind.
    with open(WORK / "printed", "wb") as printed:
        code = finish(start(line, user, subprocess.DEVNULL, printed))
    return code, (WORK / "printed").read_text(errors="replace")


def masked(text: str) -> str:
    for pattern, mask in MASKS:
        text = re.sub(pattern, mask, text)
    return text


def text_lines(key: str, text: str) -> list[str]:
    return [f"{key}={masked(line.strip())}" for line in text.splitlines() if line.strip() and not WAITING.search(line)]
