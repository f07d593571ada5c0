//! Makes decisions from bytes, so that the fuzzer changes the decisions. When the bytes are used up,
//! the first choice is always taken.

/// Bytes that were not used yet.
pub(crate) struct Choices<'a>(pub(crate) &'a [u8]);

/// Values at which arithmetic overflows.
const EDGES: [u64; 12] = [
    0,
    u32::MAX as u64,
    u32::MAX as u64 - 1,
    1 << 31,
    (1 << 31) - 1,
    1 << 32,
    1 << 63,
    u64::MAX,
    u64::MAX - 1,
    65_536,
    1_000,
    5_000,
];

impl Choices<'_> {
    pub(crate) fn are_over(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn byte(&mut self) -> u8 {
        let Some((first, rest)) = self.0.split_first() else { return 0 };
        self.0 = rest;
        *first
    }

    pub(crate) fn below(&mut self, count: u8) -> u8 {
        self.byte() % count
    }

    /// True once in `times` on average. Never when the bytes are used up.
    pub(crate) fn rarely(&mut self, times: u8) -> bool {
        self.below(times) == times - 1
    }

    pub(crate) fn one_of<T: Copy>(&mut self, list: &[T]) -> T {
        list[usize::from(self.byte()) % list.len()]
    }

    pub(crate) fn text(&mut self, list: &[&str]) -> String {
        self.one_of(list).to_owned()
    }

    /// Usually a small number, else one at which arithmetic overflows.
    pub(crate) fn number(&mut self) -> u64 {
        match self.byte() {
            edge @ 0..48 => EDGES[usize::from(edge) % EDGES.len()],
            small => u64::from(small % 13),
        }
    }

    pub(crate) fn count(&mut self) -> u32 {
        self.number() as u32
    }
}
