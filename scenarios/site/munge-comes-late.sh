#!/bin/bash
# The daemon starts while munged does not run. The node takes jobs as soon as it does.
. "$(dirname "$0")/lib/test.sh"
configure

at_end guest n1 systemctl start munge
must_on n1 'systemctl stop munge muster-noded; : >/var/log/muster/noded.log'
must_on n1 'systemctl start --no-block --job-mode=ignore-requirements muster-noded'
await 100 '*munge*' guest n1 'grep -E "WARN|ERROR" /var/log/muster/noded.log'
must_on n1 'systemctl start munge'
expect n1 "$(as alice srun -Q -w n1 hostname 2>&1)"
