"""Each changing verb × each of its conditions × empty, unmatched, matching, and beside a matching one.

The verbs, options, variables and routes come from the product's tables. One that has no row here is an error.
"""
import json
import re
from collections.abc import Iterable, Iterator
from itertools import permutations
from pathlib import Path
from shlex import quote
from typing import NamedTuple
from urllib.parse import quote as quote_url

ROOT = Path(__file__).parent / "../.."
BLANKS = ["", ",", " "]
NO_JOB = "699999"
API = "/slurm/v0.0.45"


class Case(NamedTuple):
    line: str
    # The labels of the records that it changes. If there are any, it succeeds.
    changes: frozenset[str] = frozenset()
    # Otherwise it fails, unless it is a filter that matches nothing.
    may_succeed: bool = False
    # Options with which squeue lists the same jobs.
    listing: str = ""


class Filter(NamedTuple):
    member: str
    value: str
    jobs: str
    unmatched: str


FILTERS = {
    "account": Filter("account", "CA", "held", "nosuch"),
    "name": Filter("job_name", "one", "held foreign", "nosuch"),
    "nodelist": Filter("nodes", "n3", "running", "n4"),
    "partition": Filter("partition", "short", "held choosing", "spare"),
    "qos": Filter("qos", "qa", "held choosing", "nosuch"),
    "reservation": Filter("reservation", "rb", "choosing", "rc"),
    "state": Filter("job_state", "RUNNING", "running reserved", "SUSPENDED"),
    "user": Filter("user_name", "@user", "foreign", "2"),
    "wckey": Filter("wckey", "ka", "held", "nosuch"),
}
# squeue has no --wckey. As in Slurm, it lists a running job under each reservation that the job has asked for.
NOT_AS_LISTED = {"wckey", "reservation"}

# A line with a gap for the condition, a value that matches nothing, one that matches, and what that one changes.
SCONTROL = [
    ("hold {}", NO_JOB, "@choosing", "choosing"),
    ("hold jobid={}", NO_JOB, "@array_1", "array_1"),
    ("hold name={}", "nosuch", "six", "array_1"),
    ("uhold {}", NO_JOB, "@array", "array array_1"),
    ("release {}", NO_JOB, "@foreign", "foreign"),
    ("requeue {}", NO_JOB, "@running", "running"),
    ("requeuehold {}", NO_JOB, "@running", "running"),
    ("suspend {}", "@array_9", "@running", "running"),
    ("resume {}", "@array_9", "", ""),
    ("top {}", NO_JOB, "", ""),
    ("notify {} hello", NO_JOB, "", ""),
    ("update jobid={} timelimit=20", NO_JOB, "@held", "held"),
    ("update jobname={} timelimit=20", "nosuch", "five", "array"),
    ("update jobname=one userid={} timelimit=20", "2", "@user", "foreign"),
    ("update stepid={} timelimit=20", "@running.9", "@running.0", "running"),
    ("update nodename={} comment=second", "nosuch", "n4", "n4"),
    ("update partitionname={} maxtime=20", "nosuch", "spare", "spare"),
    ("update reservationname={} duration=20", "nosuch", "rc", "rc"),
    ("create reservation=rd start=now+9days duration=5 user=root nodes=ALL partition={}", "nosuch", "spare", "rd"),
    ("create reservation=rd start=now+9days duration=5 user=root nodecnt=1 nodes={}", "nosuch", "n4", "rd"),
    ("delete partitionname={}", "nosuch", "spare", "spare"),
    ("delete reservationname={}", "nosuch", "rc", "rc"),
    ("delete nodename={}", "nosuch", "", ""),
    ("reboot asap {}", "nosuch", "", ""),
    ("cancel_reboot {}", "nosuch", "", ""),
    ("power down {}", "nosuch", "", ""),
    ("setdebug debug nodes={}", "nosuch", "", ""),
    ("setdebugflags +steps nodes={}", "nosuch", "", ""),
    ("reconfigure nodes={}", "nosuch", "", ""),
    ("shutdown {}", "nosuch", "", ""),
    ("takeover {}", "9", "", ""),
    ("token username={}", "nosuch", "", ""),
    ("cluster {}", "nosuch", "", ""),
    ("--clusters={} hold @choosing", "nosuch", "sweep", "choosing"),
    ("--uid={} update jobid=@held timelimit=20", "2", "root", "held"),
]
# Each has a condition or an operator that cannot act.
SCONTROL_UNUSED = [
    "hold @choosing.0", "requeue @running.0", "suspend @running.0", "top @choosing.0", "top @array_[2]", "notify @running.0 hello",
    "requeue state=pending @running", "update jobid=@running.0 timelimit=20", "update jobid=@held userid=@user timelimit=20",
    "update jobid=@held nice+=5", "update jobid=@held numtasks-=2", "update nodename=n4 weight+=5", "update nodename=n4 state=",
    "update nodename=n4", "update partitionname=spare", "update partitionname=spare nodes-=", "update reservationname=rc users-=",
    "update stepid=@reserved timelimit=20", "create partitionname=", "<<<$'hold 699999\\nversion'",
]
# A name that does not exist must fail. A unit test of the parser has the empty values of all subcommands.
MUSTER = ["automation enforce {}", "automation report-only {}", "cluster remove {}", "cluster sync {}", "revoke {}",
          "config apply {}", "config rollback {}", "drain {}", "erase-user {} --yes", "erase-user root --uid {} --yes",
          "fence {}", "fence cancel {}", "node confirm-dead {} --why test", "power delete {}", "replica add {}", "replica remove {}",
          "replica replace {}", "replica transfer {}", "token create {}", "token revoke {}", "upgrade nodes {} --force",
          *(f"power set rule --cooling 1 --{option} {{}}" for option in ("nodes", "rack", "feature", "partition"))]
MUSTER_WITHOUT_SELECTION = """adopt, audit, automation pause, automation resume, automation status,
    ca finish, ca prepare, ca status, ca switch, clock correct, cluster add, cluster diff,
    cluster list, config check, config diff, config drift, config edit, config history,
    config show, config versions, dev, dev restart, doctor, env, fence history, fence list, filter test, import slurm, init, inside, join, links,
    manuals, node faults, node move-back, node move-in, pki init, pki issue, pki issue all, pki renew, pki status, power show, renew, replica list, simulate,
    snapshot adopted, snapshot inspect, snapshot list, snapshot release, snapshot restore, snapshot resume, snapshot save, snapshot try, status, token list,
    upgrade check, upgrade finish, upgrade status, version, waste, watch, web, why"""

# By route: its body, where % is the condition if the path has none; a value that matches; what that one changes.
ROUTES = {
    "POST slurm/partitions/": ('{"partitions": [{"name": "%", "priority": {"tier": 7}}]}', "spare", "spare"),
    "DELETE slurm/partition/{partition_name}": ("", "spare", "spare"),
    "POST slurm/reservation": ('{"name": "%", "duration": 20}', "rc", "rc"),
    "POST slurm/reservations/": ('{"reservations": [{"name": "%", "duration": 20}]}', "rc", "rc"),
    "DELETE slurm/reservation/{reservation_name}": ("", "rc", "rc"),
    "POST slurm/nodes/": ('{"name": ["%"], "comment": "second"}', "n4", "n4"),
    "POST slurm/node/{node_name}": ('{"comment": "second"}', "n4", "n4"),
    "DELETE slurm/node/{node_name}": ("", "", ""),
    "POST slurm/job/{job_id}": ('{"time_limit": 20}', "@held", "held"),
    "GET slurm/job/{job_id}/requeue": ("", "@running", "running"),
    "POST slurm/jobs/requeue": ('{"jobs": ["%"]}', "@running", "running"),
    "DELETE slurm/job/{job_id}": ("", "@held", "held"),
    "DELETE slurm/jobs/": ('{"jobs": ["%"]}', "@running", "running"),
    "POST muster/leader": ('{"to": "%"}', "", ""),
    "POST muster/node/{node_name}/confirm-dead": ('{"why": "test"}', "", ""),
    "POST muster/external-job/{job_id}/release": ("", "", ""),
    "POST muster/fence/{node_name}": ("", "", ""),
    "DELETE muster/fence/{node_name}": ("", "", ""),
    "POST muster/nodes/reboot": ('{"nodes": "%", "asap": true}', "", ""),
    "DELETE muster/reservation": ('{"name": "%"}', "", ""),
}
ROUTES_WITHOUT_SELECTION = ["POST slurm/job/submit", "POST slurm/job/allocate", "POST slurm/new/node/", "POST util/hostlist",
                            "POST util/hostnames", "POST muster/config/check", "POST muster/draft/check", "POST muster/draft/submit"]


def table(path: str, pattern: str) -> list[str]:
    rows = re.findall(pattern, (ROOT / path).read_text(), re.MULTILINE)
    if not rows:
        raise SystemExit(f"conditions: {path} has no rows of the form {pattern}")
    return rows


def options_of(command: str) -> list[str]:
    return table(f"crates/dialect/src/options/tables/{command}.rs", r'Opt::\w+\((?:\'.\', )?"([\w-]+)"')


def require_rows(what: str, names: Iterable[str], known: Iterable[str]) -> None:
    if missing := sorted(set(names) - set(known)):
        raise SystemExit(f"conditions: {what} has no case in conditions_cases.py for: {', '.join(missing)}")


def changing(line: str, labels: str) -> Case:
    return Case(line, frozenset(labels.split()))


def selections() -> Iterator[tuple[dict[str, str], Case]]:
    """Filters with their values, and what a cancel with them does. The case has no line yet."""
    for option, it in FILTERS.items():
        yield {option: it.value}, changing("", it.jobs)
        beside = {"name": "one"} if option == "user" else {"user": "root"}
        for others in (dict[str, str](), beside):
            yield {**others, option: it.unmatched}, Case("", may_succeed=True)
            for blank in BLANKS:
                yield {**others, option: blank}, Case("")
    for one, other in permutations(FILTERS, 2):
        if one < other:
            both = frozenset(FILTERS[one].jobs.split()) & frozenset(FILTERS[other].jobs.split())
            yield {one: FILTERS[one].value, other: FILTERS[other].value}, Case("", both, may_succeed=True)


def scancel() -> Iterator[Case]:
    others = """admin-comment autocomplete batch cluster clusters cron ctld full help hurry interactive jobname me quiet sibling signal usage
        verbose version""".split()
    variables = [name.lower() for name in table("cli/src/request/input/table.rs", r'"SCANCEL_(\w+)"')]
    require_rows("scancel", options_of("scancel") + variables, [*FILTERS, *others])
    for given, case in selections():
        words = " ".join(f"--{option}={quote(value)}" for option, value in given.items())
        yield case._replace(line=f"scancel {words}", listing=words if case.changes and not NOT_AS_LISTED & given.keys() else "")
        # With -v, the command selects the jobs itself.
        yield case._replace(line=f"scancel -v {words}")
        if given.keys() <= set(variables):
            settings = " ".join(f"SCANCEL_{option.upper()}={quote(value)}" for option, value in given.items())
            yield case._replace(line=f"{settings} scancel")
    for option, it in FILTERS.items():
        job = it.jobs.split()[0]
        yield changing(f"scancel --{option}={it.value} @{job} @array", job)
        yield Case(f"scancel --{option}={it.unmatched} @{job}", may_succeed=True)
        yield Case(f"scancel --{option}= @{job}")
        yield Case(f"scancel --{option}={it.unmatched} --{option}={it.value}")
    for blank in map(quote, BLANKS):
        for line in ("scancel {}", "scancel --me {}", "scancel @held {}", "scancel -M {} @held", "SLURM_CLUSTERS={} scancel @held",
                     "scancel --signal={} @running", "scancel --me --jobname={}"):
            yield Case(line.format(blank))
    for words in ("--me -u @user", "-p short,spare", "-w 'n['", "-w ./hosts", "-t CF", "-M nosuch @held", "-M sweep,nosuch -n nosuch"):
        yield Case(f"scancel {words}")
    yield changing("SCANCEL_NAME= SCANCEL_USER=@user scancel --me -n one", "held")
    yield changing("scancel -n six", "array_1")
    yield changing("scancel -R ra -t R", "reserved")


def scontrol() -> Iterator[Case]:
    reading = "completing errnumstr getaddrs getent listjobs listpids liststeps pidinfo ping show version write".split()
    verbs = table("cli/src/commands/scontrol/verb.rs", r'^ +\(\s*"(\w+)",\s+"')
    require_rows("scontrol", verbs, reading + [line.split()[0] for line, *_ in SCONTROL])
    others = "all autocomplete details federation future help hide json local oneliner quiet sibling usage verbose version yaml".split()
    require_rows("scontrol", options_of("scontrol"), ["clusters", "uid", *others])
    for words, unmatched, value, labels in SCONTROL:
        line = f"scontrol {words}"
        yield Case(line.format(unmatched), may_succeed=words == "hold name={}")
        for blank in BLANKS:
            yield Case(line.format(quote(blank)))
        if not value:
            continue
        yield changing(line.format(value), labels)
        yield Case(line.format(value) + " only=nosuch")
        if words.startswith(("update", "delete")):
            key = re.findall(r"(\w+)=\{", words)[0]
            yield Case(line.replace("={}", f"-={value}"))
            for other in ("", unmatched):
                yield Case(line.format(f"{value} {key}={other}"))
                yield Case(line.format(f"{other} {key}={value}"))
    for words in SCONTROL_UNUSED:
        yield Case(f"scontrol {words}")
    yield Case("SLURM_CLUSTERS= scontrol hold @choosing")
    yield Case("SLURM_CLUSTERS= scontrol show job @choosing", may_succeed=True)


def strigger() -> Iterator[Case]:
    conditions = {"id": "9999", "jobid": NO_JOB, "user": "2", "clusters": "nosuch", "cluster": "nosuch"}
    values = {"flags": "=PERM", "node": "=n1", "offset": "=5", "program": "=/bin/false"}
    for option in options_of("strigger"):
        if option in conditions:
            beside = "--id=@trigger" if option == "user" else "--user=root"
            for value in [*BLANKS, conditions[option]]:
                yield Case(f"strigger --clear --{option}={quote(value)}")
                yield Case(f"strigger --clear {beside} --{option}={quote(value)}")
        elif option not in ("clear", "help", "noheader", "quiet", "usage", "verbose", "version"):
            yield Case(f"strigger --clear --user=root --{option}{values.get(option, '')}")
    for option in ("node", "jobid", "id", "user"):
        for value in [*BLANKS, "0"]:
            yield Case(f"strigger --set --down -p /bin/true --{option}={quote(value)}")
    yield Case("strigger --clear --user=root --jobid=0")
    yield changing("strigger --clear --user=root --id=@trigger", "triggers")


def scrontab() -> Iterator[Case]:
    require_rows("scrontab", table("crates/dialect/src/options/tables/scrontab.rs", r"Opt::\w+\(.(\w+)"), "elru")
    for blank in map(quote, BLANKS):
        for words in ("-r -u {}", "-r -u {} -u root", "-u {} /dev/null", "{}", "-r {}"):
            yield Case("scrontab " + words.format(blank))
    yield Case("scrontab -r -u @user", may_succeed=True)
    yield changing("scrontab -r -u root", "crontab")


def muster() -> Iterator[Case]:
    verbs = table("docs/reference/muster.md", r"^Usage: muster ([a-z-]+(?: [a-z][a-z-]*(?= |$))*)")
    known = [re.split(r" (?:\{|rule|root)", line)[0] for line in MUSTER] + re.split(r",\s+", MUSTER_WITHOUT_SELECTION)
    require_rows("muster", verbs, known)
    for line in MUSTER:
        for value in [*BLANKS, NO_JOB]:
            yield Case("muster " + line.format(quote(value)))
    for blank in BLANKS:
        yield Case(f"muster token create node --nodes {quote(blank)}")
    yield Case("muster power set rule --cooling 1 --nodes n1 --nodes n2")
    yield Case("muster power set rule --cooling 1 --nodes n1 --partition spare")
    yield Case("muster drain n4,nosuch")
    yield changing("muster drain n4", "n4")


def request(route: str, value: str, query: str = "", members: dict[str, object] | None = None) -> str:
    method, path = route.split()
    path = re.sub(r"\{\w+\}", quote_url(value, safe="@"), path).replace("slurm", API, 1).replace("muster", "/muster/v1", 1)
    body = {**json.loads(ROUTES[route][0].replace("%", value) or "{}"), **(members or {})}
    return f"{method} {path}{query} {json.dumps(body) if body else ''}".strip()


def rest() -> Iterator[Case]:
    for family in ("slurm", "muster"):
        routes = table(f"controller/src/rest/{family}/table.rs", r'operation!\((?!GET)(\w+ "[^"]+)')
        require_rows("REST", [route.replace('"', "") for route in routes], [*ROUTES, *ROUTES_WITHOUT_SELECTION])
    for route, (body, value, labels) in ROUTES.items():
        # An unknown name makes a new partition.
        for other in BLANKS if route == "POST slurm/partitions/" else [*BLANKS, NO_JOB]:
            yield Case(request(route, other))
        if not value:
            continue
        yield changing(request(route, value), labels)
        for state in ("", "PENDING"):
            yield Case(request(route, value, query=f"?job_state={state}"))
        if not body or '["%"]' in body:
            yield Case(request(route, value, members={"only": "nosuch"}))
    for given, case in selections():
        members = {FILTERS[option].member: value for option, value in given.items()}
        yield case._replace(line=f"DELETE {API}/jobs/ {json.dumps(members)}")
    empty: object
    for empty in (None, [], [""], ["", ""]):
        yield Case(request("DELETE slurm/job/{job_id}", "@running", members={"signal": empty}))
        for member in [*(it.member for it in FILTERS.values()), "user_id", "signal"]:
            yield Case(request("DELETE slurm/jobs/", "@running", members={member: empty}))
        yield Case(f"DELETE {API}/jobs/ {json.dumps({'job_name': 'one', 'jobs': empty})}")
    yield Case(request("POST slurm/node/{node_name}", "n4", members={"name": ["n2"]}))
    yield Case(f"GET {API}/reconfigure/?nodes=n4")
    new = {"users": ["root"], "start_time": 4_000_000_000}
    yield Case(request("POST slurm/reservation", "rd", members={**new, "partition": "main", "node_list": []}))
    yield changing(request("POST slurm/reservation", "rd", members={**new, "partition": "", "node_list": ["n4"]}), "rd")


FRONT_ENDS = [scancel, scontrol, strigger, scrontab, muster, rest]
