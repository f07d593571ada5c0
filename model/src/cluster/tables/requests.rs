//! Remembered requests (P2): a request is carried out once, and a repeated one gets the same answer.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use muster_proto::durable::{Answer, CodedRefusal, RequestKey, RequestRow};
use prost::Message;

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::job_index::take_off;

/// A request may be valid for this time after cluster time, ms.
pub const VALIDITY_MS_MAX: u64 = 5 * 60 * 1_000;
/// A request is remembered for this time after the end of its validity, ms of cluster time.
pub const RETENTION_MS: u64 = 60 * 1_000;
/// Remembered requests. Further ones are refused until some are forgotten.
pub const REMEMBERED_REQUESTS_MAX: usize = 2_000_000;
/// Remembered requests of one user. Administrators have no such limit.
pub(crate) const REMEMBERED_OF_USER_MAX: usize = REMEMBERED_REQUESTS_MAX / 4;
/// Rows that one `PurgeRequests` removes.
pub(crate) const PURGED_REQUESTS_MAX: u32 = 10_000;

/// The user, and the id that the client chose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId {
    /// Unix user.
    pub principal: u32,
    /// Random.
    pub id: [u8; 16],
}

impl RequestId {
    pub(crate) fn key(self) -> Vec<u8> {
        [self.principal.to_be_bytes().as_slice(), &self.id].concat()
    }

    pub(crate) fn from_key(key: &[u8]) -> Option<Self> {
        let (principal, id) = key.split_first_chunk::<4>()?;
        Some(Self { principal: u32::from_be_bytes(*principal), id: id.try_into().ok()? })
    }
}

/// A request row in memory, kept small because there may be millions.
#[derive(Clone, Debug)]
pub(crate) struct Remembered {
    hash: Box<[u8]>,
    valid_until_ms: u64,
    forget_ms: u64,
    error: u32,
    job_id: u32,
    step_id: u32,
    count: u32,
    sluid: u64,
    version: u64,
    replica: u64,
    message: Box<str>,
    coded: Option<Box<CodedRefusal>>,
}

impl Remembered {
    fn of(row: RequestRow) -> Self {
        let RequestKey { hash, valid_until_ms, .. } = row.key.unwrap_or_default();
        let Answer { error, message, sluid, job_id, step_id, count, version, replica, coded } =
            row.answer.unwrap_or_default();
        let (hash, message, forget_ms) = (hash[..].into(), message.into(), row.forget_ms);
        Self { hash, valid_until_ms, forget_ms, error, job_id, step_id, count, sluid, version, replica, message, coded }
    }

    pub(crate) fn answer(&self) -> Answer {
        let Self { error, job_id, step_id, count, sluid, version, replica, .. } = *self;
        let coded = self.coded.clone();
        Answer { error, message: self.message.to_string(), sluid, job_id, step_id, count, version, replica, coded }
    }

    /// Whether this is the same request again.
    pub(crate) fn is_of(&self, key: &RequestKey) -> bool {
        *self.hash == key.hash[..]
    }

    /// As stored.
    fn row(&self, id: RequestId) -> RequestRow {
        let hash = Bytes::copy_from_slice(&self.hash);
        let key = RequestKey { id: Bytes::copy_from_slice(&id.id), hash, valid_until_ms: self.valid_until_ms };
        let (key, answer) = (Some(key), Some(self.answer()));
        RequestRow { principal: id.principal, key, answer, forget_ms: self.forget_ms }
    }
}

/// Remembered requests, by id.
#[derive(Clone, Debug, Default)]
pub struct RequestTable {
    rows: BTreeMap<RequestId, Remembered>,
    by_age: BTreeSet<(u64, RequestId)>,
    of_user: BTreeMap<u32, usize>,
}

impl RequestTable {
    pub(crate) fn get(&self, id: &RequestId) -> Option<&Remembered> {
        self.rows.get(id)
    }

    /// Whether this request has an answer. Repeating it changes nothing.
    pub fn remembers(&self, principal: u32, id: &[u8]) -> bool {
        id.try_into().is_ok_and(|id| self.rows.contains_key(&RequestId { principal, id }))
    }

    /// The first answer to this very request.
    pub fn answer_to(&self, principal: u32, key: &RequestKey) -> Option<Answer> {
        let known = self.get(&RequestId { principal, id: key.id[..].try_into().ok()? })?;
        known.is_of(key).then(|| known.answer())
    }

    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    pub(crate) fn count_of(&self, principal: u32) -> usize {
        self.of_user.get(&principal).copied().unwrap_or(0)
    }

    /// The earliest time at which a request may be forgotten.
    pub fn next_expiry_ms(&self) -> Option<u64> {
        self.by_age.first().map(|(at, _)| *at)
    }

    pub(crate) fn add(&mut self, id: RequestId, row: RequestRow, changed: &mut ChangedRows) {
        changed.touch(Table::Requests, id.key());
        self.place(id, row);
    }

    fn place(&mut self, id: RequestId, row: RequestRow) {
        self.by_age.insert((row.forget_ms, id));
        if self.rows.insert(id, Remembered::of(row)).is_none() {
            *self.of_user.entry(id.principal).or_default() += 1;
        }
    }

    /// Forgets the oldest request if that is allowed at `now_ms`. Returns whether it was forgotten.
    pub(crate) fn forget_oldest(&mut self, now_ms: u64, changed: &mut ChangedRows) -> bool {
        let Some((forget_ms, id)) = self.by_age.first().copied().filter(|(at, _)| *at < now_ms) else { return false };
        self.by_age.remove(&(forget_ms, id));
        self.rows.remove(&id);
        take_off(&mut self.of_user, id.principal, 1);
        changed.touch(Table::Requests, id.key());
        true
    }

    pub(super) fn encode(&self, key: &[u8]) -> Option<Vec<u8>> {
        let id = RequestId::from_key(key)?;
        Some(self.rows.get(&id)?.row(id).encode_to_vec())
    }

    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        let row = RequestRow::decode(value).map_err(|error| error.to_string())?;
        self.place(RequestId::from_key(key).ok_or("key")?, row);
        Ok(())
    }

    /// All rows, as stored.
    pub(super) fn stored(&self) -> impl Iterator<Item = Row> {
        let row = |(id, row): (&RequestId, &Remembered)| Row {
            table: Table::Requests,
            key: id.key(),
            value: Some(row.row(*id).encode_to_vec()),
        };
        self.rows.iter().map(row)
    }
}
