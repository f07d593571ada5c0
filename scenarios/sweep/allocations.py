"""srun and salloc with a job of their own: resources, variables, files, and the ways in which tasks end."""
from job_lines import answer_lines
from site_commands import Answers, Chosen

OPTIONS = ["", "--mem=800", "--mem=0", "-n3 -N2", "-n10", "-N2-3", "-n4 -N2 -m cyclic", "-n6 -N2 -m plane=2", "-n3 -w n4,n2", "-N2 -x n1",
           "-n9 -N1 -O", "--mincpus=3", "-n2 --gpus-per-task=1", "-n2 -G2 --gpu-bind=single:1", "-G1 --ntasks-per-gpu=2", "--gres=shard:2",
           "-n2 --tres-per-task=cpu=2", "-J name -A guests -q second --comment=text", "-L matlab:2", "-D /tmp", "--nice=5",
           "--export=NONE", "--export=CARRIED,NEW=1", "--export=ALL,NEW=1", "--propagate=STACK", "--mpi=pmi2 -n2", "--signal=USR1@30",
           "--cpu-freq=high", "--open-mode=append -o a.out", "-u", "-k", "-n1 ./probe first : -t9 -n2"]
# With one task, the order of the output is certain.
TASKS = ["sh -c 'exit 3'", "sh -c 'kill -TERM $$'", "sh -c 'kill -KILL $$'", "nosuch", "./nosuch", "/etc/passwd", "/tmp",
         "-n2 sh -c 'exit $((SLURM_PROCID * 4))'", "-N2 -l sh -c 'echo out; echo error >&2'", "-n2 -o %t.%n.%x.out -e e.out echo text",
         "-o /nosuch/file true", "-i /nosuch true", "-D /nosuch pwd", "-n2 -l cat <<<text", "-n2 -l -i0 cat <<<text",
         "-n2 -K sh -c '[ $SLURM_PROCID = 0 ] && exit 5; exec sleep 50'", "--task-prolog=/bin/false true", "--prolog=/bin/false true",
         "-I -N5 true", "-c9 true", "--mem=9000 true", "-G9 true", "-C nosuch true", "-A nosuch true", "-H -I true"]
LINES = ["salloc -t9 ./probe", "salloc -t9 -N2 -c2 --mem=800 -G2 ./probe", "salloc -t9 sh -c 'exit 3'", "salloc -t9 sh -c 'kill -TERM $$'",
         "salloc -t9 nosuch", "SLURM_NTASKS=2 SLURM_CPUS_PER_TASK=2 srun -t9 ./probe", "SLURM_EXIT_ERROR=9 srun -t9 -C nosuch true",
         "printf '0 ./probe first\\n1-2 ./probe others\\n' >programs; srun -t9 -n3 --multi-prog programs",
         "printf 'n3\\nn1\\nn3\\n' >hosts; SLURM_HOSTFILE=hosts srun -t9 -n3 -m arbitrary ./probe",
         "sbatch -t9 --wrap 'exit 3'", "sbatch -t9 --wrap 'kill -KILL $$'", "sbatch -t9 -n1 : -t9 -n2 --wrap './probe script'"]


def answers(is_chosen: Chosen) -> Answers:
    lines = [" ".join(f"srun -t9 {it} ./probe".split()) for it in OPTIONS]
    lines += [f"srun -t9 {it}" for it in TASKS]
    return answer_lines(lines + LINES, is_chosen)
