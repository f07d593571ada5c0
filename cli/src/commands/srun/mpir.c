/* The symbols that a parallel debugger reads in srun. It needs their C types, so this file is compiled with debug
 * information. mpir.rs sets the values. */

typedef struct {
  char *host_name;
  char *executable_name;
  int pid;
} MPIR_PROCDESC;

MPIR_PROCDESC *MPIR_proctable;
int MPIR_proctable_size;
volatile int MPIR_being_debugged;
volatile int MPIR_debug_state;

/* These two count by being there: srun is no task, and a debugger need not attach to all tasks. */
int MPIR_i_am_starter = 1;
int MPIR_partial_attach_ok = 1;

/* The ids of the step as decimal text. A debugger starts its own servers in that job. */
char *totalview_jobid;
char *totalview_stepid;

void MPIR_Breakpoint(void) {}
