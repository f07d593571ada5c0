"""The most common requests of public batch scripts, in that order, made by sbatch, srun and salloc.

They come from xtask/requests/requests.tsv.xz (docs/internals/requests.md), with their amounts cut to the size of the site.
"""
import lzma
import re
from collections import Counter
from pathlib import Path

from job_lines import answer_lines
from site_commands import Answers, Chosen

CORPUS = Path(__file__).parent / "../../xtask/requests/requests.tsv.xz"
# So many requests go through each command.
WAYS = [(30, "sbatch {} --wrap './probe script; srun ./probe'"), (30, "srun {} ./probe"), (8, "salloc {} ./probe shell srun ./probe")]
LONG_NAMES = {"-N": "--nodes", "-n": "--ntasks", "-c": "--cpus-per-task", "-G": "--gpus", "-C": "--constraint", "-a": "--array"}
# The options that a task can notice, each with the value that stands for any amount above 1, or for any text.
AMOUNTS = {"--nodes": "2", "--ntasks": "4", "--ntasks-per-node": "2", "--cpus-per-task": "2", "--gres": "gpu:2", "--gpus": "2",
           "--gpus-per-node": "2", "--gpus-per-task": "1", "--cpus-per-gpu": "2", "--ntasks-per-core": "1", "--threads-per-core": "1"}
TEXTS = {"--mem": "=600", "--mem-per-cpu": "=150", "--mem-per-gpu": "=300", "--constraint": "=fast", "--array": "=3", "--exclusive": "",
         "--hint": "=nomultithread"}
OPTION = re.compile(r"(--[a-z-]+|-[A-Za-z])[= ]?([^- ]\S*)?")


def answers(is_chosen: Chosen) -> Answers:
    requests = by_frequency()
    lines = []
    for rank, request in enumerate(requests):
        ways = [way for count, way in WAYS if rank < count and (way.startswith("sbatch") or "--array" not in request)]
        lines += [way.format(f"-t9 {request}".strip()) for way in ways]
    # Each further option gets the most common request that has it.
    for option in [*AMOUNTS, *TEXTS]:
        first = next(it for it in requests if re.search(f"{option}(=| |$)", it))
        lines.append(WAYS[0][1].format(f"-t9 {first}"))
    return answer_lines(dict.fromkeys(lines), is_chosen)


def by_frequency() -> list[str]:
    repositories = Counter[str]()
    with lzma.open(CORPUS, "rt", encoding="utf-8") as corpus:
        for count, code, options, _ in (line.split("\t", 3) for line in corpus):
            if code == "0":
                repositories[cut_to_size(options)] += int(count)
    return [request for request, _ in repositories.most_common()]


def cut_to_size(options: str) -> str:
    given = {LONG_NAMES.get(name, name): value for name, value in OPTION.findall(options)}
    words = []
    for name, several in AMOUNTS.items():
        if name in given:
            is_one = re.search(r"(^|:)1$|^gpu$", given[name])
            words.append(f"{name}={several[:-1] + '1' if is_one else several}")
    words += [name + value for name, value in TEXTS.items() if name in given]
    return " ".join(words)
