//! Excludes a stored run by a few of its fields, without decoding it. That takes a tenth of the time, and a question for one
//! name, node or state has to look at every run of its period.
//!
//! It only saves work: the filters decide about each run that it lets pass. So in any doubt it lets a run pass.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_dialect::state::StateFilter;
use muster_fields::records::{RunFilter, RunState};
use muster_proto::wire::ListHistory;
use prost::encoding::decode_varint;

use crate::views::allocation::Nodes;

/// Numbers of fields in `JobRow`.
const SLUID: u64 = 1;
const SPEC: u64 = 3;
const STATE: u64 = 14;
const ATTEMPTS: u64 = 16;
const IMPORTED: u64 = 480;
/// In `JobSpec`.
const NAME: u64 = 8;
/// In `Attempt`.
const ALLOCATION: u64 = 2;
const RETURNED: u64 = 260;
const NODE_NAMES: u64 = 10_000;
/// In `Allocation`, `NodeAllocation` and `ImportedResources`.
const ALLOCATED_NODES: u64 = 2;
const NODE_INDEX: u64 = 1;
const IMPORTED_NODES: u64 = 1;

/// An empty set excludes nothing.
#[derive(Default)]
pub(super) struct Preview {
    sluids: BTreeSet<u64>,
    names: BTreeSet<Vec<u8>>,
    states: BTreeSet<u64>,
    node_names: BTreeSet<String>,
    /// Those of `node_names`.
    node_indices: BTreeSet<u64>,
}

/// The row does not have the form that this module expects.
struct Unreadable;

impl Preview {
    pub(super) fn new(request: &ListHistory, filter: Option<&RunFilter>, nodes: &Nodes) -> Self {
        let mut preview =
            Self { names: request.names.iter().map(|name| name.clone().into()).collect(), ..Self::default() };
        if request.targets.iter().all(|target| target.sluid != 0) {
            preview.sluids = request.targets.iter().map(|target| target.sluid).collect();
        }
        let Some(filter) = filter else { return preview };
        preview.states = filter.states.iter().map(final_state_code).collect::<Option<_>>().unwrap_or_default();
        preview.node_names = filter.of_job.nodes.iter().cloned().collect();
        let named = nodes.iter().filter(|(_, node)| preview.node_names.contains(node.name()));
        preview.node_indices = named.map(|(index, _)| u64::from(*index)).collect();
        preview
    }

    /// Whether this encoded `JobRow` has to be decoded.
    pub(super) fn passes(&self, row: &[u8]) -> bool {
        let excludes_nothing =
            self.sluids.is_empty() && self.names.is_empty() && self.states.is_empty() && self.node_names.is_empty();
        excludes_nothing || self.may_match(row).unwrap_or(true)
    }

    fn may_match(&self, mut row: &[u8]) -> Result<bool, Unreadable> {
        let (mut sluid, mut state, mut attempt) = (&[][..], &[][..], &[][..]);
        let (mut spec, mut imported) = (None, None);
        while !row.is_empty() {
            match next_field(&mut row)? {
                (SLUID, value) => sluid = value,
                (STATE, value) => state = value,
                (SPEC, value) => spec = Some(value),
                // prost writes the fields in the order of their numbers, and only the nodes stand later.
                (ATTEMPTS.., _) if self.node_names.is_empty() => break,
                (ATTEMPTS, value) => attempt = value,
                (IMPORTED, value) => imported = Some(value),
                _ => {}
            }
        }
        let spec = spec.ok_or(Unreadable)?;
        Ok((self.sluids.is_empty() || self.sluids.contains(&number(sluid)?))
            && (self.states.is_empty() || self.states.contains(&number(state)?))
            && (self.names.is_empty() || self.names.contains(bytes_of(spec, NAME)?))
            && (self.node_names.is_empty() || self.may_have_node(attempt, imported)?))
    }

    fn may_have_node(&self, attempt: &[u8], imported: Option<&[u8]>) -> Result<bool, Unreadable> {
        if let Some(imported) = imported {
            let list = str::from_utf8(bytes_of(imported, IMPORTED_NODES)?).map_err(|_| Unreadable)?;
            if list.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)) {
                return Ok(self.node_names.contains(list));
            }
            return Ok(hostlist::parse(list).map_err(|_| Unreadable)?.iter().any(|it| self.node_names.contains(it)));
        }
        // The names of nodes that may have been deleted stand in the row. An earlier size has had further nodes.
        if !bytes_of(attempt, NODE_NAMES)?.is_empty() || !bytes_of(attempt, RETURNED)?.is_empty() {
            return Ok(true);
        }
        let mut allocation = bytes_of(attempt, ALLOCATION)?;
        while !allocation.is_empty() {
            if let (ALLOCATED_NODES, share) = next_field(&mut allocation)?
                && self.node_indices.contains(&number(bytes_of(share, NODE_INDEX)?)?)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// `None`: more than the stored state decides whether a run was in this one.
fn final_state_code(state: &RunState) -> Option<u64> {
    match state {
        RunState::Of(StateFilter::Base(base)) if base.is_finished() => Some(base.code().into()),
        RunState::Of(_) | RunState::Requeued => None,
    }
}

fn bytes_of(mut message: &[u8], number: u64) -> Result<&[u8], Unreadable> {
    while !message.is_empty() {
        let (found, bytes) = next_field(&mut message)?;
        if found == number {
            return Ok(bytes);
        }
    }
    Ok(&[])
}

/// The value of a field with a number. One that is absent is 0.
fn number(mut bytes: &[u8]) -> Result<u64, Unreadable> {
    if bytes.is_empty() { Ok(0) } else { varint(&mut bytes) }
}

/// Takes the first field off `message`, as protobuf's "Encoding" describes it. Returns its number and the bytes of its value.
#[inline(always)]
fn next_field<'a>(message: &mut &'a [u8]) -> Result<(u64, &'a [u8]), Unreadable> {
    let key = varint(message)?;
    let length = match key & 7 {
        0 => message.iter().position(|byte| *byte < 0x80).ok_or(Unreadable)? + 1,
        1 => 8,
        2 => varint(message)? as usize,
        5 => 4,
        _ => return Err(Unreadable),
    };
    Ok((key >> 3, message.split_off(..length).ok_or(Unreadable)?))
}

/// Most keys and lengths have one byte.
#[inline(always)]
fn varint(bytes: &mut &[u8]) -> Result<u64, Unreadable> {
    match **bytes {
        [first @ 0..0x80, ref rest @ ..] => {
            *bytes = rest;
            Ok(first.into())
        }
        _ => decode_varint(bytes).map_err(|_| Unreadable),
    }
}
