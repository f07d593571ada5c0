#!/bin/bash
# += and -= change a limit of resources from what each association or QOS has. No concurrent change is lost.
# sacctmgr(1), TRES
. "$(dirname "$0")/../lib/scenario.sh"
start_site policy

limits() { sacctmgr -nP show assoc account=one,two format=grptres | xargs; }
must sacctmgr -i add account one GrpTRES=cpu=16,mem=32G
must sacctmgr -i add account two
must sacctmgr -i modify account one,two set GrpTRES=mem-=8G,cpu+=2
expect "cpu=18,mem=24G cpu=2,mem=0" "$(limits)"

seq 8 | xargs -P8 -I{} sacctmgr -i modify account one set GrpTRES=cpu+=1 >/dev/null
expect "cpu=26,mem=24G cpu=2,mem=0" "$(limits)"

must sacctmgr -i modify qos normal set MaxTRESPerUser=node+=3
expect node=3 "$(sacctmgr -nP show qos normal format=maxtrespu)"
run sacctmgr -i modify account one set GrpTRES=cpu+=-1
expect "1 cpu=26,mem=24G cpu=2,mem=0" "$RC $(limits)"
