//! The main function of the server's process.

use std::io::{self, PipeReader, PipeWriter};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;

use muster_proto::wire::mpi_message::Body;
use nix::sys::signal::SigSet;

use super::report::{Variables, write_report};
use super::srun::{FromSrun, ToSrun};
use super::world::World;
use super::{pmi, pmix};
use crate::step_protocol::confinement::PmixSettings;

pub(crate) enum Interface {
    /// With a connection to each task.
    Pmi(Vec<UnixStream>),
    /// With an empty directory of the user.
    Pmix(PathBuf, PmixSettings),
}

pub(crate) struct Server {
    pub(crate) interface: Interface,
    /// Of the tasks on this node.
    pub(crate) ranks: Vec<u32>,
    pub(crate) input: PipeReader,
    pub(crate) output: PipeWriter,
    pub(crate) report: PipeWriter,
}

impl Server {
    /// All that it needs to stay open.
    pub(crate) fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
        let mut all = vec![self.input.as_fd(), self.output.as_fd(), self.report.as_fd()];
        if let Interface::Pmi(sockets) = &self.interface {
            all.extend(sockets.iter().map(AsFd::as_fd));
        }
        all
    }

    /// Serves the tasks until its input ends. `environment` is that of the tasks. The process must have one thread.
    pub(crate) fn run(self, environment: &Variables) -> io::Result<()> {
        let mut from_srun = FromSrun { pipe: self.input, decoder: Default::default() };
        let to_srun = ToSrun(self.output.into());
        let Some(Body::World(world)) = from_srun.receive()? else { return Err(io::ErrorKind::InvalidData.into()) };
        let world = World::new(world, self.ranks).ok_or(io::ErrorKind::InvalidData)?;
        // A program that catches SIGTERM still needs the server for MPI_Finalize.
        SigSet::all().thread_block()?;
        match self.interface {
            Interface::Pmi(sockets) => {
                write_report(self.report, Ok(&pmi::variables(&world)))?;
                pmi::serve(world, sockets, from_srun, &to_srun)
            }
            Interface::Pmix(directory, settings) => {
                let started = pmix::start(&world, &directory, &settings, environment, to_srun);
                write_report(self.report, started.as_ref().map(|(_, variables)| &variables[..]))?;
                pmix::serve(&started?.0, from_srun)
            }
        }
    }
}
