"""Each rule yields the places where a promise of docs/reference/guarantees.md was broken. outage_rules.py has P14."""

from __future__ import annotations

import itertools
import re
from collections import Counter, defaultdict

from evidence import HEARTBEAT, LATE, ROUNDING, Evidence, Finding, Findings, clock
from journal import REFUSED, UNKNOWN
from settings import CPUS, LICENSES


def accepted_jobs_exist_once(evidence: Evidence) -> Findings:
    """P1 and P2."""
    labels = defaultdict(set)
    for row in evidence.record.rows:
        labels[row.token].add(row.label)
    for token, event in evidence.jobs.items():
        ids = {label.split("_")[0] for label in labels[token]}
        if len(ids) > 1 or (ids and event.outcome == REFUSED):
            yield Finding(f"{token} was submitted once ({event.outcome}), and has the ids {sorted(ids)}")
        if event.kind == "submit" and event.ok and ids != {event.out.strip()}:
            yield Finding(f"job {event.out.strip()} ({token}) was accepted, and sacct has {sorted(ids)}")
        tasks = event.facts.get("tasks", 1)
        if ids and len(labels[token]) != tasks and not any("[" in label for label in labels[token]):
            yield Finding(f"{token} has {tasks} tasks, and sacct has {sorted(labels[token])}")
    for job, rows in evidence.histories.items():
        if len({row.token for row in rows}) > 1:
            yield Finding(f"the id {job} was given twice")
    for run in evidence.record.runs:
        if (run.job, run.restart) not in evidence.rows:
            yield Finding(f"{run} is in the ledger, and not in sacct")


def reads_are_current(evidence: Evidence) -> Findings:
    """P1 and P7. The values of a register only grow."""
    writes = evidence.record.of("write")
    for read in evidence.record.of("read"):
        own = [write for write in writes if write.facts["register"] == read.facts["register"]]
        least = max((write.facts["value"] for write in own if write.ok and write.end < read.begin), default=1)
        if read.ok and int((re.findall(r"\d+", read.out) or [0])[0]) < least:
            yield Finding(f"{clock(read.begin)}: {read.facts['register']} was set to {least}, and reads {read.out!r}")
    for read in evidence.record.of("read-job"):
        if read.outcome != UNKNOWN and read.end - read.begin < 50 and read.facts["token"] not in read.out.split():
            yield Finding(f"{clock(read.begin)}: squeue lacks {read.facts['token']}, which was just accepted")
    for rows in evidence.histories.values():
        orders = evidence.record.orders("comment", rows[-1])
        if any(order.end > (rows[-1].end or 0) for order in orders):
            continue  # the history has the comment that a job had at its end
        last = max((i for i, order in enumerate(orders) if order.ok), default=None)
        if last is not None and rows[-1].comment not in {order.facts["text"] for order in orders[last:]}:
            yield Finding(f"{rows[-1]} got the comment {orders[last].facts['text']}, and has {rows[-1].comment!r}")


def one_run_at_a_time(evidence: Evidence) -> Findings:
    """P3."""
    for a, b in itertools.pairwise(sorted(evidence.record.runs, key=lambda run: (run.job, run.restart))):
        if a.job == b.job and b.first < a.last:
            yield Finding(f"{a} wrote until {clock(a.last)}, and {b} from {clock(b.first)}")
    for run in evidence.record.runs:
        starts = Counter((line.role, line.node) for line in run.lines if line.what == "start")
        steps = 2 if any(role == "main" for role, _ in starts) else 1
        scripts = sum(count for (role, _), count in starts.items() if role == "main")
        if scripts > 1 or any(count > steps for (role, _), count in starts.items() if role == "task"):
            yield Finding(f"{run} has begun twice: {dict(starts)}")


def nothing_is_shared(evidence: Evidence) -> Findings:
    """P4, and the throttle of arrays. A suspended job lends its cores."""
    uses = defaultdict(list)
    suspended = {event.facts["token"] for event in evidence.record.of("suspend")}
    for run in evidence.record.runs:
        job = evidence.jobs[run.token].facts
        for node in run.nodes if run.token not in suspended else ():
            lines = [line for line in run.lines if line.node == node]
            cpus = max((line.value for line in lines if line.what == "start"), default=1)
            uses[f"CPUs of {node}", CPUS].append((lines[0].time, lines[-1].time, cpus))
        if "licenses" in job and run.token not in suspended:
            uses["licenses", LICENSES].append((run.first, run.last, job["licenses"]))
        if "throttle" in job and run.ending:  # a task that is being ended no longer counts
            uses[f"tasks of {run.token}", job["throttle"]].append((run.first, run.ending.time, 1))
    for (what, limit), spans in uses.items():
        changes = sorted(change for begin, end, count in spans for change in ((begin, count), (end, -count)))
        for (moment, _), used in zip(changes, itertools.accumulate(count for _, count in changes), strict=True):
            if used > limit:
                yield Finding(f"{clock(moment)}: {used} {what} are in use, of {limit}")


def cancels_hold(evidence: Evidence) -> Findings:
    for row in evidence.record.rows:
        run = evidence.runs.get((row.job, row.restart))
        for order in filter(lambda order: order.ok and "error" not in order.err, evidence.record.orders("cancel", row)):
            requeued = any(other.end > order.begin for other in evidence.record.orders("requeue", row))
            if run and row.start and row.start > order.end + ROUNDING and not requeued:
                yield Finding(f"{row} was cancelled at {clock(order.end)}, and started at {clock(row.start)}")
            elif run and run.first < order.end and run.last > order.end + LATE:
                if not evidence.was_disturbed(row.nodes, order.end, run.last):
                    yield Finding(
                        f"{run} was cancelled at {clock(order.end)}, and wrote until {clock(run.last)}",
                        (order.end, run.last),
                    )


def changes_hold(evidence: Evidence) -> Findings:
    """Holds, drains, reservations and suspensions."""
    for change in (event.facts for event in evidence.record.of("in-force")):
        what, since, until = change["what"], change["since"], change["until"]
        span = f"{what} of {change.get('node') or change['job']} from {clock(since)} to {clock(until)}"
        if change["seen"] is not None and {"drain": "DRAIN", "reserve": change.get("name")}[what] not in change["seen"]:
            yield Finding(f"the {span} was gone before its end")
        for row in evidence.record.rows:
            is_meant = change["node"] in row.nodes if "node" in change else str(row.job) == change["job"]
            run = evidence.runs.get((row.job, row.restart))
            if not is_meant or not row.start or not run:
                continue
            # The start in sacct is when all nodes were ready. On a silent node, that is long after the placement.
            is_new = since + ROUNDING < row.start < until - ROUNDING and not evidence.was_disturbed(
                row.nodes, since, since
            )
            if what != "suspend" and is_new:
                yield Finding(f"{row} started at {clock(row.start)}, in the {span}")
            beats = [line for line in run.lines if line.what == "beat" and since + 5 < line.time < until]
            if what == "suspend" and beats and row.start < since and until < (row.end or 0):
                if not evidence.was_disturbed(row.nodes, since, until):
                    yield Finding(f"{run} wrote {len(beats)} lines in the {span}", (since, beats[-1].time))


def dependencies_hold(evidence: Evidence) -> Findings:
    for run in evidence.record.runs:
        job = evidence.jobs[run.token].facts
        parents = [rows[-1] for rows in evidence.histories.values() if rows[-1].token == job.get("parent")]
        if not parents or any(evidence.record.orders("requeue", parent) for parent in parents):
            continue
        last = max((other.last for other in evidence.record.runs if other.token == job["parent"]), default=0)
        is_good = all(parent.state == "COMPLETED" for parent in parents)
        if job["condition"] == ("afternotok" if is_good else "afterok"):
            yield Finding(f"{run} ran {job['condition']} {job['parent']}, which is {[p.state for p in parents]}")
        if run.first < last:
            yield Finding(f"{run} began at {clock(run.first)}, and {job['parent']} wrote until {clock(last)}")


def healthy_jobs_go_on(evidence: Evidence) -> Findings:
    """P5 and P12."""
    for rows in evidence.histories.values():
        for row in rows:
            run, job = evidence.runs.get((row.job, row.restart)), evidence.jobs[row.token]
            is_whole = run and run.ending and row is rows[-1]
            never_due = not run and row.state == "CANCELLED" and "parent" in job.facts
            if not is_whole and not never_due and not evidence.excuse(row):
                how = "was repeated" if run and run.ending else "was ended" if run else "never ran"
                yield Finding(
                    f"{row} on {sorted(row.nodes)} {how} without a cause: {row.state} {row.exit} "
                    f"at {clock(row.end or 0)}, a job of the shape {job.facts['shape']}"
                )


def healthy_nodes_stay_on(evidence: Evidence) -> Findings:
    for fence in evidence.record.of("fenced"):
        node, timeout = fence.facts["node"], evidence.record.settings["slurmd_timeout"]
        spans = [(begin, min(end, fence.begin)) for begin, end in evidence.silences(node) if begin < fence.begin]
        silent = max((end - begin for begin, end in spans if end + LATE > fence.begin), default=0)
        is_early = any(
            evidence.jobs[row.token].facts["shape"] == "resume"
            and node in row.nodes
            and abs((row.end or 0) - fence.begin) < timeout
            for row in evidence.record.rows
        )
        if silent < (3 * HEARTBEAT if is_early else timeout) - HEARTBEAT - 2:
            yield Finding(f"{node} was switched off at {clock(fence.begin)}, after a fault of {silent:.0f} s")


def ends_are_true(evidence: Evidence) -> Findings:
    for rows in evidence.histories.values():
        row, job = rows[-1], evidence.jobs[rows[-1].token]
        run = evidence.runs.get((row.job, row.restart))
        ending = run.ending if run else None
        if ending:
            if not row.has_exit_code(ending.value) and (
                row.state in ("COMPLETED", "FAILED") or not evidence.excuse(row)
            ):
                yield Finding(f"{row} exited with {ending.value}, and is {row.state} {row.exit}")
            if job.kind == "interact" and job.code != ending.value and not evidence.excuse(row):
                yield Finding(
                    f"{row} exited with {ending.value}, and {job.argv[0]} with {job.code}: {job.err[-200:]!r}"
                )
        elif row.state == "COMPLETED" and not (run and any(line.what == "end" for line in run.lines)):
            yield Finding(f"{row} is COMPLETED, and the ledger has no end")
        if row.end is None:
            yield Finding(f"{row} is still {row.state}")
        if job.facts["shape"] == "once" and sum((other.job, other.restart) in evidence.runs for other in rows) > 1:
            yield Finding(f"{row} ran again in spite of --no-requeue")
        if row.state == "NODE_FAIL" and job.kind == "submit" and job.facts["shape"] != "once":
            if not evidence.record.orders("cancel", row):
                yield Finding(f"{row} is NODE_FAIL, and was not requeued")


def times_are_true(evidence: Evidence) -> Findings:
    for key, run in evidence.runs.items():
        row = evidence.rows.get(key)
        if not row or not row.start or not row.end:
            continue
        if run.first < row.start - LATE / 2 and not evidence.excuse(row):
            yield Finding(f"{run} began at {clock(run.first)}, and sacct says {clock(row.start)}")
        if run.first > row.start + LATE and not evidence.was_disturbed(row.nodes, row.start, run.first):
            if not evidence.record.orders("suspend", row):
                yield Finding(
                    f"{run} got its nodes at {clock(row.start)}, and began at {clock(run.first)}",
                    (row.start, run.first),
                )
        is_batch = evidence.jobs[run.token].kind == "submit"
        if (
            is_batch
            and run.ending
            and row.state in ("COMPLETED", "FAILED")
            and abs(row.end - run.ending.time) > LATE / 2
        ):
            # A job is charged until the leader's last round if its node reports late.
            if row.end < run.ending.time or not evidence.was_disturbed(row.nodes, run.ending.time, row.end):
                yield Finding(
                    f"{run} ended at {clock(run.ending.time)}, and sacct says {clock(row.end)}",
                    (run.ending.time, row.end),
                )


def sums_match(evidence: Evidence) -> Findings:
    charged: Counter[str] = Counter()
    for row in evidence.record.rows:
        charged[row.user] += row.cpu_seconds
    for name in ("sshare", "sreport"):
        if (text := evidence.record.stock(name)) is None:
            continue  # sreport needs libfaketime
        sums = dict(re.findall(r"(\w+)\|(\d+)", text))
        for user, seconds in charged.items():
            if abs(int(sums.get(user, 0)) - seconds) > 5 + seconds / 100:
                yield Finding(f"{user} has {seconds} CPU seconds in sacct, and {sums.get(user, 0)} in {name}")


def commands_work(evidence: Evidence) -> Findings:
    """P9 and P10: while a majority runs and can be reached, commands succeed."""
    outages = [fault for fault in evidence.faults if fault.facts["name"] in ("lose_majority", "kill_all_controllers")]
    for event in evidence.record.of("submit", "write", "read", "cancel", "drain", "reserve", "manual"):
        if any(fault.begin <= event.end and event.begin <= fault.end + LATE for fault in outages):
            continue
        if event.facts.get("register") == "marker" and event.kind == "write":
            continue  # it runs on a controller's host, which a fault may have cut off
        if event.outcome == UNKNOWN or (event.kind != "manual" and event.end - event.begin > LATE):
            yield Finding(
                f"{clock(event.begin)}: {' '.join(event.argv[:3])} took {event.end - event.begin:.0f} s, "
                f"and exited with {event.code}: {event.err.strip()[-200:]!r}",
                (event.begin, event.end),
            )


def all_comes_to_rest(evidence: Evidence) -> Findings:
    if not all(event.facts["done"] for event in evidence.record.of("settled")):
        yield Finding("the queue did not become empty, or not all nodes and controllers came back")
    for event in evidence.record.of("late-release"):
        token = next((row.token for row in evidence.record.rows if row.label == event.facts["job"]), None)
        if not any(other.facts["token"] == token for other in evidence.record.of("hold", "suspend")):
            yield Finding(
                f"job {event.facts['job']} was held with {event.facts['reason']}, and nobody had asked for it"
            )
    for event in evidence.record.of("leftover"):
        yield Finding(f"{event.facts['host']} still has {event.facts['what']}")
    for event in evidence.record.of("stock"):
        unwanted = event.facts.get("unwanted")
        if not event.ok or (unwanted and re.search(unwanted, event.out)):
            lines = [line for line in event.out.splitlines() if re.search(unwanted or "FAILED", line)]
            yield Finding(f"at rest, {event.facts['name']} says {' '.join(lines)[:300]!r} {event.err[:200]!r}")


def daemons_live(evidence: Evidence) -> Findings:
    """P11, and that the lab itself has worked."""
    for event in evidence.record.of("crash", "daemon-does-not-stop", "lab-error", "expectation"):
        yield Finding(f"{clock(event.end)}: {event.kind} {event.facts}")
