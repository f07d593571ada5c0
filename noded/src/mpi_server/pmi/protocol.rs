//! What a PMI server answers. It does no I/O.

use std::collections::BTreeMap;

use muster_proto::wire::MpiFence;
use muster_proto::wire::mpi_message::Body;

use super::ring;
use super::wire::{Request, Version};
use crate::mpi_server::report::Variables;
use crate::mpi_server::world::{World, list};

/// Longest value of PMI, with its NUL byte. Clients have buffers of this size.
const VALUE_BYTES_MAX: usize = 1_024;
/// Keys, values and waiting requests that the tasks of one node may give to their PMI server, bytes.
const STORED_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Memory of an entry besides its content, bytes.
const ENTRY_BYTES: usize = 128;
const MAPPING: &str = "PMI_process_mapping";
const FAILED: i32 = -1;

/// The variables of each task, except `PMI_FD`.
pub(in crate::mpi_server) fn variables(world: &World) -> Vec<Variables> {
    let of_task = |rank: &u32| {
        let all =
            [("PMI_RANK", rank.to_string()), ("PMI_SIZE", world.size().to_string()), ("PMI_JOBID", world.name.clone())];
        all.map(|(name, value)| (name.to_owned(), value)).into()
    };
    world.ranks.iter().map(of_task).collect()
}

#[derive(Debug, PartialEq)]
pub(super) enum Effect {
    /// To the task with this local number.
    Answer(usize, String),
    ToSrun(Body),
}

#[derive(Default)]
struct Client {
    version: Version,
    received: Vec<u8>,
    /// The request by which it waits in the fence.
    fence: Option<Request>,
}

pub(super) struct Protocol {
    world: World,
    clients: Vec<Client>,
    values: BTreeMap<String, String>,
    /// What was put since the last fence: each key and each value ends with a NUL byte.
    fresh: String,
    node_values: BTreeMap<String, String>,
    /// Requests that wait for a value of the node, by its key.
    waiting: BTreeMap<String, Vec<(usize, Request)>>,
    stored_bytes: usize,
    /// What the caller has to do, in order.
    pub(super) effects: Vec<Effect>,
}

impl Protocol {
    pub(super) fn new(world: World) -> Self {
        // Without the mapping, clients exchange their host names.
        let fitting = |pairs: [(&str, String); 2]| {
            let short = pairs.into_iter().filter(|(_, value)| value.len() < VALUE_BYTES_MAX);
            short.map(|(key, value)| (key.to_owned(), value)).collect()
        };
        Self {
            clients: world.ranks.iter().map(|_| Client::default()).collect(),
            values: fitting([(MAPPING, world.mapping()), ("universeSize", world.size().to_string())]),
            node_values: fitting([
                ("localRanks", list(&world.ranks)),
                ("localRanksCount", world.ranks.len().to_string()),
            ]),
            world,
            fresh: String::new(),
            waiting: BTreeMap::new(),
            stored_bytes: 0,
            effects: Vec::new(),
        }
    }

    pub(super) fn on_bytes(&mut self, task: usize, bytes: &[u8]) {
        self.clients[task].received.extend_from_slice(bytes);
        loop {
            let client = &mut self.clients[task];
            match Request::take(&mut client.received, client.version) {
                Ok(Some(request)) => self.on_request(task, request),
                Ok(None) => return,
                Err(e) => {
                    client.received.clear();
                    return self.abort(task, &format!("sent an invalid PMI request: {e}"));
                }
            }
        }
    }

    /// All nodes have reached the fence.
    pub(super) fn on_fence(&mut self, fence: &MpiFence) {
        let text = String::from_utf8_lossy(&fence.data);
        let mut words = text.split('\0').map(str::to_owned);
        self.values.extend(std::iter::from_fn(|| words.next().zip(words.next())));
        for (task, client) in self.clients.iter_mut().enumerate() {
            let Some(request) = client.fence.take() else { continue };
            let answer = match request.get("cmd") {
                _ if fence.failed => None,
                ring::COMMAND => ring::answer(&self.world, self.world.ranks[task], &request, &self.values),
                _ => Some(request.answer(0, &[])),
            };
            self.effects.push(Effect::Answer(task, answer.unwrap_or_else(|| request.answer(FAILED, &[]))));
        }
    }

    fn on_request(&mut self, task: usize, request: Request) {
        let (size, rank) = (self.world.size().to_string(), self.world.ranks[task].to_string());
        let answer = match request.get("cmd") {
            "init" => self.init(task, &request),
            "fullinit" => {
                let version =
                    [("pmi-version", "2"), ("pmi-subversion", "0"), ("debugged", "FALSE"), ("pmiverbose", "FALSE")];
                request.answer(0, &[&version[..], &[("rank", &rank), ("size", &size), ("appnum", "0")]].concat())
            }
            "get_maxes" => request.answer(
                0,
                &[("kvsname_max", "256"), ("keylen_max", "64"), ("vallen_max", &VALUE_BYTES_MAX.to_string())],
            ),
            "get_appnum" => request.answer(0, &[("appnum", "0")]),
            "get_universe_size" => request.answer(0, &[("size", &size)]),
            "get_my_kvsname" => request.answer(0, &[("kvsname", &self.world.name)]),
            "job-getid" => request.answer(0, &[("jobid", &self.world.name)]),
            "put" | "kvs-put" | "info-putnodeattr" | "info-getnodeattr" if !self.has_room(&request) => {
                refusal(&request, "out_of_memory")
            }
            "put" | "kvs-put" => self.put(&request),
            "get" | "kvs-get" | "info-getjobattr" => found(&request, &self.values),
            "info-putnodeattr" => self.put_for_node(&request),
            "info-getnodeattr" => return self.get_of_node(task, request),
            "barrier_in" | "kvs-fence" | ring::COMMAND => return self.enter_fence(task, request),
            "finalize" => {
                // A task may run another MPI program after this one.
                self.clients[task].version = Version::One;
                request.answer(0, &[])
            }
            "abort" => return self.abort(task, "called MPI_Abort"),
            // Only the last part of a spawn is answered.
            "" if request.get("spawnssofar") != request.get("totspawns") => return,
            _ => refusal(&request, "not_supported"),
        };
        self.effects.push(Effect::Answer(task, answer));
    }

    fn init(&mut self, task: usize, request: &Request) -> String {
        let (version, major, minor) =
            if request.get("pmi_version") == "2" { (Version::Two, "2", "0") } else { (Version::One, "1", "1") };
        self.clients[task].version = version;
        request.answer(0, &[("pmi_version", major), ("pmi_subversion", minor)])
    }

    fn has_room(&mut self, request: &Request) -> bool {
        self.stored_bytes += ENTRY_BYTES + request.get("key").len() + request.get("value").len();
        self.stored_bytes <= STORED_BYTES_MAX
    }

    fn put(&mut self, request: &Request) -> String {
        let [key, value] = ["key", "value"].map(|name| request.get(name).replace('\0', ""));
        self.fresh += &format!("{key}\0{value}\0");
        self.values.insert(key, value);
        request.answer(0, &[])
    }

    fn put_for_node(&mut self, request: &Request) -> String {
        self.node_values.insert(request.get("key").to_owned(), request.get("value").to_owned());
        for (task, waiting) in self.waiting.remove(request.get("key")).unwrap_or_default() {
            self.get_of_node(task, waiting);
        }
        request.answer(0, &[])
    }

    fn get_of_node(&mut self, task: usize, request: Request) {
        let key = request.get("key").to_owned();
        if request.get("wait").eq_ignore_ascii_case("true") && !self.node_values.contains_key(&key) {
            self.waiting.entry(key).or_default().push((task, request));
        } else {
            self.effects.push(Effect::Answer(task, found(&request, &self.node_values)));
        }
    }

    fn enter_fence(&mut self, task: usize, request: Request) {
        let is_new = self.clients[task].fence.is_none();
        if is_new && request.get("cmd") == ring::COMMAND {
            self.fresh += &ring::entry(self.world.ranks[task], &request);
        }
        self.clients[task].fence = Some(request);
        if is_new && self.clients.iter().all(|client| client.fence.is_some()) {
            let data = std::mem::take(&mut self.fresh).into();
            self.effects.push(Effect::ToSrun(Body::Fence(MpiFence { data, ..MpiFence::default() })));
        }
    }

    fn abort(&mut self, task: usize, what: &str) {
        self.effects.push(Effect::ToSrun(Body::Abort(format!("task {} {what}", self.world.ranks[task]))));
    }
}

fn found(request: &Request, values: &BTreeMap<String, String>) -> String {
    match (values.get(request.get("key")), request.version) {
        (Some(value), Version::One) => request.answer(0, &[("value", value)]),
        (Some(value), Version::Two) => request.answer(0, &[("found", "TRUE"), ("value", value)]),
        (None, Version::One) => refusal(request, "key_not_found"),
        (None, Version::Two) => request.answer(0, &[("found", "FALSE")]),
    }
}

fn refusal(request: &Request, why: &str) -> String {
    request.answer(FAILED, &[(if request.version == Version::One { "msg" } else { "errmsg" }, why)])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mpi_server::world::tests::world;

    fn server() -> Protocol {
        Protocol::new(world(&[0, 0, 1]).unwrap())
    }

    /// Sends the text byte by byte.
    fn say(server: &mut Protocol, task: usize, text: &str) -> Vec<Effect> {
        text.bytes().for_each(|byte| server.on_bytes(task, &[byte]));
        std::mem::take(&mut server.effects)
    }

    fn framed(text: &str) -> String {
        format!("{:<6}{text}", text.len())
    }

    #[test]
    fn a_fence_waits_for_all_tasks_and_brings_the_values_of_other_nodes() {
        let (mut server, answer) = (server(), |task, text: &str| Effect::Answer(task, text.into()));
        let fence = |data: &'static str| MpiFence { data: data.into(), ..MpiFence::default() };
        assert_eq!(
            say(&mut server, 0, "cmd=put key=a value=x y=z\ncmd=barrier_in\n"),
            [answer(0, "cmd=put_result rc=0\n")]
        );
        assert_eq!(say(&mut server, 1, "cmd=barrier_in\n"), [Effect::ToSrun(Body::Fence(fence("a\0x y=z\0")))]);
        server.on_fence(&fence("a\0x y=z\0b\0far\0"));
        let out = "cmd=barrier_out rc=0\n";
        let expected = [answer(0, out), answer(1, out), answer(1, "cmd=get_result rc=0 value=far\n")];
        assert_eq!(say(&mut server, 1, "cmd=get key=b\n"), expected);
    }

    #[test]
    fn in_version_two_a_task_waits_for_a_value_of_its_node() {
        let mut server = server();
        (0..2).for_each(|task| _ = say(&mut server, task, "cmd=init pmi_version=2 pmi_subversion=0\n"));
        assert_eq!(say(&mut server, 1, &framed("cmd=info-getnodeattr;thrid=9;key=k;wait=TRUE;")), []);
        let effects = say(&mut server, 0, &framed("cmd=info-putnodeattr;key=k;value=a;;;"));
        assert_eq!(
            effects[0],
            Effect::Answer(1, framed("cmd=info-getnodeattr-response;thrid=9;found=TRUE;value=a;;;rc=0;"))
        );
    }

    #[test]
    fn a_spawn_is_refused_and_an_endless_line_ends_the_step() {
        let mut server = server();
        let refused = Effect::Answer(0, "cmd=spawn_result rc=-1 msg=not_supported\n".into());
        assert_eq!(say(&mut server, 0, "mcmd=spawn\ntotspawns=1\nspawnssofar=1\nendcmd\n"), [refused]);
        server.on_bytes(0, &vec![b'x'; 70_000]);
        assert!(matches!(server.effects[..], [Effect::ToSrun(Body::Abort(_))]));
    }

    #[test]
    fn a_ring_passes_through_the_ranks_node_by_node() {
        let mut server = Protocol::new(world(&[0, 1, 0]).unwrap());
        let mut enter = |task, value: &str| {
            say(&mut server, task, "cmd=init pmi_version=2 pmi_subversion=0\n");
            say(&mut server, task, &framed(&format!("cmd=ring;ring-count=1;ring-left={value};ring-right={value};")))
        };
        assert_eq!(enter(0, "a"), []);
        let effects = enter(1, "c");
        let [Effect::ToSrun(Body::Fence(own))] = &effects[..] else { panic!("{effects:?}") };
        let data = [&own.data[..], &b"muster-ring-1\0b\0"[..]].concat().into();
        server.on_fence(&MpiFence { data, ..MpiFence::default() });
        let expected = [
            Effect::Answer(0, framed("cmd=ring-response;ring-count=0;ring-left=b;ring-right=c;rc=0;")),
            Effect::Answer(1, framed("cmd=ring-response;ring-count=1;ring-left=a;ring-right=b;rc=0;")),
        ];
        assert_eq!(server.effects, expected);
    }
}
