#!/bin/bash
# The doctor, muster status and the metrics name a broken link, and nothing advises starting a daemon that runs.
# docs/operating/monitor.md: Check the cluster
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need curl
start_site plain SlurmdTimeout=9
make_leader c1
await 30 '*c\[1-3\]: votes*' findings
metrics() { curl -s http://127.0.0.1:6817/metrics; }

# Only the other controllers reach c3.
refuse_connections 'ip daddr 127.0.0.3 tcp dport 6817'
advised 'warning links c3: This host does not reach c3 at .* c3 runs' 'check the routes and firewalls between these hosts'
expect '' "$(findings | grep 'start muster-')" "advice to start a controller that runs"
expect_part 'This host does not reach c3' "$(muster status)"
allow_connections
await_cure

# The leader hears no node.
cat "$DIR"/run/n?.pid | xargs kill -STOP
advised 'FAILED links c1: The leading controller c1 hears no node, and expects n.1-4.. SlurmdTimeout stands still' \
  'look for a cause that all nodes share, such as their network or their power'
await 10 '*muster_node_findings{kind="timeout_stopped",controller="c1",peer="",successor=""} 4*' metrics
await 10 '*\**' sinfo -h -o %T
expect '' "$(findings | grep -e 'start muster-' -e transfer)" "advice that cannot help"
cat "$DIR"/run/n?.pid | xargs kill -CONT
await_cure
