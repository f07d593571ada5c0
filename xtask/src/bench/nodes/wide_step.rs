//! One step of the real srun on all simulated nodes, with and without the tree.

use std::fs::{self, File};
use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use muster_channel::BoxStream;
use muster_noded::step_protocol::messages::{FromStep, ToStep, from_step, to_step};
use muster_noded::{read_frame, write_frame};
use muster_proto::mpi::{Decoder, encode};
use muster_proto::wire::from_tasks::Body;
use muster_proto::wire::{
    FromTasks, LaunchStep, MpiFence, Output, TaskExited, TaskStarted, ToTasks, mpi_message, to_tasks,
};
use tokio::io::DuplexStream;
use tokio::sync::{Notify, SetOnce};

use crate::bench::site::Site;

/// Simulated nodes that listen. Each needs up to six descriptors of this process.
pub(super) const NODES_MAX: usize = 2_000;
/// What each node gives to the fence, bytes.
const PART_BYTES: usize = 256;
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// Prints the time of each kind of step, the most sockets that srun was seen to have, and what it wrote.
pub(super) fn measure(site: &Site, nodes: usize) -> Result<()> {
    for (mpi, fence_bytes) in [("--mpi=none", 0), ("--mpi=pmi2", nodes * PART_BYTES)] {
        for width in ["--treewidth=50", "--treewidth=off"] {
            let (path, begun, all) = (site.directory.join("wide.out"), Instant::now(), format!("-N{nodes}"));
            let mut command = site.command("srun");
            command.args(["-Q", "-t5", "-pcrowd", &all, mpi, width, "true"]);
            let mut srun = command.stdin(Stdio::null()).stdout(File::create(&path)?).spawn()?;
            let (mut most, mut written) = (0, 0);
            while srun.try_wait()?.is_none() {
                (most, written) = (most.max(sockets(srun.id())), written_kb(srun.id()).unwrap_or(written));
                std::thread::sleep(LOOK_AGAIN);
            }
            let (name, took) = (format!("srun {all} {mpi} {width}, s"), begun.elapsed().as_secs_f64());
            ensure!(fs::read_to_string(&path)? == format!("{fence_bytes}\n").repeat(nodes), "{name}: wrong output");
            println!("{name:<48} {took:>10.1}   {most} sockets, {written} kB written");
            site.wait_empty()?;
        }
    }
    Ok(())
}

fn sockets(pid: u32) -> usize {
    let entries = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    entries
        .flat_map(|entry| fs::read_link(entry.path()))
        .filter(|to| to.to_string_lossy().starts_with("socket:"))
        .count()
}

fn written_kb(pid: u32) -> Option<u64> {
    let text = fs::read_to_string(format!("/proc/{pid}/io")).ok()?;
    Some(text.lines().find_map(|line| line.strip_prefix("wchar: "))?.parse::<u64>().ok()? / 1_000)
}

/// Stands for the supervisor of one task, which enters a fence if the step has `--mpi`, and prints its size.
pub(super) struct Supervisor {
    task: u32,
    fence_bytes: SetOnce<usize>,
    /// srun has the output of the task.
    pub(super) ended: Notify,
}

impl Supervisor {
    pub(super) fn of(launch: &LaunchStep) -> Self {
        let is_plain = launch.spec.as_ref().is_none_or(|spec| spec.mpi.is_empty());
        Self { task: launch.step_position, fence_bytes: SetOnce::new_with(is_plain.then_some(0)), ended: Notify::new() }
    }

    pub(super) fn connect(self: Arc<Self>) -> BoxStream {
        let (near, far) = tokio::io::duplex(64 * 1024);
        tokio::spawn(async move { self.serve(far).await });
        Box::new(near)
    }

    async fn serve(&self, mut stream: DuplexStream) -> io::Result<()> {
        let Some(ToStep { body: Some(to_step::Body::Attach(attach)) }) = read_frame(&mut stream).await? else {
            return Ok(());
        };
        let task = self.task;
        let output = |data: Vec<u8>| Body::Output(Output { task, stderr: false, data: data.into() });
        if attach.mpi {
            let part = MpiFence { data: vec![1; PART_BYTES].into(), ..MpiFence::default() };
            send(&mut stream, 1, output(encode(mpi_message::Body::Fence(part)))).await?;
            let _again = self.fence_bytes.set(joined_bytes(&mut stream).await?);
        } else {
            send(&mut stream, 1, Body::TaskStarted(TaskStarted { task, ..TaskStarted::default() })).await?;
            let line = format!("{}\n", self.fence_bytes.wait().await);
            send(&mut stream, 2, output(line.into())).await?;
            send(&mut stream, 3, Body::TaskExited(TaskExited { task, wait_status: 0 })).await?;
        }
        send(&mut stream, 4, Body::Over(Default::default())).await?;
        while receive(&mut stream).await.is_ok_and(|body| body != to_tasks::Body::Received(4)) {}
        if !attach.mpi {
            self.ended.notify_one();
        }
        Ok(())
    }
}

async fn joined_bytes(stream: &mut DuplexStream) -> io::Result<usize> {
    let mut decoder = Decoder::default();
    loop {
        if let to_tasks::Body::Input(input) = receive(stream).await? {
            decoder.push(&input.data);
        }
        if let Some(mpi_message::Body::Fence(fence)) = decoder.pop()? {
            return Ok(fence.data.len());
        }
    }
}

async fn send(stream: &mut DuplexStream, seq: u64, body: Body) -> io::Result<()> {
    let frame = FromTasks { seq, body: Some(body), input_taken: 0 };
    write_frame(stream, &FromStep { body: Some(from_step::Body::Tasks(frame)) }).await
}

async fn receive(stream: &mut DuplexStream) -> io::Result<to_tasks::Body> {
    match read_frame(stream).await? {
        Some(ToStep { body: Some(to_step::Body::Tasks(ToTasks { body: Some(body) })) }) => Ok(body),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}
