//! Where a field stands in JSON, and in which form.

/// The place of a field in the object of its record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Key {
    /// Such as `time/start`.
    pub(crate) path: &'static str,
    pub(crate) shape: Shape,
    /// This and the next: the versions that have it.
    pub(crate) since: u8,
    pub(crate) until: u8,
}

impl Key {
    pub(crate) const fn new(path: &'static str, shape: Shape) -> Self {
        Self { path, shape, since: 0, until: u8::MAX }
    }
}

/// Times are seconds since the epoch, limits are minutes, and memory is MiB. A missing value is empty, or 0.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Shape {
    Text,
    Number,
    /// `{"set": true, "infinite": false, "number": 5}`
    Optional,
    /// The same, always set. 0 is a time that is not known.
    Set,
    /// The same, infinite without a value.
    Bound,
    Flag,
    /// A list, from a text with commas.
    Words,
    /// A list of names, from a host list.
    Hosts,
    Exit,
    Tres,
    CpuTime,
    /// A tree, or `null`.
    Tree,
}
