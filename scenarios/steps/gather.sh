#!/bin/bash
# sgather fetches a file or a directory from each node, and removes the source only after all copies are complete.
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
need tar gzip
write_site_files() { printf '#!/bin/sh\necho print welcome\n' | install /dev/stdin "$DIR/etc/task-prolog"; }
start_site plain TaskProlog=/run/scenario/etc/task-prolog

in_job() { as alice salloc -Q -w 'n[1-2]' --ntasks-per-node=2 "$@"; }
as alice sh -c 'head -c 300000 /dev/urandom >data; cp data "a b"; mkdir tree; echo leaf >tree/f; touch -d @1000000 tree/f'

SLURM_LABELIO=1 must in_job sgather 'a b' copy
expect "" "$OUT$ERR$(cmp data copy.n1 2>&1)$(cmp data copy.n2 2>&1)" "the copies, despite labels and a prolog that prints"
expect "" "$(find . -name 'a b')" "the source"

SGATHER_KEEP=1 must in_job sgather -rpC -F1 tree/ kept
expect "leaf 1000000" "$(<tree/f) $(stat -c %Y kept.n2/f)" "the kept source, and the time of its copy"

# Each of these fails, and leaves the source alone.
mkdir -p blocked.n2/full
run in_job sh -c 'for words in "tree x" "-r tree tree/x" "data blocked" "missing x"; do sgather $words; echo $?; done'
expect "1 1 1 1" "$(xargs <<<"$OUT")" "$ERR"
expect "blocked.n1 data tree/f" "$(words ls blocked.n1 data tree/*)" "after the failures"
must in_job sgather --force missing x
expect "" "$(find . -name 'x.*' -o -name '.sgather*')" "leftovers"
