#!/bin/bash
# Huge pages take most of the node, and the kernel kills a job below its limit. A larger --mem would not help.
. "$(dirname "$0")/lib/test.sh"
configure

at_end guest n1 sysctl vm.nr_hugepages=0
must_on n1 'sysctl vm.nr_hugepages=250'
submit -w n1 --mem=850 --wrap 'dd if=/dev/zero of=/dev/null bs=600M count=1'
expect_end OUT_OF_MEMORY
expect_part 'the node ran out of memory' "$(why)"
[[ $(why) != *'Request more'* ]] || fail "no advice to request more" "$(why)"

submit -w n2 --mem=50 --wrap 'dd if=/dev/zero of=/dev/null bs=100M count=1'
expect_end OUT_OF_MEMORY
expect_part 'Request more' "$(why)" "a job that has reached its own limit"
