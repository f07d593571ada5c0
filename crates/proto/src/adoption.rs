//! The size of one `AdoptAttempts`. Nodes keep this limit, and apply ignores what is beyond it.

/// Attempts in one command. A node with more sends several.
pub const ADOPTED_AT_ONCE_MAX: usize = 200;
