//! The racks of a run with `--racks`.

/// What a job of one or two nodes asks of the racks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RackRequest {
    /// No option: it lies in one rack.
    Plain,
    /// `--segment=1 --spread-segments`
    Spread,
    /// `--exclusive=topo`
    Alone,
}

/// 1 for n1, n3 and so on, else 0.
pub fn rack_of(node: &str) -> u8 {
    node.bytes().next_back().map_or(0, |digit| digit % 2)
}
