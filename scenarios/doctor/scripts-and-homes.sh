#!/bin/bash
# The doctor and adopt name a script that calls Slurm's own command, and --deep tries the home of the user.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() {
  mkdir "$DIR/slurm"
  install /bin/false "$DIR/slurm/squeue"
  printf '%s\n' '#!/bin/sh' "PATH=$DIR/slurm:/bin" 'squeue -h' 'exit 0' | install /dev/stdin "$DIR/etc/epilog"
}
start_site plain Epilog=/run/scenario/etc/epilog

await 30 "*warning*Epilog $DIR/etc/epilog calls $DIR/slurm/squeue, which is not Muster's*" muster doctor --no-jobs
expect_part "Epilog $DIR/etc/epilog calls squeue" "$(words muster adopt "$DIR/etc" --dry-run)"
ln -sf "$BIN/muster" "$DIR/slurm/squeue"
await 30 '' eval 'muster doctor --no-jobs | grep epilog'

sed "/^alice:/s,:[^:]*\(:[^:]*\)$,:$DIR/home\1," /etc/passwd >passwd
cat passwd >/etc/passwd
run muster doctor --deep n1 --user alice
expect_match "1 .*FAILED +jobs +n1: the user cannot write in the home folder $DIR/home.*" "$RC $(xargs -d '\n' <<<"$OUT")"
install -d -o alice "$DIR/home"
must muster doctor --deep n1 --user alice
expect '' "$(ls -A "$DIR/home")" "what the test has left"
