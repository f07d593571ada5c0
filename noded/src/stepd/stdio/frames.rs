//! The frames of srun and sattach on the supervisor's socket.

use muster_proto::wire::{FromTasks, ToTasks, from_tasks, to_tasks};
use tokio::net::unix::{OwnedReadHalf as Reader, OwnedWriteHalf as Writer};

use crate::step_protocol::messages::{FromStep, ToStep, from_step, to_step};
use crate::step_protocol::{read_frame, write_frame};

/// The next frame. `None`: the connection has ended.
pub(crate) async fn read_tasks(reader: &mut Reader) -> Option<to_tasks::Body> {
    loop {
        if let Some(to_step::Body::Tasks(ToTasks { body: Some(body) })) = read_frame::<ToStep>(reader).await.ok()??.body
        {
            return Some(body);
        }
    }
}

pub(crate) async fn write_tasks(writer: &mut Writer, frame: FromTasks) -> std::io::Result<()> {
    write_frame(writer, &FromStep { body: Some(from_step::Body::Tasks(frame)) }).await
}

/// The first frame of a connection. It is repeated whenever input was accepted.
pub(crate) fn attached(input_taken: u64) -> FromTasks {
    FromTasks { seq: 0, body: Some(from_tasks::Body::Attached(true)), input_taken }
}
