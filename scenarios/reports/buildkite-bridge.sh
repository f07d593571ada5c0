#!/bin/bash
# The three commands of a CI bridge: sbatch --parsable --comment, squeue --name --format=%k,%A, scancel --name
# Source: github ROCm/spur#411, CliMA/slurm-buildkite#5
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

n=bk$RANDOM url=https://ci.example.org/builds/17#step-2
id=$(new_job root --job-name=$n --comment="$url" --output=/dev/null --hold --wrap true)
other=$(new_job root --hold -J other$n -o /dev/null --wrap true)
[[ $id =~ ^[0-9]+$ ]] || wrong "--parsable printed '$id'"
[ "$(squeue --name=$n --noheader --format=%k,%A)" = "$url,$id" ] || wrong "squeue: $(squeue --name=$n --noheader --format=%k,%A)"
scancel --name=$n "$id" "$other"
gone() { [ -z "$(squeue -h --name=$n)" ]; }
eventually 10 gone || wrong "not cancelled"
[ -n "$(squeue -h -j "$other")" ] || wrong "a job of another name was cancelled too"
