#!/bin/bash
# muster links creates Slurm's commands, may be repeated, and replaces no other file.
# Muster's own: muster --help
. "$(dirname "$0")/../lib/scenario.sh"
# There is no cluster of start_site whose leader could be killed.
unset SCENARIO_KILL_LEADER
make_directory

# links FOLDER: the name and target of each link.
links() { find "$1" -type l -printf '%f %l\n' | sort; }

mkdir installed && cp "$BIN/muster" installed
for turn in first second; do
  run installed/muster links
  expect "0 $WORK/installed has sbatch, squeue and Slurm's other commands" "$RC $OUT$ERR" "the $turn time"
  expect "$(links "$BIN")" "$(links installed)"
done
expect_match "slurm [0-9.]+" "$(installed/sbatch --version)"

run installed/muster links new/bin
expect "0 $WORK/installed/muster" "$RC $(readlink new/bin/squeue)" "a link in another folder"

mkdir slurm && echo real >slurm/sbatch && ln -s /bin/true slurm/sinfo && ln -s nowhere slurm/srun
run installed/muster links slurm
expect "1 $(printf "muster: error: slurm/%s exists, and is not a link to $WORK/installed/muster\n" sbatch sinfo srun)
muster: error: no link was created: name another folder, or remove these files" "$RC $ERR"
expect "real sinfo /bin/true srun nowhere" "$(cat slurm/sbatch) $(links slurm | xargs)"

run installed/muster links --force
expect "1 muster: error: no such option: --force" "$RC $ERR"
run installed/muster links slurm/sbatch
expect "1 muster: error: slurm/sbatch: File exists" "$RC $ERR"
