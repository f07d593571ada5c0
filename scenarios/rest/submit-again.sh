#!/bin/bash
# A job that has left the queue is submitted again with its options and arguments, and its output is the file that it has
# opened. docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=2 AccountingStoreFlags=job_script
API=/muster/v1
# output FILTER QUERY: of the first job.
output() { api alice GET "job/$first/output?$2" && got "$1"; }

cat >job.sh <<'END'
#!/bin/sh
#SBATCH --mem=200 -c2
echo "$1|$2|$A|$SLURM_MEM_PER_NODE|$SLURM_CPUS_PER_TASK|$SLURMD_NODENAME"
until [ -e go ]; do sleep 0.2; done
exit 1
END
first=$(as alice env SBATCH_JOB_NAME=old sbatch --parsable -w n2 -o %x.out --export=ALL,A=1 job.sh 'a b' c)
await 30 'a b|c|1|200|2|n2' cat old.out
must scontrol update job "$first" name=new
touch go
await 60 '' squeue -h -t all
expect_part "$WORK/old.out" "$(muster why "$first")" "the file of a renamed job"
expect 'null null' "$(output '"\(.problem) \(.remark)"' remark=true)" "a file that has not changed"
expect 'a b|c|1|200|2|n2' "$(output '.matches[].text' search=N2)" "a search"

api bob GET "job/$first/draft"
expect 422 "$STATUS" "the job of another user"
must_api alice GET "job/$first/draft"
expect 'export job-name nodelist output' "$(got '.draft.options | keys | join(" ")')" "the options without a line"
edit='.script |= sub("200 -c2"; "300") | .options["job-name"] = "old"'
must_api alice POST draft/submit "$(got "{from: \"$first\", before: .draft, draft: (.draft | $edit)}")"
await 30 'a b|c|1|300||n2' cat old.out
expect_part 'has opened a file of this name too' "$(output .remark remark=true)" "a file that another job has written"
