//! The links that were cut, and what nodes and commands got meanwhile.

/// What a link loses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// Every packet, without a message to the sender.
    All,
    /// Only full-sized packets, as with a wrong MTU.
    Large,
}

/// One direction of a link between two hosts, for a time. Times are virtual ms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cut {
    /// The host whose packets are lost.
    pub from: String,
    /// The host that does not get them.
    pub to: String,
    /// Which packets.
    pub loss: Loss,
    /// When it began.
    pub began_ms: u64,
    /// When it ended. `None`: it lasts.
    pub over_ms: Option<u64>,
}

/// A submit by a new command, which knows no leader.
#[derive(Clone, Copy, Debug)]
pub struct Command {
    /// When it began.
    pub asked_ms: u64,
    /// When its job was accepted. `None`: it failed.
    pub accepted_ms: Option<u64>,
}

/// Empty unless links are the only faults of the run.
#[derive(Debug, Default)]
pub struct LinksSeen {
    /// The names of the controllers.
    pub controllers: Vec<String>,
    /// The host of the commands.
    pub login: String,
    /// In the order of their beginning.
    pub cuts: Vec<Cut>,
    /// Each change of the controller that leads with a quorum: the time, and its name.
    pub leaders: Vec<(u64, Option<String>)>,
    /// The times at which the leader's state had a node as not responding, with its name.
    pub unheard: Vec<(u64, String)>,
    /// In the order of their end.
    pub commands: Vec<Command>,
}
