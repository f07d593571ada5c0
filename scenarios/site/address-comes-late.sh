#!/bin/bash
# The daemon starts before the node has its address. The name is not in /etc/hosts, so myhostname resolves it to ::1.
. "$(dirname "$0")/lib/test.sh"
configure

at_end guest n1 'mv /etc/hosts.all /etc/hosts; systemctl restart muster-noded'
must_on n1 'sed -i.all "/ n1$/d" /etc/hosts; systemctl stop muster-noded'
guest n1 "ip address flush eth0; timeout 60 systemctl start muster-noded; ip address add $(address_of n1)/24 dev eth0"
expect n1 "$(as alice srun -Q -w n1 hostname 2>&1)" "srun, with the socket $(guest n1 ss -Hltn sport 6818)"

# At the start, the name means the address of another interface.
must_on n1 'systemctl stop muster-noded; ip address add 192.0.2.1/32 dev lo; echo 192.0.2.1 n1 >>/etc/hosts'
must_on n1 'systemctl start muster-noded; cp /etc/hosts.all /etc/hosts; ip address delete 192.0.2.1/32 dev lo'
await 100 n1 as alice srun -Q -I30 -w n1 hostname
