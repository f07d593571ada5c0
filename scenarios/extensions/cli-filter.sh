#!/bin/bash
# Defaults of cli_filter.lua and ~/.slurm/defaults lose against the user's options; slurm_cli_pre_submit wins or refuses.
# cli_filter_plugins.html; the texts are those of Slurm 26.05.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmctldParameters=enable_configless

FILTER=$DIR/etc/cli_filter.lua
echo CliFilterPlugins=cli_filter/lua,user_defaults >>"$SLURM_CONF"
echo 'x = = 1' >"$FILTER"
run scontrol reconfigure
expect_match "1: .*cli_filter.lua:1: unexpected symbol.*" "$RC: $ERR"
run srun true
expect_match "1: .*cli_filter.lua:1: .*fatal: failed to initialize cli_filter plugin" "$RC: $ERR"

# Each function runs the code in a variable.
cat >"$FILTER" <<'LUA'
local function run(name, ...) return load('local o, a, b = ... ' .. (os.getenv(name) or ''), '=' .. name)(...) end
function slurm_cli_setup_defaults(...) return run('DEFAULTS', ...) end
function slurm_cli_pre_submit(...) return run('PRE', ...) end
function slurm_cli_post_submit(...) return run('POST', ...) end
LUA
must scontrol reconfigure

calls() {
  DEFAULTS='io.write("defaults ")' PRE='io.write("pre", a, " ") slurm.cli_store(a, o.type)' \
    POST='io.write(slurm.cli_retrieve(o), o, b == slurm.NO_VAL and "" or "." .. b, " ")' "$@"
}
expect "defaults defaults pre0 defaults pre1 sbatch0 sbatch1 " "$(calls sbatch -QH -n1 : -Q -n1 --wrap true)"
expect "defaults pre0 srun0.0 " "$(calls srun -Q true)"
expect "defaults pre0 salloc0 pre0 srun0.0 " "$(calls salloc -Q srun true)"
POST='print(a)' submit alice -H
expect "$(tail -1 <<<"$OUT")" "$(head -n -1 <<<"$OUT")" "the job's id"

reads() { PRE="print(table.concat({$1}, ' ')) return slurm.ERROR" "${@:2}" 2>/dev/null; }
expect "1-0 unset invalid-context nil b" "$(reads 'o.nodes, o.hold, o.array, tostring(o.mem), o.argv[2]' srun a b)"
expect '{"gres":"gres\/gpu:1","hold":"set","mem":"0?","nodes":"1-2","time":"01:30:00","tmp":"2G","argv":["a"]}' \
  "$(reads 'slurm.json_cli_options(o)' salloc -H -t90 -N1-2 --mem=0 --tmp=2048 --gres=gpu:1 a)"
expect 'a"b' "$(X='a"b' reads 'slurm.from_json(slurm.json_env()).X' srun a)"

DEFAULTS='o.time = 7 o.comment = "default" o.mem = 5' PRE='o["mem-per-cpu"] = "1G" o["cpus-per-task"] = 4 / 2' \
  submit alice -H --comment=mine --mem=100 -G1 --cpus-per-gpu=1
expect "7:00 mine 1G 2" "$(queued "$JOB" '%l %k %m %c')"
PRE='slurm.log_error("not %s", "so") return slurm.ERROR' run batch bob
expect "1: sbatch: error: lua: not so / sbatch: error: cli_filter plugin terminated with error" "$RC: $(one_line <<<"$ERR")"
expect "" "$(squeue -hu bob)"
PRE='o.time = "soon" o.comment = o.time error("boom")' submit alice -H -t3
expect "sbatch: error: Invalid --time specification / sbatch: error: cli_filter/lua: PRE:1: boom" "$(one_line <<<"$ERR")"
expect "3:00 00:03:00" "$(queued "$JOB" '%l %k')"

wrapped() { scontrol write batch_script "$(DEFAULTS='o.wrap = "default"' sbatch --parsable -H "$@" </dev/null)" - | tail -1; }
expect "default mine" "$(wrapped) $(wrapped --wrap=mine)" "a default for --wrap"
printf '#!/bin/sh\n#PBS -N torque\n' >pbs.sh
expect pbs.sh "$(queued "$(DEFAULTS='o["ignore-pbs"] = 1' sbatch --parsable -H pbs.sh)" %j)" "a default for --ignore-pbs"
PRE='o.jobid = 99999' run srun true
expect_part "job 99999" "$ERR" "a filter sets --jobid"

expect "" "$(DEFAULTS='o.quiet = 1' salloc true 2>&1)" "a filter sets --quiet"
expect_part "srun: defined options" "$(PRE='o.verbose = 1' srun true 2>&1)"
expect_part "Submitted batch job" "$(PRE='o.quiet = 1' sbatch -H --wrap true)" "tools read this line"

mkdir "$WORK/.slurm"
printf '%s\r\n' $'\xef\xbb\xbf# mine' 'time = 12:00' tiem=1 'sbatch:*:comment=a=b' 'srun:*:time=1' '*:other:time=2' \
  '*:plain:job-name=here' mem=7 >"$WORK/.slurm/defaults"
submit alice -H --mem-per-cpu=9
expect "sbatch: error: $WORK/.slurm/defaults:3: there is no option --tiem" "$ERR"
expect "12:00 a=b here 9M" "$(queued "$JOB" '%l %k %j %m')"

mv "$FILTER" "$WORK/moved.lua"
run srun true
expect_match "1: .*cannot read $FILTER.*failed to initialize cli_filter plugin" "$RC: $ERR"
expect srun "$(reads o.type env -u SLURM_CONF SLURM_CONF_SERVER=127.0.0.2:6817 srun a)" "the cluster's script"
echo "CliFilterParameters=cli_filter_lua_path=$WORK/moved.lua" >>"$SLURM_CONF"
must scontrol reconfigure
expect srun "$(reads o.type srun a)" "a script elsewhere"
