/* Rank 1 calls MPI_Abort, or with an argument just exits. The other ranks wait for ever. */
#include <mpi.h>
#include <unistd.h>
int main(int count, char **words) {
  int rank;
  MPI_Init(&count, &words);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  if (rank == 1 && count > 1) _exit(3);
  if (rank == 1) MPI_Abort(MPI_COMM_WORLD, 3);
  for (;;) pause();
}
