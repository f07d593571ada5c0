#!/bin/bash
# Each receiver of JobCompType gets a record of each run, also after its outage and a failover. A refused one blocks no other.
# slurm.conf(5) JobCompType, JobCompLoc; sacct(1) --completion; the index API of Elasticsearch.
. "$(dirname "$0")/../lib/scenario.sh"
need python3 openssl curl
export SSL_CERT_FILE=/run/scenario/records/trusted.pem
start_site plain MetricsType=metrics/openmetrics MinJobAge=2

name_feed() { sed -i /^JobComp/d "$SLURM_CONF" && printf '%s\n' "JobCompType=jobcomp/$1" ${2:+"JobCompLoc=$2"} >>"$SLURM_CONF"; }
feed() { name_feed "$@" && must scontrol reconfigure; }
end_job() { must scancel "$(new_job "${2:-alice}" -H -J "$1" --wrap true)"; }
# A record may be repeated after a failover.
received() { sort -u "$RECORDS/$1" | paste -sd/; }
backlog_and_dropped() { curl -s http://127.0.0.1:6817/metrics | awk '/^muster_feed_(backlog|dropped)/ { print $2 + 0 }' | xargs; }
conflicts() { curl -s 'http://127.0.0.[1-3]:6817/metrics' | awk '/^muster_feed_conflicts/ { sum += $2 } END { print sum }'; }

run sacct -c
expect_part 'Slurm job completion is disabled' "$ERR"
name_feed script
run scontrol reconfigure
expect_part 'JobCompLoc must be an absolute path' "$ERR"
name_feed elasticsearch http://127.0.0.1:99999/slurm/_doc
run scontrol reconfigure
expect_part 'JobCompLoc must be a URL' "$ERR"

feed filetxt "$RECORDS/file"
end_job $'a\nJobId=9'
submit alice -J b -w n1 -n2 -t 5 --wrap 'exit 3'
await 20 "JobId=1 UserId=alice(*) GroupId=alice(*) Name=a JobId=9 JobState=CANCELLED Partition=debug TimeLimit=UNLIMITED \
StartTime=2* EndTime=2* NodeList=(null) NodeCnt=0 ProcCnt=0 WorkDir=$WORK ReservationName= Tres=cpu=1,mem=100M,node=1,billing=1 \
Account= QOS=* WcKey= Cluster=plain SubmitTime=2* EligibleTime=unknown DerivedExitCode=0:0 ExitCode=0:0 /JobId=2 *" received file
expect '2|b|FAILED|3:0|n1|2|5' "$(sacct -cnP -j 2 -o jobid,jobname,state,exitcode,nodelist,ncpus,timelimit | uniq)"
expect "1 $(id -u alice) CANCELLED 2 $(id -u alice) FAILED" "$(sacct -nb -f "$RECORDS/file" | sort -u | xargs)"
await 20 '0 0' backlog_and_dropped

cat >"$RECORDS/program" <<SCRIPT
#!/bin/sh
[ "\$JOBNAME" != refused ] && echo "\${SLURM_JOBCOMP_ID##*-} \$JOBSTATE \$NODES." >>$RECORDS/calls
SCRIPT
feed script "$RECORDS/program"
end_job refused bob
submit alice -w n1
await_state "$JOB" RUNNING
must scontrol requeuehold "$JOB"
await_state "$JOB" PENDING
must scancel "$JOB"
await 20 '3 0' backlog_and_dropped
kill_leader
chmod +x "$RECORDS/program"
await 40 '1 REQUEUED n1./2 CANCELLED .' received calls
end_job refused
await 20 '2 0' backlog_and_dropped
await 40 '' squeue -h -t all -u bob
must muster erase-user bob --yes
await 20 '1 1' backlog_and_dropped

# The next receiver gets the backlog. Its first call ends the worker.
cat >"$DIR/etc/jobcomp.lua" <<SCRIPT
function slurm_jobcomp_log_record(job, id)
  if os.remove("$RECORDS/calls") then os.exit(0) end
  io.open("$RECORDS/lua", "a"):write(job.user_name, " ", job.name, " ", id, "\n"):close()
  return slurm.SUCCESS
end
SCRIPT
feed lua
await 20 'alice refused plain-????????????????-s?????????????-1' received lua
await 20 '0 1' backlog_and_dropped

# This server stores a document, and fails. Then it says that it has the document.
openssl req -x509 -newkey ed25519 -nodes -subj /CN=search -addext subjectAltName=IP:127.0.0.1 \
  -addext basicConstraints=CA:FALSE -keyout key.pem -out server.pem 2>/dev/null
python3 -u - >"$RECORDS/posts" 2>/dev/null <<'SERVER' &
import http.server, json, re, ssl
stored = set()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        job = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        path = re.sub('-[0-9a-f]{16}-', '-TAG-', self.path).replace(job['sluid'], 'SLUID')
        print(path, self.headers['Authorization'], job['job_name'], job['tres_req_raw'], *job.get('script', '').split()[-1:])
        self.send_error(409 if self.path in stored else 503)
        stored.add(self.path)
server, tls = http.server.HTTPServer(('127.0.0.1', 9200), Handler), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain('server.pem', 'key.pem')
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
SERVER
feed elasticsearch https://me:top%40secret@127.0.0.1:9200/slurm/_create
end_job 'c"'
await 30 '*not delivered*invalid peer certificate*backlog=1*' cat "$DIR"/log/c?.out
cp server.pem "$SSL_CERT_FILE"
await 60 '0 1' backlog_and_dropped
# A leader that is killed forgets its count.
[ -n "${SCENARIO_KILL_LEADER:-}" ] || expect_match '[1-9]' "$(conflicts)" "answers 409"
expect "/slurm/_create/plain-TAG-SLUID-1 Basic $(printf me:top@secret | base64) c\" 1=1,2=100,4=1,5=1" "$(received posts)"
expect_match '.*HASH_VAL *= Match.*JobCompLoc *= https://me:\*\*\*@127.*' "$(as alice scontrol show config)"
shown_to_user() { as alice sh -c 'scontrol --json show config; muster config show; muster config show 8; muster audit' 2>&1; }
expect '' "$(grep -rls 40secret "$DIR"/log/[cn]?.* "$DIR/spool"; shown_to_user | grep 40secret)" "who else has the password"
expect_part 40secret "$(muster config show)"
sed -i 's/top%40secret/***/' "$SLURM_CONF"
must muster config drift
run scontrol reconfigure
expect_part 'JobCompLoc has *** in place of its password' "$ERR"

feed elasticsearch https://ApiKey:a2V5%3D@127.0.0.1:9200/slurm/_create
end_job keyed
await 30 '*ApiKey a2V5= keyed *' received posts
await 20 '0 1' backlog_and_dropped

sed -i 's/^MinJobAge=.*/MinJobAge=300/' "$SLURM_CONF"
echo JobCompParams=send_script >>"$SLURM_CONF"
must scontrol reconfigure
submit alice -J sent --wrap ': last-word'
await 30 '* sent * last-word*' received posts
await 20 '0 1' backlog_and_dropped

feed script /bin/false
end_job d
feed none
await 20 '0 2' backlog_and_dropped
