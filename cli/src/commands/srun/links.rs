//! The connections to all nodes of a step.

use std::sync::Arc;

use muster_proto::wire::{Input, StepMade};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::node::{Control, Event, Link, Role};
use super::sent_input::SentInput;
use super::tree;
use crate::connect::Reach;

/// Events of nodes that the console has not processed.
const EVENTS_WAITING_MAX: usize = 64;
const CONTROLS_WAITING_MAX: usize = 16;
const INPUTS_WAITING_MAX: usize = 4;

/// The lists are in the order of the nodes.
pub(crate) struct Links {
    /// Dropping them ends the connections.
    pub(crate) running: JoinSet<()>,
    pub(crate) events: mpsc::Receiver<Event>,
    pub(crate) controls: Vec<mpsc::Sender<Control>>,
    pub(crate) inputs: Vec<mpsc::Sender<Input>>,
}

impl Links {
    /// Connects to the nodes of all `parts` of a step. A part with more than `tree_width` nodes is reached by relays.
    pub(crate) fn connect(reach: &Reach, parts: &[Arc<StepMade>], role: Role, tree_width: u32) -> Self {
        let (to_events, events) = mpsc::channel(EVENTS_WAITING_MAX);
        let mut links = Self { running: JoinSet::new(), events, controls: Vec::new(), inputs: Vec::new() };
        for step in parts {
            let mut lanes = tree::lanes(reach, step, tree_width).into_iter();
            for place in &step.places {
                let (to_control, control) = mpsc::channel(CONTROLS_WAITING_MAX);
                let (to_input, input) = mpsc::channel(INPUTS_WAITING_MAX);
                let link = Link {
                    position: links.inputs.len(),
                    role,
                    place: place.clone(),
                    step: step.clone(),
                    reach: reach.clone(),
                    events: to_events.clone(),
                    control,
                    input,
                    sent_input: SentInput::default(),
                    seen: 0,
                    started: 0,
                    is_reported_unreachable: false,
                };
                links.running.spawn(link.run(lanes.next()));
                links.controls.push(to_control);
                links.inputs.push(to_input);
            }
        }
        links
    }
}
