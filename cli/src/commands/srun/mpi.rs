//! `--mpi`: the choice of the type, and srun's part in the exchange between the nodes
//! (docs/internals/steps.md#wide-steps-and-mpi).

use std::collections::BTreeSet;
use std::io;

use bytes::Bytes;
use muster_dialect::mpi::MpiType;
use muster_fields::request::OptionError;
use muster_proto::durable::StepSpec;
use muster_proto::mpi::{Decoder, encode};
use muster_proto::wire::mpi_message::Body;
use muster_proto::wire::{Input, MpiWorld, from_tasks};
use tokio::sync::mpsc;

use super::collectives::{Collectives, Delivery};
use super::links::Links;
use super::node::Event;
use super::stdin::PIECE_BYTES_MAX;
use super::tasks::Tasks;
use crate::connect::to_stdout;

/// `--mpi=list`.
pub(super) fn list() -> u8 {
    let names = MpiType::ALL.map(|kind| format!("\t{}\n", kind.name())).concat();
    u8::from(!to_stdout(&format!("MPI plugin types are...\n{names}")))
}

/// Replaces the text of `--mpi` by the type that the nodes serve.
pub(super) fn choose(spec: &mut StepSpec, default: &str) -> Result<(), OptionError> {
    let name = std::mem::take(&mut spec.mpi);
    let kind = match name.as_str() {
        // Intel MPI loads the library that this names. Slurm's needs no server, but ours does.
        "" if names_pmi_library() => MpiType::Pmi2,
        "" => {
            let Some(kind) = MpiType::parse(default) else {
                // The nodes treat it like any server that cannot start, which fails only a step of several tasks.
                (spec.mpi, spec.mpi_is_default) = (default.trim_start_matches("mpi/").to_owned(), true);
                return Ok(());
            };
            kind
        }
        "cray_shasta" => return Err(OptionError::NotBuilt(format!("mpi={name}"))),
        name => MpiType::parse(name).ok_or_else(|| unknown(name))?,
    };
    if kind != MpiType::None {
        (spec.mpi, spec.mpi_is_default) = (kind.name().to_owned(), name.is_empty());
    }
    Ok(())
}

fn names_pmi_library() -> bool {
    std::env::var("I_MPI_PMI_LIBRARY").is_ok_and(|path| path.contains("libpmi.so"))
}

fn unknown(name: &str) -> OptionError {
    OptionError::Refused(format!(
        "Couldn't find the specified plugin name for mpi/{name} looking at all files\n\
         cannot find mpi plugin for mpi/{name}\n\
         MPI: Cannot create context for mpi/{name}\n\
         MPI: Unable to load any plugin\n\
         Invalid MPI type '{name}', --mpi=list for acceptable types"
    ))
}

/// Serves the MPI servers of the step `name` until all have ended. `abort` gets the reason if the step has to end.
pub(super) fn exchange(mut links: Links, name: String, tasks: &Tasks, abort: mpsc::Sender<String>) {
    let world = MpiWorld { name, nodes: server_names(tasks), node_of_rank: tasks.positions() };
    // Bounded by what the servers wait for: each message answers or passes on one of theirs.
    let (deliveries, queue) = mpsc::unbounded_channel();
    let decoders = vec![Decoder::default(); links.inputs.len()];
    let collectives = Collectives::new(world.node_of_rank.clone());
    let root = Root { collectives, decoders, deliveries, abort, has_several_tasks: world.node_of_rank.len() > 1 };
    root.deliver(vec![((0..links.inputs.len() as u32).collect(), Body::World(world))]);
    muster_channel::spawn(delivery_loop(queue, std::mem::take(&mut links.inputs)));
    muster_channel::spawn(root.run(links));
}

/// The names of the nodes. A node that has two parts of a step runs two servers, which need different names.
fn server_names(tasks: &Tasks) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let nodes = tasks.by_node().into_iter().enumerate();
    nodes
        .map(|(position, (node, _))| if seen.insert(node) { node.to_owned() } else { format!("{node}-{position}") })
        .collect()
}

struct Root {
    collectives: Collectives,
    /// One for each node.
    decoders: Vec<Decoder>,
    deliveries: mpsc::UnboundedSender<Delivery>,
    abort: mpsc::Sender<String>,
    has_several_tasks: bool,
}

impl Root {
    async fn run(mut self, mut links: Links) {
        while let Some(event) = links.events.recv().await {
            // A node of 0.6.0 starts its tasks although its server has failed.
            if let Event::Said(_, from_tasks::Body::Over(exit)) = &event
                && self.has_several_tasks
                && !exit.error.is_empty()
            {
                self.abort(format!("{}. A program without MPI runs with --mpi=none", exit.error));
            }
            match event {
                Event::Said(node, from_tasks::Body::Output(output)) => {
                    self.on_piece(node, &output.data).unwrap_or_else(|error| self.abort(error.to_string()));
                }
                Event::Said(node, from_tasks::Body::Over(_))
                | Event::Refused(node, _)
                | Event::StepOutcome(node, _) => {
                    let deliveries = self.collectives.on_ended(node as u32);
                    self.deliver(deliveries);
                }
                Event::Said(..) | Event::Started(_) | Event::Unreachable(_) => {}
            }
        }
    }

    fn on_piece(&mut self, node: usize, piece: &[u8]) -> io::Result<()> {
        self.decoders[node].push(piece);
        while let Some(message) = self.decoders[node].pop()? {
            let deliveries = match message {
                Body::Fence(fence) => self.collectives.on_fence(node as u32, fence),
                Body::Fetch(fetch) => self.collectives.on_fetch(fetch),
                Body::Fetched(fetch) => self.collectives.on_fetched(fetch),
                Body::Abort(why) => return Err(io::Error::other(why)),
                Body::World(_) => Vec::new(),
            };
            self.deliver(deliveries);
        }
        Ok(())
    }

    fn deliver(&self, deliveries: Vec<Delivery>) {
        // The queue is read for as long as this sender lives.
        deliveries.into_iter().for_each(|delivery| _ = self.deliveries.send(delivery));
    }

    fn abort(&self, why: String) {
        // The first reason is enough.
        let _later = self.abort.try_send(why);
    }
}

/// Gives each piece to all of its nodes before the next one, so that a relay gets it only once.
async fn delivery_loop(mut queue: mpsc::UnboundedReceiver<Delivery>, inputs: Vec<mpsc::Sender<Input>>) {
    while let Some((nodes, message)) = queue.recv().await {
        let bytes = Bytes::from(encode(message));
        for piece in bytes.chunks(PIECE_BYTES_MAX) {
            for input in nodes.iter().filter_map(|node| inputs.get(*node as usize)) {
                let _ended = input.send(Input { data: bytes.slice_ref(piece), ..Input::default() }).await;
            }
        }
    }
}
