#!/bin/bash
# Programs run with Muster's libpmi, libpmi2 and libdrmaa, and gdb finds the stopped tasks of srun through MPIR.
# docs/using/other-tools.md
# shellcheck disable=SC2016 # gdb expands them
. "$(dirname "$0")/../lib/scenario.sh"
need cc gdb
start_site plain
cp "$BUILT"/lib{pmi,drmaa}.so "$BIN" || exit 1
for name in mpi-pmi1 mpi-pmi2 drmaa; do
  must cc -o $name "$SCENARIOS/steps/$name.c" -L"$BIN" -Wl,-rpath,"$BIN",--as-needed -lpmi -ldrmaa
done
ranks() { as alice timeout 100 "$@" | sort | xargs; }

expect "0/3 a;b=1; 2 1/3 a;b=2; 2 2/3 a;b=0; 1" "$(ranks srun -Q --mpi=pmi2 -N2 -n3 --ntasks-per-node=2 ./mpi-pmi1)"
expect "0/2 a;b=1; 1 1/2 a;b=0; 1" "$(I_MPI_PMI_LIBRARY=$BIN/libpmi.so ranks srun -Q -N2 ./mpi-pmi1)" "as Intel MPI starts"
expect "0/1 a;b=0; 1" "$(./mpi-pmi1)" "without srun"
expect_part "start it with srun --mpi=pmi2" "$(srun -n2 ./mpi-pmi1 2>&1)"
expect "0/2 from1 (vector,(0,2,1)) 1/2 from0 (vector,(0,2,1))" "$(ranks srun -Q --mpi=pmi2 -N2 ./mpi-pmi2)"

expect "0x30 0 0x40 3 17" "$(as alice ./drmaa)" DRMAA

# An entry of the table has two pointers, and then the pid.
cat >commands <<'GDB'
set language c
set startup-with-shell off
starti
set var *(int *)&MPIR_being_debugged = 1
break MPIR_Breakpoint
continue
printf "tasks: %d %s\n", *(int *)&MPIR_proctable_size, (*(char ***)&MPIR_proctable)[4]
eval "shell echo stopped: $(ps -o state=,comm= -p %d)", (*(int **)&MPIR_proctable)[10]
continue
GDB
expect "tasks: 2 echo / stopped: T echo / ran / ran" \
  "$(timeout 100 gdb -q -batch -x commands --args "$BIN/muster" srun -Q -N2 echo ran 2>&1 | grep -E '^(tasks|stopped|ran)' | one_line)"
