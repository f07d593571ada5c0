"""The table of the family `admin`. A row has the users who try it, and one to three changes. It gives a case for each user.

A change is a command of sacctmgr, unless it starts with scontrol or scancel. One that starts with `root: ` is made by root in every
case. admin_scenes.py describes the names. No row may exhaust a limit of a running job, because a timer would then end that job.
"""
from admin_scenes import LICENSED, PLAIN, RESERVED, UNRESERVED

ROOT = "root"
OPERATOR = "olga"
COORDINATOR = "carl"
ORDINARY = "bob"
EVERYONE = f"{ROOT} {OPERATOR} {COORDINATOR} {ORDINARY}"
DELEGATES = f"{OPERATOR} {COORDINATOR}"

Row = tuple[str, ...]

ACCOUNTS: list[Row] = [
    (EVERYONE, "add account fresh parent=lab", "add user dan account=fresh"),
    (DELEGATES, "add account fresh parent=guests", "add user dan account=fresh"),
    (f"{ROOT} {DELEGATES}", "modify account lab set parent=guests"),
    (f"{ROOT} {COORDINATOR}", "modify account visitors set parent=faculty"),
    (ROOT, "modify account dept set maxjobs=0", "modify account lab set parent=dept"),
    (COORDINATOR, "root: modify account dept set grpjobs=1", "modify account lab set parent=dept"),
    (ROOT, "modify account lab set parent=guests", "modify account lab set parent=faculty"),
    (f"{ROOT} {COORDINATOR}", "delete account dept"),
    (ROOT, "delete account lab"),
    (ROOT, "delete account guests"),
    (f"{ROOT} {OPERATOR}", "scancel -A dept", "delete account dept"),
    (COORDINATOR, "add account fresh parent=faculty", "delete account fresh"),
]
USERS: list[Row] = [
    (f"{ROOT} {COORDINATOR}", "add user dan account=lab"),
    (ROOT, "add user dan account=lab partition=own"),
    (ROOT, "add user ann account=lab partition=own maxjobs=0"),
    (f"{ROOT} {COORDINATOR}", "delete user ann account=dept"),
    (ROOT, "delete user bob"),
    (f"{OPERATOR} {COORDINATOR}", "root: scancel -u bob", "delete user bob account=lab"),
    (ROOT, "modify user ann set defaultaccount=dept", "delete user ann account=lab"),
    (f"{OPERATOR} {COORDINATOR} ann {ORDINARY}", "modify user ann set defaultaccount=dept"),
    (ROOT, "add user eve account=lab", "modify user eve set defaultaccount=lab", "delete user eve account=visitors"),
    (ROOT, "modify user eve set newname=dan"),
    (ORDINARY, "root: add coordinator account=lab names=bob", "modify user ann where account=lab set maxjobs=1"),
    (COORDINATOR, "root: delete coordinator account=faculty names=carl", "modify account lab set maxjobs=1"),
    (f"{COORDINATOR} {ORDINARY}", "add coordinator account=lab names=bob"),
    (OPERATOR, "root: modify user olga set adminlevel=none", "modify account lab set maxjobs=1"),
    (OPERATOR, "modify user olga set adminlevel=admin", "modify qos small set maxjobsperuser=2"),
]
QOS: list[Row] = [
    (EVERYONE, "modify account lab set qos=normal"),
    (ROOT, "modify account faculty set qos-=high"),
    (ROOT, "modify user ann set qos-=high"),
    (ROOT, "modify account lab set qos=spare defaultqos=spare"),
    (ROOT, "modify account lab set qos=normal", "modify account lab set qos+=high,small"),
    (ROOT, "modify user bob set qos-=small", "modify qos small set maxjobsperuser=2"),
    (f"{ROOT} {DELEGATES}", "modify user ann set qos+=spare"),
    (f"{ROOT} {COORDINATOR}", "modify account lab set defaultqos=small"),
    (f"{ROOT} {OPERATOR}", "delete qos small"),
    (ROOT, "delete qos high"),
    (ROOT, "scancel -q high", "delete qos high"),
    (DELEGATES, "delete qos spare"),
    (ROOT, "modify account lab set qos+=spare", "delete qos spare"),
    (f"{ROOT} {OPERATOR}", "add qos extra maxjobsperuser=0", "modify account guests set qos+=extra defaultqos=extra"),
]
LIMITS: list[Row] = [
    (EVERYONE, "modify qos small set maxjobsperuser=2"),
    (ROOT, "modify qos high set grpjobs=0"),
    (ROOT, "modify qos high set maxwall=10"),
    (ROOT, "modify qos high set maxwall=10 flags=denyonlimit"),
    (ROOT, "modify qos high set maxsubmitjobsperuser=1"),
    (ROOT, "modify qos high set maxtresperaccount=cpu=2"),
    (ROOT, "modify qos high set mintresperjob=cpu=2"),
    (ROOT, "modify account lab set maxjobs=1", "modify qos high set maxjobsperuser=5"),
    (f"{ROOT} {COORDINATOR}", "modify account faculty set grpjobs=3"),
    (ROOT, "modify account faculty set grpsubmitjobs=0"),
    (ROOT, "modify account lab set grptres=cpu=0", "modify account lab set grptres=cpu=-1"),
    (ROOT, "modify account dept set grptresmins=cpu=0"),
    (ROOT, "modify account lab set grptresrunmins=cpu=200"),
    (ROOT, "modify account faculty set maxwall=10"),
    (ROOT, "modify account lab set maxtresperjob=cpu=1"),
    (f"{DELEGATES} {ORDINARY}", "modify user ann set maxjobs=1"),
    (f"{ROOT} {COORDINATOR}", "root: modify account faculty set maxjobs=1", "modify user ann where account=lab set maxjobs=5"),
    (COORDINATOR, "root: modify account lab set grpjobs=2", "modify account lab set grpjobs=-1"),
    (COORDINATOR, "modify user eve set maxjobs=0"),
]
PARTITIONS: list[Row] = [
    (EVERYONE, "scontrol update partitionname=own state=down"),
    (ROOT, "scontrol update partitionname=own state=drain"),
    (ROOT, "scontrol update partitionname=own state=inactive"),
    (ROOT, "scontrol update partitionname=own allowaccounts=faculty"),
    (ROOT, "scontrol update partitionname=own allowaccounts=lab"),
    (ROOT, "scontrol update partitionname=own denyaccounts=guests"),
    (ROOT, "scontrol update partitionname=own allowaccounts=faculty", "modify account visitors set parent=faculty"),
    (ROOT, "scontrol update partitionname=own denyaccounts=dept", "modify account lab set parent=dept"),
    (ROOT, "scontrol update partitionname=own allowaccounts=lab denyaccounts=lab"),
    (ROOT, "scontrol update partitionname=own allowqos=high"),
    (ROOT, "scontrol update partitionname=own denyqos=high"),
    (ROOT, "scontrol update partitionname=own allowgroups=team"),
    (ROOT, "scontrol update partitionname=own rootonly=yes"),
    (ROOT, "scontrol update partitionname=own reqresv=yes"),
    (ROOT, "scontrol update partitionname=own maxtime=10"),
    (ROOT, "scontrol update partitionname=own maxtime=10", "modify qos high set flags=partitiontimelimit"),
    (ROOT, "scontrol update partitionname=own qos=small"),
    (ROOT, "modify qos spare set grpjobs=0", "scontrol update partitionname=own qos=spare", "delete qos spare"),
    (ROOT, "scontrol update partitionname=own nodes=second"),
    (ROOT, "scontrol update partitionname=own state=inactive alternate=open"),
    (f"{ROOT} {OPERATOR}", "scontrol delete partitionname=own"),
    (ROOT, "scancel -p own -t running", "scontrol delete partitionname=own"),
    (OPERATOR, "scontrol create partitionname=extra nodes=second"),
]
CREATE = "scontrol create reservation=course start=now duration=600"
NEW_RESERVATIONS: list[Row] = [
    (EVERYONE, f"{CREATE} nodes=second accounts=faculty"),
    (ROOT, f"{CREATE} nodes=second accounts=-guests"),
    (ROOT, f"{CREATE} nodes=second groups=team"),
    (ROOT, f"{CREATE} nodes=second users=ann,bob accounts=lab"),
    (ROOT, f"{CREATE} nodes=first users=ann"),
    (ROOT, f"{CREATE} nodes=first,second users=root flags=maint,ignore_jobs"),
    (ROOT, f"{CREATE} nodes=second accounts=lab flags=magnetic"),
    (ROOT, "scontrol create reservation=course start=now duration=30 nodes=second accounts=lab flags=magnetic"),
    (ROOT, f"{CREATE} nodes=second users=ann", "scontrol delete reservation=course"),
]
RESERVATIONS: list[Row] = [
    (f"{ROOT} {ORDINARY}", "scontrol delete reservation=course"),
    (f"{OPERATOR} {COORDINATOR}", "scontrol update reservation=course accounts+=visitors"),
    (ROOT, "scontrol update reservation=course accounts=guests"),
    (ROOT, "scontrol update reservation=course users=ann"),
    (ROOT, "scancel -u ann", "scontrol delete reservation=course"),
    (ROOT, "scontrol update reservation=course duration=30"),
    (ROOT, "scontrol update reservation=course starttime=now+1day"),
    (ROOT, "modify account visitors set parent=lab"),
    (ROOT, "add user eve account=lab", "modify user eve set defaultaccount=lab"),
]
RESERVE = f"{CREATE} flags=license_only"
LICENCES: list[Row] = [
    (f"{ROOT} {DELEGATES}", "modify resource cad where server=flex set count=8"),
    (ROOT, "modify resource cad where server=flex set count=1"),
    (ROOT, "modify resource cad where server=flex cluster=sweep set allowed=50"),
    (ROOT, "modify resource cad where server=flex set lastconsumed=4"),
    (f"{ROOT} {ORDINARY}", "delete resource cad where server=flex"),
    (f"{ROOT} {OPERATOR}", "add resource fem server=flex count=2 cluster=sweep allowed=100"),
    (f"{ROOT} {OPERATOR}", f"{RESERVE} licenses=cad@flex:2 users=root nodecnt=0 partition=open"),
    (ROOT, f"{RESERVE} licenses=cad@flex:2 users=root", "scontrol update reservation=course licenses=cad@flex:1"),
    (ROOT, f"{RESERVE} licenses=cad@flex:2 users=root", "scontrol delete reservation=course"),
]

# The scene and the rows of each subject.
TABLE = {
    "accounts": (PLAIN, ACCOUNTS),
    "users": (PLAIN, USERS),
    "QOS": (PLAIN, QOS),
    "limits": (PLAIN, LIMITS),
    "partitions": (PLAIN, PARTITIONS),
    "new reservations": (UNRESERVED, NEW_RESERVATIONS),
    "reservations": (RESERVED, RESERVATIONS),
    "licences": (LICENSED, LICENCES),
}
