# Questions that Slurm and Muster must answer alike after an import. They use the commands in PATH.
# shellcheck shell=bash

export TZ=CET-1CEST,M3.5.0,M10.5.0/3

# The cluster of the scenario has no partition "attic". Slurm lists associations in the order of its database.
# Slurm 22.05 has no gres/gpumem and gres/gpuutil.
ask_accounts() {
  local limits=grpjobs,grpsubmit,grptres,grptresmins,grpwall,maxtres,maxtresmins,maxwall
  sacctmgr -nP show association format=account,user,partition,parentname,share,qos,defaultqos,maxjobs,maxsubmit,$limits |
    grep -v '|attic|' | sort
  sacctmgr -nP show qos format=name,priority,gracetime,preempt,preemptmode,flags,usagethreshold,usagefactor,limitfactor
  sacctmgr -nP show qos format=name,description,maxtrespu,maxjobspu,maxsubmitpa,mintres,$limits | tr A-Z a-z
  sacctmgr -nP show account withcoord format=account,description,organization,coordinators
  sacctmgr -nP show user format=user,defaultaccount,defaultwckey,adminlevel
  sacctmgr -nP show wckey format=user,wckey | grep '|[a-z]' | sort
  sshare -nPam -o account,user,partition,rawshares,rawusage,grptresraw | grep -v '|attic|' |
    sed -E 's/^ *//; s#,gres/gpu(mem|util)=0##g' | sort
}

# The fields that Slurm 22.05 fills otherwise than later versions are not asked for: Start of a job that never ran.
# Later versions list a job that was never eligible only by its id.
ask_jobs() {
  local sacct=(sacct -anP -S 2024-01-01 -E now -s CA,CD,F,RQ -j "$(seq -s, 5000 5099)") fields
  for fields in jobidraw,jobname,user,uid,group,account,qos,wckey,partition,state,exitcode,derivedexitcode,comment \
    submit,eligible,end,elapsed,cputime,timelimit,priority,workdir \
    nodelist,alloctres,reqtres,reqmem,ncpus,nnodes,ntasks,layout \
    usercpu,systemcpu,maxrss,maxrssnode,maxvmsize,averss,maxdiskread; do
    "${sacct[@]}" -D -o "jobid,$fields" | sort
  done
  sacct -anPX -j 5003,5008,5013 -o jobid,state,start | sort
}

# Slurm has a line for each association of a user.
add_up() { awk -F'|' '$4 { sum[$1 "|" $2 "|" $3] += $4 } END { for (key in sum) print key "|" sum[key] }' | sort; }

ask_reports() {
  local times
  for times in 'start=2024-03-01 end=2024-05-01' 'start=2024-03-31 end=2024-04-01' \
    'start=2024-03-30T22:00 end=2024-03-31T05:00'; do
    # shellcheck disable=SC2086 # two words
    set -- $times -nP -t seconds -T cpu,mem,gres/gpu
    sreport cluster AccountUtilizationByUser "$@" format=account,login,tresname,used | add_up
    sreport cluster UserUtilizationByWckey "$@" format=login,wckey,tresname,used | add_up
    sreport cluster Utilization "$@" format=tresname,allocated,down,reported
  done
}

ask_all() {
  ask_accounts
  ask_jobs
  ask_reports
}

# Without the lines that differ for a reason: Muster prints a line end in a name as "?", and adds up the CPU time of a job
# from those of its steps, which sacct has rounded. Slurm 22.05 shows CPUs for a job that never ran.
comparable() { grep -Ev '^(5001\|5001\|two|lines\||[^.|]*\|[0-9:]*\.[0-9]*\||[^|]*\|None assigned\|)' "$@"; }
