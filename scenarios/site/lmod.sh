#!/bin/bash
# A job inherits Lmod's function `module` and the loaded modules. With --export=NONE, a login shell starts without them.
. "$(dirname "$0")/lib/test.sh"
configure
mkdir -p "$HOSTS/home/site/modules/tool"
for version in 1 2; do
  echo "setenv('TOOL', '$version')" >"$HOSTS/home/site/modules/tool/$version.lua"
done
cat >"$HOSTS/home/alice/modules" <<'SCRIPT'
#!/bin/bash
echo "${TOOL:-none}"
module use /home/site/modules
module -q load tool/2
srun --export=ALL printenv TOOL
SCRIPT
submit_with_tool() { JOB=$(as alice bash -lc "module use /home/site/modules; module load tool/1; sbatch --parsable $* modules"); }

submit_with_tool -N2
expect_end COMPLETED
expect '1 2 2' "$(words output)"

sed -i '1s/$/ -l/' "$HOSTS/home/alice/modules"
submit_with_tool -N2 --export=NONE
expect_end COMPLETED
expect 'none 2 2' "$(words output)" "with --export=NONE"
