#!/bin/bash
# The examples of the guides about jobs that have ended run as they are written.
# docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/dev.sh"
. "$(dirname "$0")/../lib/guides.sh"
# shellcheck disable=SC2119 # it needs no further option
start_guide_cluster
read_guides using alice

VARYING='s|in /.*/slurm-|in slurm-|' transcript ended 'Why has my job failed?'
VARYING='s/[0-9]+\.[0-9]+/AMOUNT/g; s/used [0-9]+M/used AMOUNT/' transcript ended 'One job: seff'
# shellcheck disable=SC2016 # these are the fences of Markdown
sed -n '/^```sh$/,/^```$/{/^```/!p}' "$GUIDES/ended.md" >examples
must as alice bash -eu examples
expect_part 10.batch "$OUT"
VARYING='s/[0-9]+\.[0-9]+/AMOUNT/g; s/ [0-9_]+$/ JOB/; s/ +/ /g' transcript ended 'Waste by user and account'
