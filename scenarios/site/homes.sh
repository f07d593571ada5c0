#!/bin/bash
# A job has the groups that LDAP gives its user. Its files are in a home that root cannot enter on the node.
. "$(dirname "$0")/lib/test.sh"
configure

expect_part 'Permission denied' "$(guest n1 ls /home/bob 2>&1)" "root on a node"
as bob sbatch -Q --wait -w n1 -o logs/out --wrap 'srun -o step.out id -Gn; sbcast -f step.out copy; cat copy' ||
  wrong "the job failed: $(as bob cat logs/out)"
expect 'bob physics' "$(as bob cat logs/out)"
expect 'bob bob bob' "$(as bob stat -c %U logs/out step.out copy | xargs)" "the owners of the files"
