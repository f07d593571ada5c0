"""Changes of a site's policy while jobs run and wait × the users who make them.

An answer has the exit code of each change, and what each job does: before the changes, after each of them, after the end of the
job that others depend on, and after new jobs were submitted. Cases share no name and no node, so they run side by side.
"""
from concurrent.futures import ThreadPoolExecutor
from queue import SimpleQueue
from typing import NamedTuple

from admin_cases import ROOT, TABLE
from admin_scenes import Scene
from admin_site import Part
from site_commands import Answers, Chosen, must


class Case(NamedTuple):
    name: str
    scene: Scene
    user: str
    changes: list[str]


def answers(is_chosen: Chosen) -> Answers:
    cases = {number: case for number, case in enumerate(generated(), 1) if is_chosen(case.name)}
    if not cases:
        return
    nodes = must("sinfo -h -N -p cases -o %N").split()
    free_nodes: SimpleQueue[tuple[str, str]] = SimpleQueue()
    for pair in zip(nodes[::2], nodes[1::2]):
        free_nodes.put(pair)

    def answer(number: int) -> tuple[str, list[str]]:
        pair = free_nodes.get()
        try:
            return cases[number].name, play(cases[number], Part(number, pair))
        finally:
            free_nodes.put(pair)

    with ThreadPoolExecutor(free_nodes.qsize()) as pool:
        yield from pool.map(answer, cases)


def generated() -> list[Case]:
    cases = []
    for subject, (scene, rows) in TABLE.items():
        for users, *changes in rows:
            cases += [Case(f"{subject}, {user}: {'; '.join(changes)}", scene, user, changes) for user in users.split()]
    return cases


def play(case: Case, part: Part) -> list[str]:
    part.prepare(case.scene)
    part.submit(case.scene.old_jobs)
    answer = state_lines("at first", part)
    for step, change in enumerate(case.changes, 1):
        user = ROOT if change.startswith("root: ") else case.user
        code = part.change(user, change.removeprefix("root: "))
        answer.append(f"change {step}=exit {code}")
        answer += state_lines(f"after change {step}", part)
    part.open_gate()
    answer += state_lines("after the gate", part)
    part.submit(case.scene.new_jobs)
    answer += state_lines("at last", part)
    part.clear()
    return answer


def state_lines(stage: str, part: Part) -> list[str]:
    return [f"{stage}, {label}={state}" for label, state in part.standing_states().items()]
