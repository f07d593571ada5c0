#!/bin/bash
# sbatch takes a script by name with arguments, or on standard input; it needs a first line with #!, and keeps its own
# copy.
# sbatch(1); scontrol(1) write batch_script.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

printf '#!/bin/bash\necho "$#:$1:$2:$0" >%s/got\nsleep 1\n' "$WORK" >x
j=$(new_job alice -o out x a 'b c')
echo broken >x
await_end "$j"
expect_match "2:a:b c:.*slurm_script" "$(cat got)" "arguments"
expect "#!/bin/bash" "$(scontrol write batch_script "$j" - | head -1)" "write batch_script"
k=$(printf '#!/bin/sh\n#SBATCH -J stdin\necho $SLURM_JOB_NAME\n' | as alice sbatch --parsable -o out2)
await_end "$k"
expect stdin "$(cat out2)" "standard input"
expect "sbatch: error: This does not look like a batch script.  The first~sbatch: error: line must start with #! followed by the path to an interpreter.~sbatch: error: For instance: #!/bin/sh~" "$(as alice sbatch x 2>&1 | tr '\n' '~')" "no #!"
as alice sbatch nosuch 2>err
expect "1 sbatch: error: Unable to open file nosuch" "$? $(cat err)"
expect "Submitted batch job" "$(as alice sbatch --hold --wrap true | sed 's/ [0-9]*$//')" "what it says"
