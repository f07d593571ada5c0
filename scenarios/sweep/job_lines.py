"""Cases that are one line of bash on an empty cluster. An answer has the exit code, the output, the jobs and what their tasks saw."""
import re
import time
from collections.abc import Iterable

from probe import both_cases, clear_folder, is_wanted, take_views
from site_commands import COMMAND_SECONDS_MAX, Answers, Chosen, empty_the_queue, output
from user_commands import FOLDER, USER, masked, run_as, text_lines

COLUMNS = ["JobArrayID", "State", "Reason", "exit_code", "Name", "Account", "QOS", "Partition", "NodeList", "tres-alloc"]
UNFINISHED = {"PENDING", "CONFIGURING", "RUNNING", "COMPLETING"}
# A job with such a reason will never start. Slurm may show one for a moment, while it tries the job's first partition.
LASTING_REASON = re.compile(r"Partition|QOS|Assoc|JobHeld|BadConstraints|DependencyNever|Invalid|.*requeued.held")
LASTING_SECONDS = 3
POLL_SECONDS = 0.5

Job = dict[str, str]
# The jobs of earlier cases stay in the queue for some minutes.
known_jobs: set[str] = set()


def answer_lines(lines: Iterable[str], is_chosen: Chosen) -> Answers:
    for line in lines:
        yield from answer_line(line, line, is_chosen)


def answer_line(name: str, line: str, is_chosen: Chosen, user: str = USER) -> Answers:
    if is_wanted(name, is_chosen):
        begin_case(user)
        yield from end_case(name, user, *run_as(line, user))


def begin_case(user: str) -> None:
    clear_folder()
    known_jobs.update(job["JobArrayID"] for job in new_jobs(user))


def end_case(name: str, user: str, code: str, printed: str) -> Answers:
    outcome = [f"exit={code}", *text_lines("printed", printed)]
    jobs = await_jobs(user)
    for number, job in enumerate(jobs):
        outcome += [masked(f"job {number} {key}={value}") for key, value in job.items()]
    for file in sorted(FOLDER.glob("*.out")):
        outcome += [masked(f"file={file.name}"), *text_lines(masked(file.name), file.read_text(errors="replace"))]
    if any(job["State"] in UNFINISHED for job in jobs):
        empty_the_queue(user)
    return both_cases(name, outcome, take_views())


def new_jobs(user: str) -> list[Job]:
    listing = output(f"squeue -h -t all -u {user} -S i -O '{','.join(f'{it}:|' for it in COLUMNS)}'")
    jobs = [dict(zip(COLUMNS, line.split("|"))) for line in listing.splitlines() if "|" in line]
    return [job for job in jobs if job["JobArrayID"] not in known_jobs]


def await_jobs(user: str) -> list[Job]:
    """Waits until each job of the case has ended or will never start."""
    started = last_progress = time.monotonic()
    while True:
        jobs = new_jobs(user)
        unfinished = [job for job in jobs if job["State"] in UNFINISHED]
        now = time.monotonic()
        if not all(job["State"] == "PENDING" and LASTING_REASON.match(job["Reason"]) for job in unfinished):
            last_progress = now
        if not unfinished or now > last_progress + LASTING_SECONDS or now > started + COMMAND_SECONDS_MAX:
            return jobs
        time.sleep(POLL_SECONDS)
