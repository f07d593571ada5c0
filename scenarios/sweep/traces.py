"""What a task finds and leaves: folders, files, their modes and groups, open descriptors, and signals."""
from itertools import product

from job_lines import answer_line
from site_commands import Answers, Chosen

# Each way to start a task, with a place for its options.
STARTS = ["srun -t9 {options} /bin/sh task", "sbatch -Q -W -t9 -o job.out {options} --wrap '. ./task'",
          "sbatch -Q -W -t9 -o job.out --wrap 'srun {options} /bin/sh task'", "salloc -Q -t9 srun {options} /bin/sh task"]
FINDS = "echo $TMPDIR; stat -c \"%a %U %G\" $TMPDIR; touch made; mkdir folder; for fd in 3 4 5 6 7 8 9; do [ ! -e /proc/$$/fd/$fd ] || echo open $fd; done"
SURROUNDINGS = ["", "TMPDIR=$PWD/new", "TMPDIR=$PWD/new/deep", "TMPDIR=/nosuch/new", "TMPDIR=$PWD/probe", "TMPDIR=relative", "umask 077;",
                "umask 002;", "SLURM_UMASK=0066"]
FILES = ["-o sub/file", "-o sub/deep/%t", "-e errors", "-o same -e same", "--open-mode=append -o same", "--export=NONE"]
LEFT = "find . -mindepth 1 ! -name probe ! -name task -printf 'left %P %y %m %u %g\\n' | sort"

# The shell of a batch script and a task each note the signals that they get.
NOTES = "for s in HUP INT TERM USR1 USR2 CONT TSTP; do trap \"echo $1 $s >>signals\" $s; done; touch $1"
LISTENER = (f"printf '%s\\n' '#!/bin/bash' '{NOTES}' '[ $1 = task ] || srun ./listen task &' "
            "'for i in `seq 60`; do sleep 0.1; done; wait' >listen")
SIGNALLED = (f"{LISTENER}; chmod +x listen; j=$(sbatch --parsable -t9 -o /dev/null listen script); until [ -e task ]; do sleep 0.1; done; "
             "{command}; while [ -n \"$(squeue -h -j $j)\" ]; do sleep 0.2; done; sort -u signals")
SIGNALLERS = ["scancel $j", "scancel -s USR1 $j", "scancel -b -s USR1 $j", "scancel -f -s USR1 $j", "scancel -s USR2 $j.0", "scancel $j.0",
              "scancel -s USR1 $j.batch", "scancel -s INT $j", "scancel -s KILL $j"]


def answers(is_chosen: Chosen) -> Answers:
    cases = [(before, "") for before in SURROUNDINGS] + [("", options) for options in FILES]
    for (before, options), start in product(cases, STARTS):
        name = " ".join(f"{before} {start.format(options=options)}".split())
        yield from answer_line(name, f"echo '{FINDS}' >task; {name}; {LEFT}", is_chosen)
    for command in SIGNALLERS:
        yield from answer_line(command, SIGNALLED.replace("{command}", command), is_chosen)
