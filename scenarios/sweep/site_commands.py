"""What all families share: how a case runs commands on the site, and what it returns."""
import subprocess
import time
from collections.abc import Callable, Iterator

# Says by its name whether a case is to run.
Chosen = Callable[[str], bool]
# The name of each case, with the lines of its answer.
Answers = Iterator[tuple[str, list[str]]]

COMMAND_SECONDS_MAX = 60


def run(line: str) -> tuple[int, str]:
    """The exit code and both outputs of a line of bash."""
    done = subprocess.run(["bash", "-c", line], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=COMMAND_SECONDS_MAX)
    return done.returncode, done.stdout.strip("\n")


def output(line: str) -> str:
    return run(line)[1]


def must(line: str) -> str:
    code, text = run(line)
    if code != 0:
        raise SystemExit(f"sweep: {line}: {text}")
    return text


def await_output(line: str, is_wanted: Callable[[str], bool], seconds: int = COMMAND_SECONDS_MAX) -> str:
    """Repeats the line until its output is wanted, or the time is over. Returns the last output."""
    end = time.monotonic() + seconds
    while not is_wanted(text := output(line)) and time.monotonic() < end:
        time.sleep(0.1)
    return text


def submit(options: str, script: str = "exec sleep 600") -> str:
    return must(f"sbatch --parsable -o /dev/null {options} --wrap '{script}' 2>/dev/null")


def await_state(job: str, state: str) -> None:
    await_output(f"squeue -h -t all -j {job} -o %T", lambda text: state in text)


def empty_the_queue(user: str = "root") -> None:
    run(f"scancel -u {user}")
    await_output("squeue -h -o %i", lambda text: not text)
