#!/bin/bash
# Programs run with Muster's libpmi, libpmi2 and libdrmaa, and gdb finds the stopped tasks of srun through MPIR.
# docs/using/other-tools.md
# shellcheck disable=SC2016 # gdb expands them
. "$(dirname "$0")/../lib/scenario.sh"
need cc gdb
start_site plain
cp "$BUILT"/lib{pmi,drmaa}.so "$BIN" || exit 1
ln -s "$SCENARIOS/../crates/pmi/include" slurm
for name in mpi-pmi1 mpi-pmi2 drmaa; do
  must cc -o $name "$SCENARIOS/steps/$name.c" -I. -L"$BIN" -Wl,-rpath,"$BIN",--as-needed -lpmi -ldrmaa
done
ranks() { as alice timeout 100 "$@" | sort | xargs; }

expect "0/3 a;b=1; 2 1/3 a;b=2; 2 2/3 a;b=0; 1" "$(ranks srun -Q --mpi=pmi2 -N2 -n3 --ntasks-per-node=2 ./mpi-pmi1)"
expect "0/2 a;b=1; 1 1/2 a;b=0; 1" "$(I_MPI_PMI_LIBRARY=$BIN/libpmi.so ranks srun -Q -N2 ./mpi-pmi1)" "as Intel MPI starts"
expect "0/1 a;b=0; 1" "$(./mpi-pmi1)" "without srun"
expect_part "start it with srun --mpi=pmi2" "$(srun -n2 ./mpi-pmi1 2>&1)"
expect "0/2 from1 (vector,(0,2,1)) 1/2 from0 (vector,(0,2,1))" "$(ranks srun -Q --mpi=pmi2 -N2 ./mpi-pmi2)"

expect "0x30 0 0x40 3 17 17" "$(as alice ./drmaa)" DRMAA

# Options and categories mean what they mean in slurm-drmaa.
must cc -o submit "$SCENARIOS/clusters/drmaa.c" -L"$BIN" -Wl,-rpath,"$BIN" -ldrmaa
submitted() { squeue -h -o '%l %k' -j "$(as alice ./submit run "--hold $1")"; }
echo 'job_categories: { default: "-t 0:30 --comment=home" },' >.slurm_drmaa.conf
echo 'job_categories: { default: "-t 0:40 --comment=named" },' >named.conf
expect "30:00 home" "$(submitted --share)" "the default category"
expect "2:30:00 named" "$(SLURM_DRMAA_CONF=named.conf submitted --time=2:30)" "hours and minutes"

cat >commands <<'GDB'
set language c
set startup-with-shell off
starti
set var MPIR_being_debugged = 1
break MPIR_Breakpoint
continue
printf "tasks: %d %s\n", MPIR_proctable_size, MPIR_proctable[1].executable_name
eval "shell echo step: $(squeue -h -o %%j -s %s.%s)", totalview_jobid, totalview_stepid
eval "shell echo stopped: $(ps -o state=,comm= -p %d)", MPIR_proctable[1].pid
continue
GDB
expect "tasks: 2 echo / step: echo / stopped: T echo / ran / ran" \
  "$(timeout 100 gdb -q -batch -x commands --args "$BIN/muster" srun -Q -N2 echo ran 2>&1 | grep -E '^(tasks|step|stopped|ran)' | one_line)"
